// The rule for poison in sessions with commits, in virtual time.
import { PoolWorld } from '@rserpool/virtual-network';
import { describe, expect, test } from 'vitest';
import { PoisonPool } from '../../src/commit-world/poison-pool.ts';
import type { OrderSession } from '../../src/commit-world/poison-pool.ts';
import { jsonBytes } from '../../src/commit-world/poison-service.ts';
import type { Order } from '../../src/commit-world/poison-service.ts';
import { poisons, runPoisonWorld } from '../../src/commit-world/poison-world.ts';
import type { Poison } from '../../src/commit-world/poison-world.ts';

const newWorld = () => new PoolWorld({ seed: 1, fidelity: 'typed' });
const serverOf = ({ engine }: OrderSession) => engine.state.element?.elementId;
const many = (length: number, order: Order): Order[] => Array.from({ length }, () => order);

function started(orders: readonly Order[], restartMs = Infinity, serverCount = 3) {
  const pool = new PoisonPool(newWorld(), serverCount, restartMs);
  const session = pool.open();
  session.send(...orders);
  pool.world.clock.runFor(1_000);
  const warnings = (event: string) =>
    pool.world.network.logEntries
      .filter((entry) => entry.event === event)
      .map(({ fields }) => fields['text']);
  return { pool, session, clock: pool.world.clock, warnings };
}

describe.each(Object.keys(poisons) as Poison[])('%s', (poison) => {
  test('crashes five servers that restart, and never the last one', () => {
    expect(runPoisonWorld(newWorld(), poison, 1_000).poisonCrashes).toBe(5);
  });

  test('leaves one of three servers that do not restart', () => {
    const { pool, session, clock } = started(poisons[poison]);
    if (poison === 'a state, when it is restored') session.engine.failover();
    clock.runFor(60_000);
    expect([session.closed?.code, pool.crashCount, pool.elementIds.length]).toEqual(['gave-up', 2, 1]);
  });
});

test('a session that gives up lists its messages, and the log names them without their content', () => {
  const { session, clock, warnings } = started([{ workMs: 20 }, { failure: 'crash', workMs: 20 }, {}]);
  clock.runFor(20_000);
  expect(session.closed?.undelivered).toHaveLength(2);
  const work =
    /^message 2 of the session \(31 bytes\) or one of the 1 after it has failed at 2 servers in a row/;
  expect(warnings('servers lost during session')).toEqual([expect.stringMatching(work)]);
  expect(warnings('session gave up')).toEqual([expect.stringMatching(work)]);
  expect(session.engine.problem).toMatch(/Server 0x\w+ is spared, and no other has taken it within 15000 ms/);
});

test('the state of a token crashes two servers of three', () => {
  const { pool, session, clock } = started(poisons['a state, when it is restored']);
  const resumed = pool.open({ saved: session.engine.saved });
  session.engine.abort();
  clock.runFor(60_000);
  expect([resumed.closed?.code, pool.crashCount]).toEqual(['gave-up', 2]);
});

test('a message that always throws gives up, although each server is idle before it arrives', () => {
  const { session, clock } = started([{ state: {} }, { failure: 'exception', workMs: 50 }]);
  clock.runFor(20_000);
  expect([session.closed?.code, session.engine.state.failovers]).toEqual(['gave-up', 4]);
});

test.each([false, true])(
  'a job that always throws gives up in a pool of one; beside a loop: %s',
  (isBackground) => {
    const job = { stepsLeft: 3, stepMs: 50, isBackground, failure: { kind: 'exception', at: 3 } } as const;
    const { session, clock } = started([{ state: { job } }], Infinity, 1);
    clock.runFor(2_000);
    expect(session.closed).toBeUndefined(); // the pauses outlast a short outage
    clock.runFor(20_000);
    expect([session.closed?.code, session.engine.state.failovers]).toEqual(['gave-up', 4]);
  },
);

describe('a job that advances', () => {
  test.each([
    [Infinity, 15_000, 17_500],
    [10_000, 5_000, 9_000],
  ])('loses two of three servers, which restart after %d ms', (restartMs, leastWaitMs, mostWaitMs) => {
    const { pool, session, clock } = started(
      [{ state: { job: { stepsLeft: 100, stepMs: 300 } } }],
      restartMs,
    );
    pool.kill(serverOf(session));
    clock.runFor(3_000);
    pool.kill(serverOf(session));
    const lostAtMs = clock.nowMs;
    clock.runFor(100);
    clock.runUntil(() => serverOf(session) !== undefined, 60_000);
    expect(clock.nowMs - lostAtMs).toSatisfy((waitMs) => waitMs > leastWaitMs && waitMs < mostWaitMs);
    clock.runFor(90_000);
    expect([session.closed, session.finishedJobCount]).toEqual([undefined, 1]);
  });

  test.each([50, 1_500])('finishes although it crashes each server after a step of %i ms', (stepMs) => {
    const job = { stepsLeft: 20, stepMs, failure: { kind: 'crash', at: 'each-server' } } as const;
    const { pool, session, clock, warnings } = started([{ state: { job } }], 1_000);
    clock.runFor(300_000);
    expect([session.closed, session.finishedJobCount, pool.crashCount]).toEqual([undefined, 1, 19]);
    expect(warnings('servers lost during session')).toHaveLength(18);
    expect(warnings('servers lost during session').at(-1)).toMatch(/has advanced, but has lost 19 servers/);
  });

  test('gives up five servers after it has got stuck', () => {
    const job = { stepsLeft: 100, stepMs: 300, failure: { kind: 'crash', at: 10 } } as const;
    const { pool, session, clock } = started([{ state: { job } }], 1_000);
    for (let count = 0; count < 6; count++) {
      pool.kill(serverOf(session));
      clock.runFor(4_000);
    }
    clock.runFor(120_000);
    expect([session.closed?.code, pool.crashCount]).toEqual(['gave-up', 5]);
  });
});

test('an upload survives ten servers that each commit for only half a second', () => {
  const { pool, session, clock } = started(many(300, { workMs: 50, state: {} }), 1_000);
  for (let count = 0; count < 10; count++) {
    pool.kill(serverOf(session));
    clock.runFor(100);
    clock.runUntil(() => serverOf(session) !== undefined, 60_000);
    clock.runFor(400);
  }
  clock.runFor(60_000);
  expect([session.closed, session.engine.state.messagesQueued]).toEqual([undefined, 0]);
});

describe.each([25_000, 40_000, 70_000])("an outage of the client's network for %i ms", (outageMs) => {
  const slowStep = [{ state: { job: { stepsLeft: 1, stepMs: 200_000 } } }];

  test('is no loss, even without a checkpoint in between', () => {
    const { session, clock, warnings } = started(slowStep);
    for (let count = 0; count < 7; count++) {
      session.loseNetwork(outageMs);
      session.breakConnections();
      clock.runFor(outageMs + 30_000);
    }
    clock.runFor(200_000);
    expect([session.closed, session.finishedJobCount]).toEqual([undefined, 1]);
    expect(warnings('servers lost during session')).toEqual([]);
  });

  test('does not end a job that has just lost a server', () => {
    const { pool, session, clock } = started(slowStep);
    pool.kill(serverOf(session));
    clock.runFor(2_000);
    session.loseNetwork(outageMs);
    session.breakConnections();
    clock.runFor(outageMs + 300_000);
    expect([session.closed, session.finishedJobCount]).toEqual([undefined, 1]);
  });
});

test.each([
  ['when the first is committed', 200],
  ['while the first is repeated', 1_500],
])('a second message that is sent %s reaches the third server', (_when, workMs) => {
  const { pool, session, clock } = started([]);
  session.send({ workMs });
  clock.runFor(100);
  pool.kill(serverOf(session));
  clock.runUntil(() => session.engine.state.messagesQueued === 0, 1_000);
  session.send({ workMs: 5_000 });
  clock.runFor(3_000);
  pool.kill(serverOf(session));
  clock.runFor(6_000);
  expect([session.closed, session.engine.state.messagesQueued]).toEqual([undefined, 0]);
});

test('a job is forgiven each crash that follows a minute of checkpoints', () => {
  const { pool, session, clock } = started([{ state: { job: { stepsLeft: 50, stepMs: 10_000 } } }], 1_000);
  for (let count = 0; count < 7; count++) {
    clock.runFor(65_000);
    pool.kill(serverOf(session));
  }
  clock.runFor(200_000);
  expect([session.closed, session.finishedJobCount]).toEqual([undefined, 1]);
});

test('a step that needs minutes to crash its server is not forgiven', () => {
  const job = { stepsLeft: 1, stepMs: 120_000, failure: { kind: 'crash', at: 1 } } as const;
  const { session, clock } = started([{ state: { job } }], 1_000);
  clock.runFor(800_000);
  expect(session.closed?.code).toBe('gave-up');
});

const expectDelivered = ({ session, clock }: ReturnType<typeof started>): void => {
  session.send({});
  clock.runFor(90_000);
  expect([session.closed, session.engine.state.messagesQueued]).toEqual([undefined, 0]);
};

const withoutJob: [string, Order[]][] = [
  ['an idle session', [{ state: {} }]],
  ['an upload with a long backlog', many(600, { workMs: 50, state: {} })],
  ['an upload whose commits take seconds', many(15, { workMs: 2_000, state: {} })],
];

test.each(withoutJob)('%s continues at the third server when two are killed in turn', (_name, orders) => {
  const run = started(orders);
  for (let count = 0; count < 2; count++) {
    run.pool.kill(serverOf(run.session));
    run.clock.runFor(3_000);
  }
  expectDelivered(run);
});

describe.each<[string, Order[]]>([
  ...withoutJob,
  ['a job with checkpoints', [{ state: { job: { stepsLeft: 100, stepMs: 300 } } }]],
])('%s', (_name, orders) => {
  test('survives when two of three servers die at once', () => {
    const run = started(orders);
    const own = serverOf(run.session);
    for (const elementId of [own, run.pool.elementIds.find((other) => other !== own)])
      run.pool.kill(elementId);
    expectDelivered(run);
  });

  test.each(['drain', 'kill'] as const)('survives a deploy of six servers by %s', (how) => {
    const run = started(orders, 1_000, 6);
    for (const elementId of run.pool.elementIds) {
      run.pool[how](elementId);
      run.clock.runFor(2_000);
    }
    expectDelivered(run);
  });
});

test('a session backs off for longer after each request that has timed out', () => {
  const { session, clock } = started([]);
  const waitsMs = [];
  for (let count = 0; count < 6; count++) {
    const data = jsonBytes({ workMs: 9_000 });
    const withdraw = session.engine.request({
      message: { payloadProtocolId: 0, streamId: 0, data },
      onReply: () => undefined,
    });
    withdraw('timeout');
    const leftAtMs = clock.nowMs;
    clock.runUntil(() => serverOf(session) !== undefined, 60_000);
    waitsMs.push(clock.nowMs - leftAtMs);
  }
  const shortestMs = [125, 250, 500, 1_000, 1_000, 1_000];
  expect(waitsMs.map((waitMs, index) => Math.min(waitMs, shortestMs[index] ?? 0))).toEqual(shortestMs);
  expect(Math.max(...waitsMs)).toBeLessThan(2_600);
});

describe('connections that break while the servers live', () => {
  function afterBreaks(order: Order) {
    const { session, clock } = started([order]);
    for (let count = 0; count < 8; count++) {
      clock.runFor(10_000);
      session.breakConnections();
    }
    clock.runFor(60_000);
    return session;
  }

  test('do not end a job with checkpoints', () => {
    const session = afterBreaks({ state: { job: { stepsLeft: 300, stepMs: 300 } } });
    const { closed, finishedJobCount, engine } = session;
    expect([closed, finishedJobCount, engine.state.failovers]).toEqual([undefined, 1, 8]);
  });

  test('end a message that is never committed, and the error names the network', () => {
    const { closed, engine } = afterBreaks({ workMs: 20_000 });
    expect([closed?.code, engine.state.failovers]).toEqual(['gave-up', 5]);
    expect(engine.problem).toMatch(/4 of those servers kept running.*check the network/);
  });
});
