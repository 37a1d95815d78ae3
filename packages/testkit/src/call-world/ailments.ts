// Servers that are alive and bad, and what their callers are promised. Each ailment has a pool of its own, drawn from a seed.
import type { CallFailure } from '@rserpool/rpc-engine';
import { AilingPool } from './ailing-pool.ts';
import type { Outcome } from './ailing-pool.ts';

const thrown: CallFailure = { code: 'failed', message: 'no database' };
const ofStep: CallFailure = { code: 'unfinished', message: 'a step threw', done: 'perhaps' };
const healthy = { workMs: () => 100, failure: () => undefined };

const fails = ({ server }: Outcome): boolean => server === undefined;
const isAtFirst = ({ server }: Outcome): boolean => server === 'e0';
const waits = ({ tookMs }: Outcome): boolean => tookMs > 500;
const after = (seconds: number, outcomes: readonly Outcome[]): Outcome[] =>
  outcomes.filter(({ atMs }) => atMs >= seconds * 1_000);

function expectReturn(pool: AilingPool): void {
  pool.set('first', healthy);
  pool.expect('healed-servers-return', after(27, pool.traffic(20, 30)), isAtFirst, 0.05, 1);
}

/** Each throws a WorldViolation when a promise is broken. */
export const ailments: Readonly<Record<string, (seed: number) => void>> = {
  'a server throws'(seed) {
    const pool = new AilingPool(seed);
    const [failure, part] = [pool.draw.oneOf(thrown, ofStep), pool.draw.oneOf(1, 0.5)];
    pool.traffic(20, 2);
    pool.set('first', { failure: () => (pool.draw.chance(part) ? failure : undefined) });
    const outcomes = pool.traffic(20, 60);
    pool.world.clock.runFor(200);
    pool.expect('failing-servers-are-avoided', outcomes, fails, 0, 0.02);
    expectReturn(pool);
  },

  'a server is slow, or hangs'(seed) {
    const pool = new AilingPool(seed);
    const workMs = pool.draw.oneOf(1_000, Infinity);
    pool.traffic(20, 2);
    pool.set('first', { workMs: () => workMs });
    pool.expect('slow-servers-are-avoided', pool.traffic(20, 40), waits, 0, 0.1);
    pool.expect('slow-servers-are-avoided', pool.inTurn(100), waits, 0, 0.1);
    expectReturn(pool);
  },

  'a server cannot be reached'(seed) {
    const pool = new AilingPool(seed, { hasPriorities: seed % 2 === 0 });
    pool.traffic(10, 2);
    pool.world.cut('e0', 'u');
    pool.traffic(10, 15);
    const outcomes = pool.traffic(5, pool.draw.between(40, 60));
    pool.world.clock.runFor(500);
    pool.expect('calls-are-no-probes', outcomes, waits, 0, 0);
    pool.world.heal('e0', 'u');
    expectReturn(pool);
  },

  'a server has never been reachable'(seed) {
    const pool = new AilingPool(seed);
    pool.world.cut('e0', 'u');
    const outcomes = pool.traffic(10, 10);
    pool.settle();
    pool.expect('calls-are-no-probes', outcomes, ({ tookMs }) => tookMs > 1_200, 0, 0);
  },

  "a session's home keeps failing"(seed) {
    const pool = new AilingPool(seed, { servers: 2 + (seed % 2) });
    let session = pool.client.session();
    while (!pool.inTurn(1, session).every(isAtFirst)) session = pool.client.session();
    pool.set('first', pool.draw.chance(0.5) ? { failure: () => thrown } : { workMs: () => Infinity });
    pool.inTurn(4, session);
    pool.expect('sessions-leave-failing-homes', pool.inTurn(2, session), fails, 0, 0);
    pool.handOverAll();
    pool.expect('sessions-leave-failing-homes', pool.inTurn(2, session), fails, 0, 0);
  },

  'all servers throw, or one gives an error of the application'(seed) {
    const pool = new AilingPool(seed);
    pool.traffic(40, 2);
    if (pool.draw.chance(0.5)) pool.set('all', { failure: () => thrown });
    else pool.set('first', { failure: () => ({ code: 'sold-out', message: '' }) });
    pool.traffic(40, 10);
    // Penalties grow with each failure that follows a pause.
    for (let pauses = pool.draw.oneOf(0, 2); pauses > 0; pauses--) {
      pool.world.clock.runFor(5_000);
      pool.traffic(40, 1);
    }
    pool.set('all', healthy);
    pool.inTurn(pool.draw.oneOf(0, 20)); // one call at a time may show only that the first server has healed
    const outcomes = pool.traffic(80, 3);
    for (const name of ['e0', 'e1', 'e2', 'e3'])
      pool.expect('pools-lose-no-server', outcomes, ({ server }) => server === name, 0.1, 1);
  },

  'a label or a priority speaks for a slow server'(seed) {
    const pool = new AilingPool(seed, seed % 2 === 0 ? { hasPriorities: true } : { prefersFirst: true });
    pool.set('first', { workMs: () => 1_000 });
    const outcomes = pool.traffic(20, 5);
    pool.settle();
    pool.expect('preferences-hold', outcomes, isAtFirst, 1, 1);
  },

  'all servers are full'(seed) {
    const pool = new AilingPool(seed, {
      servers: 12,
      limits: () => ({ maxConcurrentCalls: 1, maxQueuedCalls: 2 }),
      hasPriorities: seed % 2 === 0,
    });
    const load = pool.draw.between(1.1, 3);
    pool.set('all', { workMs: () => 1_000 });
    const outcomes = pool.traffic(12 * load, 20);
    pool.settle();
    pool.expect('refusals-have-a-budget', outcomes, ({ sends }) => sends, 1, 3);
    pool.expect('goodput-holds', outcomes, fails, 0, 1 - 0.7 / load);
  },

  'all servers but one are full'(seed) {
    const pool = new AilingPool(seed, {
      servers: 6,
      limits: (index) => (index < 5 ? { maxConcurrentCalls: 0, maxQueuedCalls: 0 } : {}),
      hasPriorities: seed % 2 === 0,
    });
    const outcomes = pool.traffic(20, 10);
    pool.settle();
    pool.expect('free-servers-are-found', outcomes, fails, 0, 0);
  },

  'handlers queue for a database'(seed) {
    const pool = new AilingPool(seed);
    const { draw } = pool;
    const [connections, load, spread] = [draw.integer(1, 4), draw.between(1.5, 3), draw.oneOf(0, 0.5, 1)];
    const workMs = 125 * connections;
    const capacity = (4 * connections * 1_000) / workMs;
    pool.timeoutMs = draw.oneOf(3_000, 10_000);
    pool.set('all', { connections, workMs: () => workMs * draw.between(1 - spread, 1 + spread) });
    pool.traffic(capacity / 2, 3);
    const during = pool.traffic(load * capacity, 60);
    const later = after(15, pool.traffic(0.7 * capacity, 20));
    pool.settle();
    pool.expect('goodput-holds', during, fails, 0, 1 - 0.7 / load);
    pool.expect(
      'overload-ends',
      later,
      (outcome) => fails(outcome) || outcome.tookMs > 1_000 + 2 * workMs,
      0,
      0.02,
    );
  },

  'handlers are slow, but in time'(seed) {
    const pool = new AilingPool(seed);
    const { draw } = pool;
    pool.traffic(20, 2);
    pool.set('all', {
      workMs: draw.oneOf(
        () => 7_000,
        () => draw.between(1_000, 2_500),
        () => draw.between(100, 9_000),
        () => Math.min(9_000, draw.exponential(1_500)),
      ),
    });
    const outcomes = [...pool.traffic(20, 10), ...pool.traffic(200, 2), ...pool.traffic(40, 10)];
    pool.settle();
    pool.expect('slow-is-not-overloaded', outcomes, ({ sends }) => sends, 1, 1);
  },
};
