import { describe, expect, it } from 'vitest';
import { policyFailureIn } from '../../src/policies/failure-cause.ts';
import { faultyPolicy, slip, valued } from '../policies/faulty-policy.ts';
import { AsapClient, echoPool } from './support/asap-client.ts';
import { RegistrarWorld, viewOf } from './support/registrar-world.ts';

const refusal = 'policy faulty has failed at the registrar, whose log has the stack';

/** Two registrars, whose policies fail apart, and the elements 1 and 2 at the first. */
function setUp(elements = [1, 2]) {
  const world = new RegistrarWorld(1);
  const start = (id: number) => {
    const { policies, faults } = faultyPolicy();
    const timers = { keepAliveIntervalMs: 1e9 };
    const registrar = world.registrar(`r${id}`, id, { policies, timers, peers: ['r1', 'r2'] });
    world.mustBecomeTrue('serving', 60_000, () => registrar.engine.phase === 'serving');
    const user = new AsapClient(world, `u${id}`, `r${id}`);
    /** The identifiers, or why there are none. */
    const resolve = (subscribe = false): unknown => {
      user.exchange({ type: 'handle-resolution', subscribe, poolHandle: echoPool });
      const { elements: listed = [], causes = [] } = user.all('handle-resolution-response').at(-1) ?? {};
      return policyFailureIn(causes) ?? listed.map(({ elementId }) => elementId);
    };
    return { registrar, faults, user, resolve, view: () => viewOf(registrar.engine) };
  };
  const [home, peer] = [start(1), start(2)];
  const owner = new AsapClient(world, 'e1', 'r1');
  const register = (id: number, value = id, registrationLifeMs = 300_000): string => {
    owner.register(id, { policy: valued(value), registrationLifeMs });
    return policyFailureIn(owner.all('registration-response').at(-1)?.causes ?? []) ?? 'accepted';
  };
  for (const id of elements) register(id);
  const logged = () => world.network.logEntries.filter(({ event }) => event === 'policy failed');
  return { world, home, peer, owner, register, logged };
}

describe('a custom policy that fails', () => {
  it.each(['accepts', 'createOrder', 'add'] as const)(
    'in %s refuses the first element, and leaves no pool',
    (method) => {
      const { home, peer, register } = setUp([]);
      home.faults[method] = slip;
      expect(register(1)).toBe(refusal);
      expect([[...home.registrar.engine.handlespace.pools()], peer.view()]).toEqual([[], []]);
      home.faults[method] = undefined;
      expect([register(1), home.resolve()]).toEqual(['accepted', [1]]);
    },
  );

  it.each(['accepts', 'update'] as const)('in %s refuses new values, and keeps the old ones', (method) => {
    const { home, peer, register } = setUp();
    home.faults[method] = slip;
    expect([register(1, 9), home.resolve(), peer.resolve()]).toEqual([refusal, [1, 2], [1, 2]]);
    home.faults[method] = undefined;
    expect([register(1, 9), home.resolve(), peer.resolve()]).toEqual(['accepted', [2, 1], [2, 1]]);
  });

  it('in remove keeps no element that has deregistered, expired or become sick', () => {
    const { world, home, peer, owner, register } = setUp([1, 2, 3]);
    home.faults.remove = peer.faults.remove = slip;
    owner.deregister(1);
    expect([home.resolve(), peer.resolve()]).toEqual([
      [2, 3],
      [2, 3],
    ]);
    register(4, 4, 2_000);
    world.clock.runFor(5_000);
    owner.register(2, { policy: valued(2), description: { labels: {}, unfit: 'sick' } });
    expect([home.resolve(), peer.resolve()]).toEqual([[3], [3]]);
  });

  it.each([
    ['throws', slip],
    ['returns nothing', () => undefined],
    ['returns no members', () => [1]],
    ['is async', () => Promise.reject(new Error('slip'))],
  ])('in a select that %s refuses the resolution', (_, fault) => {
    const { home } = setUp();
    home.faults.select = fault;
    expect(home.resolve()).toBe(refusal);
    home.faults.select = undefined;
    expect(home.resolve()).toEqual([1, 2]);
  });

  it('in a timer or a promise is logged, and gets its elements again', async () => {
    const { world, home, register, logged } = setUp();
    home.faults.timer = slip;
    world.clock.runFor(2_000);
    home.faults.timer = undefined;
    expect(home.resolve()).toEqual([1, 2]);
    home.faults.add = () => Promise.reject(new Error('late'));
    register(3);
    await Promise.resolve();
    home.faults.add = undefined;
    expect(home.resolve()).toEqual([1, 2, 3]);
    expect(logged().map(({ fields }) => fields['text'])).toEqual([
      'faulty, setTimer(): slip',
      'faulty, add(): late',
    ]);
  });

  it("at a peer does not keep it from storing and taking over the home's elements", () => {
    const { world, home, peer, register } = setUp();
    Object.assign(peer.faults, { accepts: slip, add: slip, update: slip });
    expect([register(3), register(1, 9)]).toEqual(['accepted', 'accepted']);
    expect([peer.view(), peer.resolve()]).toEqual([home.view(), refusal]);
    world.kill(home.registrar);
    world.mustBecomeTrue(
      'taken over',
      10_000,
      () => peer.view().join() === 'EchoPool/1@2,EchoPool/2@2,EchoPool/3@2',
    );
    Object.assign(peer.faults, { accepts: undefined, add: undefined, update: undefined });
    expect(peer.registrar.engine.handlespace.select(echoPool, 3).map(({ elementId }) => elementId)).toEqual([
      2, 3, 1,
    ]);
  });

  it('puts off the news for a subscriber, which never hears of an empty pool', () => {
    const { world, home, register } = setUp();
    home.resolve(true);
    home.faults.select = slip;
    register(3);
    world.clock.runFor(5_000);
    home.faults.select = undefined;
    world.clock.runFor(5_000);
    expect(home.user.all('handle-resolution-response').map(({ elements }) => elements.length)).toEqual([
      2, 3,
    ]);
  });

  it('is logged with its stack once in ten seconds', () => {
    const { world, home, logged } = setUp();
    home.faults.select = slip;
    for (let times = 0; times < 5; times++) home.resolve();
    world.clock.runFor(10_000);
    home.resolve();
    expect(logged().map(({ fields }) => fields)).toMatchObject([
      { policy: 'faulty', stack: expect.stringContaining('faulty-policy.ts') as unknown },
      { omittedFailures: 4 },
    ]);
  });
});
