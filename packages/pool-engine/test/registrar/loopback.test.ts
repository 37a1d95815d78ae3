import type { PoolElementParameter } from '@rserpool/wire';
import { expect, test } from 'vitest';
import { unknownPoolReason } from '../../src/access/loopback.ts';
import { AsapClient, echoPool, elementAt } from './support/asap-client.ts';
import { FakePeer } from './support/fake-peer.ts';
import { asapPort, enrpPort, RegistrarWorld, transportAt } from './support/registrar-world.ts';

// In this world 'r1' and 127.0.0.9 are the first registrar's machine, and every other address is another one.
const local = '127.0.0.9';

function resolve(
  client: AsapClient,
  more: { items?: number; subscribe?: boolean; wantsRegistrars?: boolean } = {},
) {
  client.exchange({ type: 'handle-resolution', poolHandle: echoPool, subscribe: false, ...more });
  return lastAnswer(client);
}

function lastAnswer(client: AsapClient) {
  const { elements = [], causes = [] } = client.all('handle-resolution-response').at(-1) ?? {};
  const addresses = elements.flatMap(({ userTransport: at }) => ('addresses' in at ? at.addresses : []));
  return { addresses, reason: unknownPoolReason(causes) };
}

function poolAt(...elements: readonly PoolElementParameter[]) {
  const world = new RegistrarWorld();
  const { handlespace } = world.registrar('r1', 1).engine;
  for (const element of elements) handlespace.register(echoPool, { ...element, homeRegistrarId: 1 });
  return { world, far: new AsapClient(world, 'u1', 'r1') };
}

test.each(['127.0.0.1', '::1'])(
  'only its own machine gets an element at %s, and others are told why',
  (address) => {
    const { world, far } = poolAt(elementAt(address, 1));
    for (const near of [local, 'r1'])
      expect(resolve(new AsapClient(world, near, 'r1')).addresses).toEqual([address]);
    resolve(far);
    expect(resolve(far)).toEqual({ addresses: [], reason: expect.stringContaining('loopback') as string });
    expect(world.log(100).match(/server withheld/g)).toHaveLength(1);
  },
);

test('the other elements still take equal turns', () => {
  const addresses = ['127.0.0.1', '::1', 'e1', 'e2', '127.0.0.2', 'e3'];
  const { far } = poolAt(...addresses.map((address, index) => elementAt(address, index + 1)));
  const firsts = Array.from({ length: 6 }, () => resolve(far, { items: 1 }).addresses);
  expect(firsts.flat()).toEqual(['e1', 'e2', 'e3', 'e1', 'e2', 'e3']);
});

test('an element with several addresses loses only those of loopback', () => {
  const { far } = poolAt(
    elementAt('', 1, { userTransport: { ...transportAt('', 7), addresses: ['::1', 'r1'] } }),
  );
  expect(resolve(far).addresses).toEqual(['r1']);
});

test('a subscriber on another machine does not get a loopback element that joins', () => {
  const { world, far } = poolAt(elementAt('e1', 1));
  resolve(far, { subscribe: true });
  new AsapClient(world, local, 'r1').register(2);
  world.clock.runFor(2_000);
  expect(far.all('handle-resolution-response')).toHaveLength(2);
  expect(lastAnswer(far).addresses).toEqual(['e1']);
});

test("a peer's loopback element belongs to the peer's machine, also after a takeover", () => {
  const world = new RegistrarWorld();
  const [first, second] = world.mesh(2);
  if (first === undefined || second === undefined) throw new Error('no mesh');
  new AsapClient(world, local, 'r1').register(1);
  expect(second.engine.handlespace.checksum(1)).toBe(first.engine.handlespace.checksum(1));
  const beside = new AsapClient(world, 'r2', 'r2');
  expect(resolve(new AsapClient(world, 'r1', 'r2')).addresses).toEqual([local]);
  expect(resolve(beside).reason).toContain('loopback');

  world.cut('r2', local);
  world.kill(first, 'machine');
  world.mustBecomeTrue('takeover', 120_000, () => second.engine.handlespace.ownedCount(2) === 1);
  expect(resolve(beside).reason).toContain('loopback');
});

test('lists of registrars keep loopback addresses on their machine, and loopback elements too', () => {
  const world = new RegistrarWorld();
  const at = (address: string) => ({
    asapTransports: [transportAt('127.0.0.1', asapPort), transportAt(address, asapPort)],
  });
  world.registrar('r1', 1, at('r1'));
  world.registrar('r2', 2, { ...at('r2'), peers: ['r1'] });
  world.clock.runFor(10_000);
  const listed = (client: AsapClient) =>
    client
      .all('server-announce')
      .flatMap(({ transports }) => transports.flatMap(({ addresses }) => addresses));
  const [far, near, element] = ['u1', local, local].map((address) => new AsapClient(world, address, 'r1'));
  if (!far || !near || !element) throw new Error('no clients');
  for (const client of [far, near]) resolve(client, { wantsRegistrars: true });
  element.exchange({
    type: 'registration',
    poolHandle: echoPool,
    element: element.element(1),
    wantsRegistrars: true,
  });
  expect([far, near, element].map(listed)).toEqual([['r1', 'r2'], ['127.0.0.1', 'r1', 'r2'], []]);
});

test('a peer on loopback is not introduced to another machine', () => {
  const world = new RegistrarWorld();
  world.registrar('r1', 1);
  const peers = [local, '127.0.0.8', 'r3'].map((address, index) => new FakePeer(world, address, index + 2));
  for (const peer of peers) peer.connect('r1');
  world.clock.runFor(10_000);
  for (const peer of peers) peer.send({ type: 'list-request' });
  world.clock.runFor(1_000);
  const lists = peers.map((peer) => peer.all('list-response')[0]?.servers.map(({ transport }) => transport));
  expect(lists[0]).toContainEqual(transportAt('127.0.0.8', enrpPort));
  expect(lists[2]).toEqual([]);
});
