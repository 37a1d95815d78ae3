// Runs the manual's examples of groups, fallbacks and deploys as they are printed.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Call } from 'rserpool/rpc';
import { removedStep, silent, uninterrupted } from 'rserpool/rpc';
import { testPool } from 'rserpool/rpc/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { evaluate, examples } from './page-examples.ts';

const unavailable = (): Promise<never> => Promise.reject(new Error('status 503'));

/** @param body the statements of a handler, which see `names` */
function handlerOf(body: string, names: Record<string, unknown>): (call: Call) => Promise<unknown> {
  return evaluate(`async (call) => { ${body} }`, names) as (call: Call) => Promise<unknown>;
}

async function poolOf(handle: (call: Call) => Promise<unknown>) {
  const pool = await testPool(
    { run: (_: undefined, call: Call) => handle(call) },
    { log: silent, methods: ['run'] },
  );
  onTestFinished(() => pool.close());
  return pool;
}

test('a Stop during the charge does not prevent the booking', async () => {
  const stop = new AbortController();
  const book = vi.fn(() => 'ticket');
  const names = {
    uninterrupted,
    cents: 1,
    seat: 2,
    payments: { charge: () => stop.abort() },
    seats: { book },
  };
  const [group] = examples('rpc/stopping.md', 'Steps that belong together');
  const pool = await poolOf(handlerOf(`${group} return ticket;`, names));
  await expect(pool.run(undefined, { key: 'a', signal: stop.signal })).rejects.toMatchObject({
    code: 'aborted',
    unfinished: true,
  });
  expect(book).toHaveBeenCalledOnce();
  expect([await pool.run(undefined, { key: 'a' }), book.mock.calls.length]).toEqual(['ticket', 1]);
});

test('the small model answers after four attempts of the large one', async () => {
  const summarise = vi.fn(unavailable);
  const names = { text: '', large: { summarise }, small: { summarise: () => 'short' } };
  const [fallback] = examples('rpc/steps.md', 'A fallback after the last retry');
  const pool = await poolOf(handlerOf(`${fallback} return summary;`, names));
  expect([await pool.run(undefined, { key: 'a' }), summarise.mock.calls.length]).toEqual(['short', 4]);
});

test('a version that declares its changes resumes a call of the old one', async () => {
  const write = vi.fn();
  const [changes] = examples('rpc/steps.md', 'Versioning a handler');
  const ship = "return call.step('ship', ship);";
  let version = handlerOf(`await call.step('send fax', () => 1); ${ship}`, { ship: unavailable });
  const pool = await poolOf((call) => version(call));
  await expect(pool.run(undefined, { key: 'a' })).rejects.toMatchObject({ code: 'unfinished' });
  version = handlerOf(`${changes} ${ship}`, {
    removedStep,
    order: 1,
    audit: { write },
    ship: () => 'shipped',
  });
  expect([await pool.run(undefined, { key: 'a' }), write.mock.calls.length]).toEqual(['shipped', 1]);
});

test('a watched job continues after a failover, and stops at once', async () => {
  let polls = 0;
  const names = {
    jobs: { status: () => `${++polls} %` },
    setTimeout: (_delayMs: number, value: undefined, options: object) => sleep(20, value, options),
  };
  const [method] = examples('rpc/stopping.md', 'The replay after a Stop');
  const handlers = evaluate(`{ ${method} }`, names) as {
    watch(id: string, call: Call): AsyncGenerator<string>;
  };
  const pool = await testPool(handlers, { log: silent, methods: ['watch'], interruptSteps: true });
  onTestFinished(() => pool.close());
  const percents: number[] = [];
  for await (const status of pool.watch('job', { key: 'a' }))
    if (percents.push(parseInt(status)) === 6) break;
  expect(percents).toEqual([...new Set(percents)].sort((one, other) => one - other));
  expect(percents).toHaveLength(6);
});
