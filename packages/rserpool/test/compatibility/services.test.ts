import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { CallError } from '../../src/index.ts';
import type { Call } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { failureOf } from '../calls-world.ts';
import { timeoutsByHand } from '../../../pool/test/world.ts';
import { servedPool } from './deprecated-world.ts';

test('a handler that runs again makes its calls with the same keys, in whichever order', async () => {
  const keys: string[] = [];
  const bank = (await servedPool({ pay: (_: number, { key }: Call) => void keys.push(key) })).pool;
  class Order {
    async checkOut(_: undefined, parent: Call): Promise<void> {
      for (const cents of parent.attempt === 1 ? [5, 5, 7] : [7, 5, 5]) await bank.pay(cents, { parent });
      if (parent.attempt === 1) await replace('abort');
    }
  }
  const { pool, replace } = await servedPool(Order);
  await pool.session().checkOut();
  expect([keys.length, new Set(keys).size]).toEqual([6, 3]);
});

test('deadline and cancellation reach the inner call, and its effect is not denied', async () => {
  const deadline = deferred<number>();
  const pay = async (_: undefined, call: Call): Promise<void> => {
    deadline.resolve(call.deadline);
    await once(call.signal, 'abort');
    hasPaid = true;
  };
  let hasPaid = false;
  const bank = (await servedPool({ pay })).pool;
  const { pool } = await servedPool({ buy: (_: undefined, parent: Call) => bank.pay(undefined, { parent }) });
  const abort = new AbortController();
  const bought = failureOf(pool.buy(undefined, { timeoutMs: 600_000, signal: abort.signal }));
  expect(((await deadline.promise) - Date.now()) / 600_000).toBeCloseTo(1, 1);
  abort.abort();
  expect(await bought).toEqual(['aborted', undefined]);
  await until(() => hasPaid);
});

class Counter {
  count = 0;
  async add(how: 'well' | 'badly' | 'late', { signal }: Call): Promise<number> {
    this.count++;
    if (how === 'late') await once(signal, 'abort');
    if (how === 'badly') throw new CallError('no', 'as told');
    return this.count;
  }
}

test('a hook that retries after a timeout gets the result of the try that was done', async () => {
  let begun = 0;
  const { newClient } = await servedPool(Counter, { around: (_, next) => (begun++, next()) });
  const counter = newClient({ around: (_, next) => next().catch(next) }).session();
  await counter.add('well');
  const expire = timeoutsByHand();
  const counts = Promise.all([counter.add('late', { timeoutMs: 600_000 }), counter.add('well')]);
  await until(() => begun === 2);
  expire(600_000);
  expect(await counts).toEqual([2, 3]);
});
