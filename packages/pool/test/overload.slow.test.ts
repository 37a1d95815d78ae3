import { expect, test } from 'vitest';
import { ModelPool, countOf, pass, queriesPerSecond } from './overload-model.ts';
import type { Serve } from './overload-model.ts';
import { expectGoodputAndRecovery, inTurn, overload, sessionAt, timeoutMs } from './overload-phases.ts';

test('new sessions are rejected while the work before their loops overloads the server', async () => {
  const serve: Serve = async (session, query) => {
    await query();
    for await (const message of session) await session.commit(message);
  };
  const pool = await ModelPool.start({ commits: true, serve });
  const outcomes = await overload(pool, async (text) => {
    await using session = await pool.open({ timeoutMs: 400 });
    return await session.request(text, { timeoutMs });
  });
  expectGoodputAndRecovery(outcomes);
  expect(await pool.metric('rejected_sessions_total{reason="limit"}')).toBeGreaterThan(100);
});

test('sessions whose requests are refused move to a server that has joined', async () => {
  const pool = await ModelPool.start({ commits: true });
  const ask = inTurn(await pool.openMany(80));
  await pool.addServer();
  await pool.offer(1.5 * queriesPerSecond, 20, ask);
  const outcomes = await pool.offer(1.5 * queriesPerSecond, 2, ask);
  await pass(timeoutMs);
  // The first server alone could answer two thirds. Sessions move at random times, so a few may still be refused.
  expect(countOf(outcomes, 'ok')).toBeGreaterThan(0.85 * outcomes.length);
});

test('requests with the default timeout do not pile up without end', async () => {
  const pool = await ModelPool.start({ commits: true });
  const session = sessionAt(await pool.openMany(1), 0);
  const outcomes = await pool.offer(15, 40, (text) => session.request(text));
  await pass(30_000);
  expect(countOf(outcomes, 'ok') + countOf(outcomes, 'overloaded')).toBe(outcomes.length);
  expect(countOf(outcomes, 'ok')).toBeGreaterThan(5 * 40);
  expect(Math.max(...outcomes.map(({ tookMs }) => tookMs))).toBeLessThan(30_000);
});
