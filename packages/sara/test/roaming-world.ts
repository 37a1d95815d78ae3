import type { VirtualNode } from '@rserpool/virtual-network';
import { CallWorld } from './call-world.ts';
import { RoamingPhone } from './virtual-roaming-phone.ts';
import type { Account } from './virtual-roaming-phone.ts';

/** Longer than a phone roams, dials and may go unnoticed. */
const settleMs = 140_000;

/**
 * Phones with bypassed media share addresses, change networks and close their tabs, while dispatchers die and restart.
 * @returns the world at its end
 * @throws WorldViolation
 */
export async function runRoamingWorld(seed: number, faults = 6): Promise<CallWorld> {
  const options = { mediaBypass: true };
  const world = new CallWorld(seed, { servers: 2, loss: seed % 3 === 0 ? 0.05 : 0, options });
  const { dispatchers, random, servers } = world;
  const node = world.network.node('198.19.2.0');
  await world.runFor(1_500);
  for (let fault = 0; fault < faults; fault++) {
    addLookalikes(world, node, fault);
    await world.runFor(random.nextBetween(3_000, 40_000));
    const index = random.nextUint32() % 2 === 0 ? 0 : 1;
    dispatchers[index].kill();
    await world.runFor(1_000);
    dispatchers[index] = world.newDispatcher(index);
  }
  await world.runFor(settleMs);
  const talking = [...world.roamingPhones.values()].filter(({ state }) => state === 'talking').length;
  for (const { dispatcher } of dispatchers) {
    const counted = servers.reduce((sum, { elementId }) => sum + dispatcher.calls.countOf(elementId), 0);
    if (counted !== talking) world.violations.push('admission counts other calls than those that go on');
  }
  world.check();
  return world;
}

/** Phones with one Contact, which differ only in their instance, user or domain, or in knowing the password. */
function addLookalikes(world: CallWorld, node: VirtualNode, group: number): void {
  const plain: Account = {
    addressOfRecord: `sip:ann${group}@a.example`,
    contact: `sip:phone@group${group}.invalid`,
    transport: group % 2 === 0 ? 'ws' : 'tcp',
    hasPassword: true,
  };
  const accounts: readonly Account[] = [
    plain,
    { ...plain, instance: 'urn:uuid:1' },
    { ...plain, instance: 'urn:uuid:2' },
    { ...plain, instance: 'urn:uuid:1', hasPassword: false },
    { ...plain, addressOfRecord: `sip:ann${group}@b.example` },
    { ...plain, addressOfRecord: `sip:ben${group}@a.example` },
  ];
  for (const account of accounts) {
    const phone = new RoamingPhone(world, node, account);
    world.roamingPhones.set(phone.id, phone);
  }
}
