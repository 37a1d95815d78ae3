import type { Policy } from '@rserpool/wire';
import { describe, expect, it } from 'vitest';
import { realPool, startElement, startUser } from '../pool-element/registrar-pool.ts';
import { distanceMs } from '../../src/registrar/distance.ts';
import { AsapClient, echoPool } from './support/asap-client.ts';
import { FakePeer } from './support/fake-peer.ts';
import { asapPort, RegistrarWorld, transportAt } from './support/registrar-world.ts';

const leastUsedDpf: Policy = { name: 'least-used-dpf', load: 0, loadDpf: 1, distanceMs: 0 };

describe('equation 3 of the paper: the nearest multiple of the step', () => {
  it.each([
    [0, 50, 0],
    [24, 50, 0],
    [25, 50, 50],
    [74, 50, 50],
    [120, 50, 100],
    [7, 1, 7],
  ])('%i ms in steps of %i ms: %i ms', (delayMs, stepMs, expected) => {
    expect(distanceMs(delayMs, stepMs)).toBe(expected);
  });
});

/** e1 -40 ms- r1 -40 ms- r2: each way. */
function setUp(): { world: RegistrarWorld; client: AsapClient } {
  const world = new RegistrarWorld(1, { delay: { minMs: 1, maxMs: 1 } });
  world.network.setDelay('r1', 'r2', { minMs: 40, maxMs: 40 });
  world.network.setDelay('r1', 'e1', { minMs: 40, maxMs: 40 });
  world.mesh(2, { timers: { keepAliveIntervalMs: 1e9 } });
  const client = new AsapClient(world, 'e1', 'r1');
  client.register(17, { policy: leastUsedDpf });
  return { world, client };
}

it('the home uses the delay to its element; a peer adds the delay to the home and rounds the sum, once', () => {
  const { world } = setUp();
  const [one, two] = world.registrars.map(({ engine }) => engine.handlespace.find(echoPool, 17));
  expect(one?.distanceMs).toBe(50);
  expect(two?.distanceMs, 'not 100: 40 + 40 = 80 is rounded, not each part').toBe(100);
  expect(two?.policy, 'what is reported is not rounded').toMatchObject({ distanceMs: 40 });
});

it('users see the distance from the registrar that they ask', () => {
  const { world } = setUp();
  const distances = ['r1', 'r2'].map((address) => {
    const [response] = new AsapClient(world, 'u1', address).exchange({
      type: 'handle-resolution',
      subscribe: false,
      poolHandle: echoPool,
    });
    return response?.type === 'handle-resolution-response' ? response.elements[0]?.policy : undefined;
  });
  expect(distances).toMatchObject([{ distanceMs: 50 }, { distanceMs: 100 }]);
});

it('a newcomer gets the reported delay from its mentor and adds its own', () => {
  const { world } = setUp();
  world.network.setDelay('r1', 'r3', { minMs: 15, maxMs: 15 });
  const three = world.registrar('r3', 3, { peers: ['r2', 'r1'] });
  world.clock.runFor(10_000);
  expect(three.engine.handlespace.find(echoPool, 17)).toMatchObject({
    distanceMs: 50, // 40 + 15
    policy: { distanceMs: 40 },
  });
});

it('a resynchronisation reports the same', () => {
  const { world } = setUp();
  const peer = new FakePeer(world, 'p5', 5);
  peer.connect('r1');
  peer.send({ type: 'handle-table-request', ownChildrenOnly: true });
  world.clock.runFor(500);
  expect(peer.all('handle-table-response')[0]?.pools[0]?.elements[0]?.policy).toMatchObject({
    distanceMs: 40,
  });
});

it('distances follow the delay between registrars', () => {
  const { world } = setUp();
  const element = world.registrars[1]?.engine.handlespace.find(echoPool, 17);
  world.network.setDelay('r1', 'r2', { minMs: 210, maxMs: 210 });
  world.clock.runFor(5_000);
  expect(element?.distanceMs).toBe(250);
});

it('the delay that an element claims itself does not count', () => {
  const { client, world } = setUp();
  client.register(17, { policy: { ...leastUsedDpf, distanceMs: 4_000_000 } });
  expect(world.registrars[0]?.engine.handlespace.find(echoPool, 17)?.distanceMs).toBe(50);
});

const percentPerMs = Math.round(0xffffffff / 100);
const dpfPolicies: readonly Policy[] = [
  leastUsedDpf,
  { name: 'least-used-degradation-dpf', load: 0, degradation: 0, loadDpf: 1, distanceMs: 0 },
  { name: 'priority-least-used-dpf', load: 0, loadDpf: 1, distanceMs: 0 },
  { name: 'priority-least-used-degradation-dpf', load: 0, degradation: 0, loadDpf: 1, distanceMs: 0 },
  { name: 'weighted-random-dpf', weight: 1, weightDpf: 1, distanceMs: 0 },
];

/** r1 -100 ms- r2. At the address `plain`, r1 has a transport that measures no round-trip time, 200 ms from e1. */
function withPlainTransport() {
  const world = new RegistrarWorld(1, { delay: { minMs: 1, maxMs: 1 } });
  world.network.setDelay('r1', 'r2', { minMs: 100, maxMs: 100 });
  world.network.setDelay('plain', 'e1', { minMs: 200, maxMs: 200 });
  const { engine } = world.registrar('r1', 1);
  const engines = [engine, world.registrar('r2', 2, { peers: ['r1'] }).engine];
  world.clock.runFor(10_000);
  for (const address of ['r1', 'r2']) world.cut('e1', address); // or it would follow their announcements
  world.asap.listen(world.network.node('plain'), transportAt('plain', asapPort), (channel) =>
    engine.acceptAsap({
      remote: channel.remote,
      local: channel.local,
      unreadBytes: 0,
      roundTripTimeMs: () => undefined,
      send: (message) => channel.send(message),
      close: () => channel.close(),
      abort: () => channel.abort(),
    }),
  );
  return { world, engines };
}

describe('a transport without a round-trip time', () => {
  it.each(dpfPolicies)('$name: no registrar ever lists the element with another distance', (policy) => {
    const { world, engines } = withPlainTransport();
    startElement(world, 'e1', ['plain'], { elementId: 17, policy });
    const seen = engines.map(() => new Set<number | undefined>());
    world.clock.runUntil(() => {
      engines.forEach(({ handlespace }, index) =>
        seen[index]?.add(handlespace.find(realPool, 17)?.distanceMs),
      );
      return false;
    }, 30_000);
    expect(seen).toEqual([new Set([undefined, 200]), new Set([undefined, 300])]);
    expect(engines[0]?.statistics.updatesSent).toBe(1);
  });

  it('other policies wait for no keep-alive', () => {
    const { world } = withPlainTransport();
    const client = new AsapClient(world, 'e1', 'plain');
    expect(client.register(17).map(({ type }) => type)).toEqual(['registration-response']);
  });

  it('a deregistration does not overtake the registration that waits', () => {
    const { world, engines } = withPlainTransport();
    const client = new AsapClient(world, 'e1', 'plain');
    client.send({
      type: 'registration',
      poolHandle: echoPool,
      element: client.element(17, { policy: leastUsedDpf }),
    });
    client.deregister(17);
    world.clock.runFor(2_000);
    expect(client.received.map(({ type }) => type)).toEqual([
      'endpoint-keep-alive',
      'registration-response',
      'deregistration-response',
    ]);
    expect(engines[0]?.handlespace.find(echoPool, 17)).toBeUndefined();
  });

  it.each<Policy>([
    leastUsedDpf,
    { name: 'weighted-random-dpf', weight: 1, weightDpf: percentPerMs, distanceMs: 0 },
  ])('$name: an element that ignores the first keep-alive counts as far, but is selected', (policy) => {
    const { world, engines } = withPlainTransport();
    new AsapClient(world, 'e1', 'plain').register(17, { policy });
    world.clock.runFor(1_000);
    expect(engines[0]?.handlespace.select(echoPool, 1)).toMatchObject([
      { elementId: 17, distanceMs: policy === leastUsedDpf ? 1_000 : 50 },
    ]);
  });
});

describe('an element that does not register again', () => {
  function idleElement() {
    const world = new RegistrarWorld(1, { delay: { minMs: 1, maxMs: 1 } });
    world.network.setDelay('r1', 'r2', { minMs: 100, maxMs: 100 });
    world.network.setDelay('r2', 'e1', { minMs: 300, maxMs: 300 });
    const registrars = world.mesh(2);
    startElement(world, 'e1', ['r1'], { elementId: 17, policy: leastUsedDpf });
    world.clock.runFor(1_000);
    const distances = () =>
      world.registrars.map(({ engine }) => engine.handlespace.find(realPool, 17)?.distanceMs);
    return { world, registrars, distances };
  }

  it('a longer path reaches its home, the peers and their subscribers', () => {
    const { world, distances } = idleElement();
    const user = startUser(world, 'u1', ['r2'], { subscribe: true });
    user.resolve(realPool, () => undefined);
    world.clock.runFor(1_000);
    expect(distances()).toEqual([0, 100]);
    world.network.setDelay('r1', 'e1', { minMs: 150, maxMs: 150 });
    world.clock.runFor(10_000);
    expect(distances()).toEqual([150, 250]);
    world.network.setDelay('r1', 'r2', { minMs: 200, maxMs: 200 });
    world.clock.runFor(10_000);
    expect(user.members(realPool)[0]?.element.policy).toMatchObject({ distanceMs: 350 });
  });

  it('a registration that was measured a little too long is corrected', () => {
    const world = new RegistrarWorld(1, { delay: { minMs: 1, maxMs: 1 } });
    const [registrar] = world.mesh(1);
    world.network.setDelay('r1', 'e1', { minMs: 25, maxMs: 25 });
    startElement(world, 'e1', ['r1'], { elementId: 17, policy: leastUsedDpf });
    world.clock.runFor(1_000);
    const element = registrar?.engine.handlespace.find(realPool, 17);
    expect(element?.distanceMs).toBe(50);
    world.network.setDelay('r1', 'e1', { minMs: 2, maxMs: 2 });
    world.clock.runFor(8_000);
    expect(element?.distanceMs).toBe(0);
  });

  it('jitter causes no updates', () => {
    const { world, registrars } = idleElement();
    for (let step = 0; step < 20; step++) {
      const delayMs = step % 2 === 0 ? 20 : 1;
      world.network.setDelay('r1', 'e1', { minMs: delayMs, maxMs: delayMs });
      world.clock.runFor(8_000);
    }
    expect(registrars[0]?.engine.statistics.updatesSent).toBe(1);
  });

  it('after a takeover it has the distance from its new home', () => {
    const { world, registrars, distances } = idleElement();
    for (const home of registrars.slice(0, 1)) world.kill(home, 'machine');
    world.clock.runFor(20_000);
    expect(distances()).toEqual([300]);
  });

  it('a newcomer that has not reached its home takes it for far, and selects it all the same', () => {
    const { world } = idleElement();
    world.network.setDelay('r1', 'r3', { minMs: 400, maxMs: 400 });
    const { engine } = world.registrar('r3', 3, { peers: ['r2'] });
    world.mustBecomeTrue('serving', 5_000, () => engine.phase === 'serving');
    expect(engine.handlespace.select(realPool, 1)).toMatchObject([{ distanceMs: 1_000 }]);
    world.clock.runFor(5_000);
    expect(engine.handlespace.find(realPool, 17)?.distanceMs).toBe(400);
  });
});
