import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { expect, test, vi } from 'vitest';
import { CallError } from '../../src/index.ts';
import type { Call } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { failureOf, servedPool } from '../calls-world.ts';

test('a handler that has returned is done, although its result cannot travel or its hook throws', async () => {
  const { pool, replace } = await servedPool({ pay: (): unknown => ({ receipt: Symbol() }) });
  expect(await failureOf(pool.pay())).toEqual(['not-data', true]);
  await replace('drain', {
    around: (_, next) => next().then(() => Promise.reject(new CallError('audit', ''))),
  });
  expect(await failureOf(pool.pay())).toEqual(['audit', true]);
});

test('deadline and cancellation reach the inner call of a step, and its effect is not denied', async () => {
  const deadline = deferred<number>();
  const pay = async (_: undefined, call: Call): Promise<void> => {
    deadline.resolve(call.deadline);
    await once(call.signal, 'abort');
    hasPaid = true;
  };
  let hasPaid = false;
  const bank = (await servedPool({ pay })).pool;
  const { pool } = await servedPool({
    buy: (_: undefined, call: Call) => call.step('pay', (parent) => bank.pay(undefined, { parent })),
  });
  const abort = new AbortController();
  const bought = failureOf(pool.buy(undefined, { key: 'order', timeoutMs: 600_000, signal: abort.signal }));
  expect(((await deadline.promise) - Date.now()) / 600_000).toBeCloseTo(1, 1);
  abort.abort();
  expect(await bought).toEqual(['aborted', undefined]);
  await until(() => hasPaid);
});

test('a step that was cancelled makes no further inner call', async () => {
  const pay = vi.fn();
  const bank = (await servedPool({ pay: () => void pay() })).pool;
  const outcome = deferred<unknown>();
  const buy = (_: undefined, call: Call): Promise<void> =>
    call.step('pay', async (parent) => {
      const cancelled = once(parent.signal, 'abort');
      abort.abort();
      await cancelled;
      outcome.resolve(await failureOf(bank.pay(undefined, { parent })));
    });
  const abort = new AbortController();
  const { pool } = await servedPool({ buy });
  await failureOf(pool.buy(undefined, { key: 'order', signal: abort.signal }));
  expect([await outcome.promise, pay.mock.calls.length]).toEqual([['aborted', false], 0]);
});

class Counter {
  count = 0;
  add(how: 'well' | 'badly'): number {
    this.count++;
    if (how === 'badly') throw new CallError('no', 'as told');
    return this.count;
  }
}

test('a hook that turns errors into values does not keep half a change', async () => {
  const counter = (await servedPool(Counter, { around: (_, next) => next().catch(() => -1) })).pool.session();
  expect([await counter.add('badly'), await counter.add('well')]).toEqual([-1, 1]);
});

test('a hook can call its own session', async () => {
  const { newClient } = await servedPool(Counter);
  const counter = newClient({
    async around({ meta }, next) {
      if ('logsIn' in meta) await sleep(1).then((): unknown => counter.add('well'));
      return next();
    },
  }).session();
  expect(await Promise.all([counter.add('well', { meta: { logsIn: '' } }), counter.add('well')])).toEqual([
    2, 3,
  ]);
});

test('a full server sends calls to another one, and they fail at once if all are full', async () => {
  const end = deferred();
  const work = async (_: undefined, { context, attempt }: Call): Promise<unknown> => {
    await end.promise;
    return [context, attempt];
  };
  const limits = { maxConcurrentCalls: 1, maxQueuedCalls: 1, once: ['work'] };
  const { pool, addServer } = await servedPool(
    { work },
    { ...limits, context: 'a', policy: { name: 'priority', priority: 2 } },
  );
  await addServer({ context: 'b', policy: { name: 'priority', priority: 1 } });
  const calls = Array.from({ length: 5 }, () => pool.work());
  expect(await failureOf(Promise.race(calls))).toEqual(['overloaded', false]);
  end.resolve();
  const results = await Promise.all(calls.map((call) => call.catch(() => 'none')));
  expect(results.map(String).sort()).toEqual(['a,1', 'a,1', 'b,1', 'b,1', 'none']);
});
