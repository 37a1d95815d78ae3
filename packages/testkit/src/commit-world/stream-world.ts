import type { PoolWorld, UserProcess } from '@rserpool/virtual-network';
import { ServerFaults, elements, registrars, startRegistrars, users } from '../call-world/server-faults.ts';
import { Draw } from '../mixed-world/draw.ts';
import { StateKeys, sourcePool } from './state-keys.ts';
import { StreamClient } from './stream-client.ts';
import { StreamService } from './stream-service.ts';
import { noStreamCounts } from './stream.ts';
import type { StreamCounts } from './stream.ts';

/** Without faults, every stream must end in this time. */
const settlingMs = 120_000;
const bothKeys = [0, 1];

/**
 * Servers stream frames and save checkpoints in parts, and clients derive their positions. Each server keeps changing its sealing key.
 * @throws WorldViolation when a promise is broken
 */
export function runStreamWorld(world: PoolWorld, faultsMs: number): StreamCounts {
  const { clock } = world;
  const counts = { ...noStreamCounts };
  const draw = new Draw(clock.randomStream('streams'));
  const keys = new StateKeys('reload', () => clock.nowMs);
  const clients = new Set<StreamClient>();
  const faults = new ServerFaults(world, draw, (name) => startElement(world, name, keys, draw));
  startRegistrars(world);
  for (const name of elements) startElement(world, name, keys, draw);
  clock.runFor(1_000);

  const endMs = clock.nowMs + faultsMs;
  const play = (user: UserProcess): void => {
    const onEnd = (): void => {
      clients.delete(client);
      if (clock.nowMs < endMs) play(user);
    };
    const client = new StreamClient(user, { draw, counts, open: (cookie) => keys.open(cookie, 1), onEnd });
    clients.add(client);
  };
  for (const name of users) play(world.startUser(name, { registrars }));
  faults.strikeWhile(() => clock.nowMs < endMs);
  clock.runFor(faultsMs + 2_000); // the last drain ends
  for (const name of elements) faults.heal(name);
  clock.runUntil(() => clients.size === 0, settlingMs);
  const [stuck] = clients;
  stuck?.violation('sessions-end', `it is still open after ${settlingMs} ms without faults`);
  return counts;
}

function startElement(world: PoolWorld, name: string, keys: StateKeys, draw: Draw): void {
  if (world.process(name) !== undefined) return;
  let sealing = 0;
  const { host, service } = world.startElement(name, {
    pool: sourcePool,
    registrars,
    elementId: 101 + elements.findIndex((element) => element === name),
    reregistrationIntervalMs: 5_000,
    seal: keys.sealFor(() => ({ sealing, accepted: bothKeys })),
    service: (context) => new StreamService(context),
  });
  const changeKeyLater = (): void =>
    void host.setTimer(draw.exponential(1_000), () => {
      sealing = 1 - sealing;
      if (service instanceof StreamService) service.resealAll();
      changeKeyLater();
    });
  changeKeyLater();
}
