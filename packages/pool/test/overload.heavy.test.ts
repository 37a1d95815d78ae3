import { expect, test } from 'vitest';
import type { Session } from '../src/index.ts';
import { ModelPool, compute, countOf, delay, pass, passUntil, queriesPerSecond } from './overload-model.ts';
import type { Serve } from './overload-model.ts';
import { expectGoodputAndRecovery, inTurn, overload, sessionAt, timeoutMs } from './overload-phases.ts';

test.each([
  { commits: true, sessionCount: 10, reason: 'backlog' },
  { commits: true, sessionCount: 80, reason: 'limit' },
  { commits: false, sessionCount: 10, reason: 'backlog' },
  { commits: false, sessionCount: 80, reason: 'limit' },
])(
  '$sessionCount sessions keep their goodput (commits: $commits)',
  async ({ commits, sessionCount, reason }) => {
    const pool = await ModelPool.start({ commits });
    const outcomes = await overload(pool, inTurn(await pool.openMany(sessionCount)));
    expectGoodputAndRecovery(outcomes);
    for (const { text, code, reply } of outcomes.during) {
      if (code === 'ok') expect(reply).toBe(text);
      else expect({ code, wasSeen: pool.seen.has(text) }).toEqual({ code: 'overloaded', wasSeen: false });
    }
    expect(await pool.metric(`refused_requests_total{reason="${reason}"}`)).toBeGreaterThan(100);
  },
);

const oneByOne: Serve = async (session, query) => {
  let joined = session.state?.text() ?? '';
  for await (const message of session) {
    await query();
    joined += `${message.text()},`;
    await session.commit(message, { state: joined, reply: joined });
  }
};

const sideBySide: Serve = async (session, query) => {
  let joined = session.state?.text() ?? '';
  let chain = Promise.resolve();
  for await (const message of session) {
    chain = Promise.all([chain, query()]).then(() => {
      joined += `${message.text()},`;
      return session.commit(message, { state: joined, reply: joined });
    });
  }
  await chain;
};

const inBatches: Serve = async (session, query) => {
  let joined = session.state?.text() ?? '';
  for await (const batch of session.batches()) {
    await Promise.all(batch.map(query));
    for (const message of batch) joined += `${message.text()},`;
    await session.commit(batch, { state: joined, reply: joined });
  }
};

test.each([
  ['one by one', oneByOne],
  ['side by side', sideBySide],
  ['in batches', inBatches],
])('the state has each send and each answered request, in order: %s', async (_, serve) => {
  const pool = await ModelPool.start({ commits: true, serve });
  const sessions = await pool.openMany(7);
  const sessionOf = (index: number): Session => sessionAt(sessions, index);
  const outcomes = await pool.offer(3 * queriesPerSecond, 8, async (text, index) => {
    if (index % 150 === 149) sessionOf(index).failover();
    if (index % 10 !== 0) return sessionOf(index).request(text, { timeoutMs });
    await sessionOf(index).send(text);
    return { text: () => '' };
  });
  await pass(2 * timeoutMs);
  expect(countOf(outcomes, 'overloaded')).toBeGreaterThan(50);
  const states = await passUntil(Promise.all(sessions.map((session) => session.request('end'))));
  const expected = sessions.map((session) => {
    const own = outcomes.filter(({ code }, index) => code === 'ok' && sessionOf(index) === session);
    return `${own.map(({ text }) => `${text},`).join('')}end,`;
  });
  expect(states.map((state) => state.text())).toEqual(expected);
});

test('messages of send are held back and delivered, for longer than commitTimeoutMs', async () => {
  const pool = await ModelPool.start({ commits: true });
  const sessions = await pool.openMany(120, { commitTimeoutMs: timeoutMs });
  const uploads = sessions.map(async (session, index) => {
    await delay(index * 15);
    for (const part of [1, 2, 3]) await session.send(`${index}.${part}`);
    return session.close();
  });
  await pass(7_000);
  expect(await pool.metric('held_sessions')).toBeGreaterThan(20);
  await passUntil(Promise.all(uploads));
  expect(pool.seen.size).toBe(360);
  expect(await pool.metric('held_sessions')).toBe(0);
});

test('a burst that one batch can take is not refused, however slow single requests were', async () => {
  const serve: Serve = async (session, query) => {
    for await (const batch of session.batches({ maxMessages: 1_000 })) {
      await query();
      await session.commit(batch);
    }
  };
  const pool = await ModelPool.start({ commits: true, serve });
  const ask = inTurn(await pool.openMany(1));
  const outcomes = [...(await pool.offer(1, 3, ask)), ...(await pool.offer(500, 1, ask))];
  await pass(timeoutMs);
  expect(countOf(outcomes, 'ok')).toBe(503);
});

test.each([true, false])('slow jobs cause no refusals of quick requests (commits: %s)', async (commits) => {
  const serve: Serve = async (session, query) => {
    for await (const message of session) {
      await (message.text() === 'job' ? delay(5_000) : query());
      await (commits ? session.commit(message) : session.send('done'));
    }
  };
  const pool = await ModelPool.start({ commits, serve });
  const jobs = (await pool.openMany(10)).map((session) => session.request('job'));
  const outcomes = await pool.offer(0.9 * queriesPerSecond, 8, inTurn(await pool.openMany(10)));
  await pass(timeoutMs);
  await Promise.all(jobs);
  expect(countOf(outcomes, 'ok')).toBe(outcomes.length);
});

test.each([true, false])(
  'a request that a server may have run is not overloaded (commits: %s)',
  async (commits) => {
    const pool = await ModelPool.start({ commits });
    const [session] = (await pool.openMany(1, { retryDelayMs: { min: 1, max: 1 } })) as [Session];
    for (const text of ['a', 'b', 'c']) await passUntil(session.request(text, { timeoutMs: 300 }));
    const failed = session.request('late', { timeoutMs: 300 }).catch(String);
    await pass(150);
    session.failover();
    expect(await passUntil(failed)).toMatch(/^RSerPoolError: \[timeout\].*an earlier server may have run it/);
  },
);

test.each([true, false])('sends and requests can alternate at any rate (commits: %s)', async (commits) => {
  const serve: Serve = async (session) => {
    for await (const message of session) {
      if (commits) await session.commit(message);
      else if (message.text() === 'request') await session.send('done');
    }
  };
  const pool = await ModelPool.start({ commits, serve });
  const [session] = (await pool.openMany(1)) as [Session];
  // The clock stands still.
  for (let round = 0; round < 150; round++) {
    await session.send('row');
    await session.request('request');
  }
  expect(session.state.failovers).toBe(0);
});

test.each([true, false])('a server that computes keeps its goodput (commits: %s)', async (commits) => {
  const serve: Serve = async (session) => {
    for await (const message of session) {
      compute(1_000 / queriesPerSecond);
      await (commits ? session.commit(message) : session.send('done'));
    }
  };
  const pool = await ModelPool.start({ commits, serve });
  expectGoodputAndRecovery(await overload(pool, inTurn(await pool.openMany(80))));
});
