import { defaultMaxDeliveryAttempts } from '@rserpool/pool-engine/internal';
import type { PoolWorld } from '@rserpool/virtual-network';
import { Draw } from '../mixed-world/draw.ts';
import { PoisonPool } from './poison-pool.ts';
import type { Job, Order } from './poison-service.ts';

/** Four pauses, and the wait for a server other than the spared one after each. */
const settlingMs = 120_000;
const idleSessionCount = 4;

export interface PoisonCounts {
  readonly poisonCrashes: number;
  /** Failovers of idle sessions that the crashes have caused. */
  readonly idleFailovers: number;
}

const job = (failure: NonNullable<Job['failure']>, more: Partial<Job> = {}): Order[] => [
  { state: { job: { stepsLeft: 20, stepMs: 50, failure, ...more } } },
];

/** What a session can send to crash its servers. */
export const poisons = {
  'a message': [{ failure: 'crash' }],
  'a slow message': [{ failure: 'crash', workMs: 3_000 }],
  'a message behind others, whose commits the crash loses': [
    ...Array.from({ length: 30 }, () => ({})),
    { failure: 'crash' },
    {},
  ],
  'a message, after a new checkpoint at each server': [
    { state: { restores: { count: 0, increment: 1 } } },
    { failure: 'crash', workMs: 50 },
  ],
  'a job, before the commit of its request has left': job({ kind: 'crash', at: 20 }, { stepMs: 5 }),
  'a job, before its first checkpoint': job({ kind: 'crash', at: 20 }),
  'a job, at a later step': job({ kind: 'crash', at: 5 }, { stepMs: 200 }),
  'a job, after a checkpoint of the state that it has restored': [
    {
      state: {
        restores: { count: 0, increment: 0 },
        job: { stepsLeft: 1, stepMs: 1_500, failure: { kind: 'crash', at: 1 } },
      },
    },
  ],
  'a job, after a greeting of each server': [
    { state: { greets: true, job: { stepsLeft: 1, stepMs: 50, failure: { kind: 'crash', at: 1 } } } },
  ],
  'a job beside a waiting loop': job({ kind: 'crash', at: 5 }, { isBackground: true }),
  'a state, when it is restored': [{ state: { crashesRestore: true } }],
} as const satisfies Record<string, readonly Order[]>;

export type Poison = keyof typeof poisons;

/**
 * One session crashes every server that it reaches, beside idle ones. It must give up within its limit, counted from its last commit, and leave one server alive, and
 * the idle sessions must then still work.
 * @throws WorldViolation when a promise is broken
 */
export function runPoisonWorld(world: PoolWorld, poison?: Poison, restartMs?: number): PoisonCounts {
  const { clock } = world;
  const draw = new Draw(clock.randomStream('poison'));
  const names = Object.keys(poisons) as Poison[];
  const name = poison ?? names[draw.integer(0, names.length - 1)] ?? 'a message';
  const pool = new PoisonPool(
    world,
    draw.oneOf(3, 3, 4, 6),
    restartMs ?? draw.oneOf(300, 1_000, 10_000, Infinity),
  );
  const idleSessions = Array.from({ length: idleSessionCount }, () => pool.open());
  for (const session of idleSessions.slice(1)) session.send({ state: {} });
  const culprit = pool.open();
  clock.runFor(3_000);

  culprit.send(...poisons[name]);
  if (name === 'a state, when it is restored') {
    clock.runUntil(() => culprit.engine.state.messagesQueued === 0, settlingMs);
    culprit.engine.failover();
  }
  const lastCommit = { queuedCount: Infinity, crashCount: 0 };
  clock.runUntil(() => {
    const queuedCount = culprit.engine.state.messagesQueued;
    if (culprit.closed !== undefined) return true;
    if (queuedCount < lastCommit.queuedCount)
      Object.assign(lastCommit, { queuedCount, crashCount: pool.crashCount });
    return false;
  }, settlingMs);
  const { crashCount } = pool;
  if (culprit.closed?.code !== 'gave-up' || crashCount - lastCommit.crashCount > defaultMaxDeliveryAttempts)
    world.violation(
      'poison-is-given-up',
      `${name} has crashed ${crashCount} servers, and its session is ${culprit.closed?.code ?? 'open'}`,
    );

  clock.runFor(15_000);
  for (const session of idleSessions) session.send({});
  clock.runFor(15_000);
  for (const { engine, closed } of idleSessions) {
    if (closed === undefined && engine.state.messagesQueued === 0) continue;
    world.violation('idle-sessions-survive', `beside ${name}, one is ${closed?.code ?? 'stuck'}`);
  }
  const idleFailovers = idleSessions.reduce((sum, { engine }) => sum + engine.state.failovers, 0);
  return { poisonCrashes: crashCount, idleFailovers };
}
