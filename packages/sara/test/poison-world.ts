import { callAllTheTime, CallWorld, restart } from './call-world.ts';
import type { VirtualServer } from './virtual-server.ts';

/**
 * People call all the time, and now and then an INVITE kills each server that it reaches. Those are back before the next one.
 * @returns how many servers each such INVITE has killed
 * @throws WorldViolation
 */
export async function runPoisonWorld(seed: number, rounds = 3): Promise<number[]> {
  const options = { silentCallMs: 30_000 };
  const world = new CallWorld(seed, { servers: 3, loss: seed % 3 === 0 ? 0.05 : 0, options });
  world.wasCopyCut = true; // the last server takes all calls
  await world.runFor(1_500);
  const stopCalling = callAllTheTime(world, () => world.call());
  for (let round = 0; round < rounds; round++) {
    const caller = world.call();
    const victims: VirtualServer[] = [];
    world.poison.set(caller.id, victims);
    await world.runFor(20_000);
    if (victims.length > 2) world.violate(caller.id, 'has killed a third server');
    if (caller.state !== 'over') world.violate(caller.id, 'has no final response');
    for (const victim of victims) restart(world, victim);
    await world.runFor(1_000);
  }
  stopCalling();
  world.check();
  return [...world.poison.values()].map(({ length }) => length);
}
