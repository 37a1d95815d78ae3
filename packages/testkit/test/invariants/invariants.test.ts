import { poolHandle } from '@rserpool/wire';
import { PoolWorld } from '@rserpool/virtual-network';
import { describe, expect, it } from 'vitest';
import { GoneElementsGone } from '../../src/invariants/agreement.ts';
import { TablesWithinLimits } from '../../src/invariants/handlespaces.ts';
import { NoStorm, NoTimerLeaks, SteadyMemory } from '../../src/invariants/resources.ts';
import { SessionLedger } from '../../src/invariants/session-ledger.ts';
import { ExecutedOnce, RequestsInOrder } from '../../src/invariants/sessions.ts';

const pool = poolHandle('EchoPool');

/** A registrar, an element and a user with a session, all well. */
class SmallWorld extends PoolWorld {
  readonly registrar = this.startRegistrar('r1', { registrarId: 1, peers: [] });
  readonly element = this.startElement('e1', { pool, elementId: 7, registrars: ['r1'] });
  readonly user = this.startUser('u1', { registrars: ['r1'] });

  constructor() {
    super({ seed: 1 });
    this.clock.runFor(3_000);
    this.user.openSession(pool);
    this.clock.runFor(10_000);
  }
}

/** Of all others `npm run mutations` shows that they can fail. */
describe('invariants that no mutation breaks', () => {
  it('tables-within-limits: a pool that is too large', () => {
    const world = new SmallWorld();
    const limits = { maxElementsPerPool: 0 };
    const registrar = world.startRegistrar('r2', { registrarId: 2, peers: [], limits });
    const { handlespace } = world.registrar.engine;
    registrar.engine.handlespace.pools = () => handlespace.pools();
    expect(() => new TablesWithinLimits(world).afterRegistrarEvent(registrar)).toThrow('allowed are 0');
  });

  it('gone-elements-gone: an element that does not exist', () => {
    const world = new SmallWorld();
    const { handlespace } = world.registrar.engine;
    const element = handlespace.find(pool, 7);
    if (element === undefined) throw new Error('the element is not registered');
    expect(new GoneElementsGone(world).unsettled()).toBeUndefined();
    handlespace.register(pool, { ...handlespace.toParameter(element), elementId: 8 });
    expect(new GoneElementsGone(world).unsettled()).toMatch('r1 lists EchoPool/8');
  });

  it('no-storm: a process that does something a thousand times in a second', () => {
    const world = new SmallWorld();
    const invariant = new NoStorm(world);
    invariant.now();
    world.clock.runFor(6_000);
    invariant.now(); // what a small world does by itself
    const again = (): void => void world.clock.setTimer(1, again);
    again();
    world.clock.runFor(6_000);
    expect(() => invariant.now()).toThrow('events a second');
  });

  it('no-timer-leaks: a timer too many, and one after everything was stopped', () => {
    const world = new SmallWorld();
    for (let count = 0; count < 100; count++) world.element.host.setTimer(1_000, () => undefined);
    expect(() => new NoTimerLeaks(world).now()).toThrow('its tables explain');
    expect(() => new NoTimerLeaks(world).stopped()).toThrow('has pending events');
  });

  it.each([
    [
      'sessions that no user has grew from 0 to 19',
      (world: SmallWorld) => Object.defineProperty(world.element.service, 'sessionCount', { value: 20 }),
    ],
    [
      'scheduled events grew',
      (world: SmallWorld) => {
        for (let count = 0; count < 40; count++) world.element.host.setTimer(1e6, () => undefined);
      },
    ],
  ])('steady-memory: %s', (problem, grow) => {
    const world = new SmallWorld();
    const memory = new SteadyMemory(world);
    memory.begin();
    for (let count = 0; count < 10; count++) memory.sample();
    grow(world);
    for (let count = 0; count < 10; count++) memory.sample();
    expect(() => memory.end()).toThrow(problem);
  });

  it('requests-in-order, executed-once: answers too early, and a request that is carried out again', () => {
    const world = new SmallWorld();
    const ledger = new SessionLedger(world);
    const inOrder = new RequestsInOrder(world, ledger);
    const once = new ExecutedOnce(world, ledger);
    const { element, user } = world;
    const via = '10.0.0.4:49152';
    const answer = (request: number) => () => inOrder.onEvent(user, { type: 'answer', session: 1, request });
    const served = { session: 1, lineage: 'u1/1/1', via } as const;
    const executed = { type: 'request-executed', request: 1, ...served } as const;
    for (const request of [1, 2]) ledger.note(user, { type: 'request-sent', session: 1, request });
    expect(answer(2)).toThrow('before that to 1');
    expect(answer(1)).toThrow('executed are 0');
    expect(() => {
      inOrder.onEvent(user, { type: 'session-closed', session: 1, reason: 'closed', failed: [1] });
    }).toThrow('request 2 is not reported');
    ledger.note(element, executed);
    ledger.note(user, { type: 'answer', session: 1, request: 1 });
    ledger.note(user, { type: 'resumed', session: 1, elementId: 7, via, cookieEchoed: true });
    expect(() => once.onEvent(element, executed)).toThrow('whose user had the answer to 1 before');
  });
});
