// Hooks in `rserpool/rpc` cannot lose an outcome, and a client's cannot outlast their call.
import { once } from 'node:events';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test } from 'vitest';
import { CallError } from '../../src/index.ts';
import type { Call } from '../../src/index.ts';
import { all, failureOf, servedPool } from '../calls-world.ts';
import { errorOf, unavailable } from '../step-support.ts';

type Hook = (call: unknown, next: () => Promise<unknown>) => unknown;
const never = (): Promise<never> => new Promise(() => undefined);

function stockOf(keys: string[] = []) {
  return {
    reserve: () => 'reserved',
    nothing: (): void => undefined,
    soldOut: () => Promise.reject(new CallError('sold-out', 'None are left.')),
    flaky: (_: undefined, call: Call) => (keys.push(call.key) < 3 ? unavailable() : 'reserved'),
    async *count(fails: boolean) {
      yield 1;
      if (fails) throw new CallError('sold-out', 'None are left.');
      yield await Promise.resolve(2);
    },
  };
}

describe.each([
  ['server', 'failed'],
  ['client', 'invalid-argument'],
])('a hook of a %s', (side, code) => {
  const hooked = async (around: Hook | Hook[], keys?: string[]) => {
    const { pool, newClient } = await servedPool(stockOf(keys), side === 'server' ? { around } : {});
    return side === 'server' ? pool : newClient({ around });
  };

  test.each<[string, Hook]>([
    [
      'awaits and logs',
      (_, next) =>
        next().then(
          () => undefined,
          () => undefined,
        ),
    ],
    ['forgets to wait', (_, next) => void next()],
  ])('that %s turns no result or error into undefined', async (_, hook) => {
    const stock = await hooked(hook);
    expect(await failureOf(stock.reserve())).toEqual([code, true]);
    expect((await errorOf(stock.reserve())).message).toContain("dropped the result of 'next'");
    expect((await errorOf(stock.soldOut())).code).toBe('sold-out');
    await expect(stock.nothing()).resolves.toBeUndefined();
    expect(await all(stock.count(false))).toEqual([1, 2]);
    expect((await errorOf(all(stock.count(true)))).code).toBe('sold-out');
  });

  test('is checked at each place in a list', async () => {
    const drops: Hook = (_, next) => next().then(() => undefined);
    const wraps: Hook = async (_, next) => ({ result: await next() });
    expect((await errorOf((await hooked([wraps, drops])).reserve())).code).toBe(code);
  });

  test("that returns nothing without calling 'next' fails the call", async () => {
    expect(await failureOf((await hooked(() => undefined)).nothing())).toEqual([code, false]);
  });

  test.each<[string, Hook]>([
    ['hedges', (_, next) => Promise.any([next(), next()])],
    ['repeats a success', (_, next) => next().then(next)],
  ])('that %s fails the call, and runs the handler once', async (_, hook) => {
    const keys = ['', ''];
    const error = await errorOf((await hooked(hook, keys)).flaky());
    expect([error.code, await error.done, keys.length]).toEqual([code, true, 3]);
    expect(error.message).toContain("called 'next' again");
  });

  test("that passes an error to 'next', as in Express, does not let the call run", async () => {
    const keys: string[] = [];
    const stock = await hooked(
      (_, next) => Reflect.apply(next, undefined, [new CallError('denied', 'Sign in.')]),
      keys,
    );
    expect((await errorOf(stock.flaky())).message).toContain('throw the error instead');
    expect(keys).toEqual([]);
  });

  test('may retry after a failure, with the same key', async () => {
    const keys: string[] = [];
    const stock = await hooked((_, next) => next().catch(next).catch(next), keys);
    expect(await stock.flaky()).toBe('reserved');
    expect(keys).toEqual([keys[0], keys[0], keys[0]]);
  });

  test('may cache, redact, or replace an error by a value', async () => {
    expect(await (await hooked(() => 'cached')).reserve()).toBe('cached');
    expect(await (await hooked((_, next) => next().then(() => null))).reserve()).toBeNull();
    expect(await (await hooked((_, next) => next().catch(() => 'later'))).soldOut()).toBe('later');
  });

  test('cannot answer for a stream with a value', async () => {
    const stock = await hooked(() => [1, 2]);
    expect((await errorOf(all(stock.count(false)))).message).toContain('stream');
  });

  test("cannot replace a stream's error by a value", async () => {
    const stock = await hooked((_, next) => next().catch(() => 'later'));
    expect((await errorOf(all(stock.count(true)))).code).toBe('sold-out');
  });
});

test("a server hook's value cannot hide a handler that is still running, so a repeat keeps the keys", async () => {
  const keys: string[] = [];
  let giveUp = (): void => undefined;
  class Order {
    async pay(_: undefined, call: Call): Promise<string> {
      await call.step('charge', async ({ key, signal }) => {
        if (keys.push(key) > 1) return;
        giveUp();
        await once(signal, 'abort');
      });
      return 'paid';
    }
  }
  const around: Hook = (_, next) =>
    Promise.race([next(), new Promise((resolve) => (giveUp = () => resolve('pending')))]);
  const order = (await servedPool(Order, { around })).pool.session();
  const error = await errorOf(order.pay());
  expect([error.message, error.unfinished]).toEqual([expect.stringContaining('still running'), true]);
  expect(await order.pay()).toBe('paid');
  expect(keys).toEqual([keys[0], keys[0]]);
});

describe('a client hook that waits', () => {
  const before: Hook = (_, next) => never().then(next);
  const after: Hook = (_, next) => next().then(never);

  test.each([
    ['before its try', before, false],
    ['after its try', after, true],
  ])('%s ends at the timeout, the signal or close()', async (_, stall, done) => {
    let onWait = (): void => undefined;
    const report: Hook = (_call, next) => next().finally(() => onWait());
    const { newClient, pool } = await servedPool(stockOf());
    await pool.reserve();
    const stock = newClient({ around: [stall, report] });
    const waits = (): Promise<void> => (done ? new Promise((resolve) => (onWait = resolve)) : setImmediate());

    const controller = new AbortController();
    const aborted = failureOf(stock.reserve(undefined, { signal: controller.signal }));
    await waits().then(() => setImmediate());
    controller.abort();
    expect(await aborted).toEqual(['aborted', done]);

    expect((await failureOf(stock.reserve(undefined, { timeoutMs: 30 })))[0]).toBe('timeout');
    expect((await failureOf(newClient({ around: stall, timeoutMs: 30 }).reserve()))[0]).toBe('timeout');

    const closed = failureOf(stock.reserve());
    await waits().then(() => setImmediate());
    await stock.close();
    expect(await closed).toEqual(['closed', done]);
  });

  test("sends no try after the timeout, and lets the session's next call run", async () => {
    class Counter {
      count = 0;
      add(): number {
        return ++this.count;
      }
    }
    let lateNext: (() => Promise<unknown>) | undefined;
    const { newClient } = await servedPool(Counter);
    const counter = newClient({
      around: (_, next) => (lateNext === undefined ? ((lateNext = next), never()) : next()),
    }).session();
    expect(await failureOf(counter.add(undefined, { timeoutMs: 10 }))).toEqual(['timeout', false]);
    await expect(lateNext?.()).rejects.toMatchObject({ code: 'timeout' });
    expect(await counter.add()).toBe(1);
  });

  test("ends when its session is closed, and another session's does not", async () => {
    const { newClient } = await servedPool(
      class {
        view(): string {
          return 'seen';
        }
      },
    );
    const pool = newClient({ around: (_, next) => sleep(20).then(next) });
    const [first, second] = [pool.session(), pool.session()];
    const calls = [failureOf(first.view()), second.view()];
    await first.close();
    expect(await Promise.all(calls)).toEqual([['closed', false], 'seen']);
  });
});

test("retries of a client hook share the call's timeoutMs, and report that it is unfinished", async () => {
  class Order {
    pay(_: undefined, call: Call): Promise<void> {
      return call.step('charge', unavailable);
    }
  }
  const controller = new AbortController();
  let retriesLeft = Infinity;
  const retry: Hook = (call, next) =>
    next().catch((error: unknown) => {
      controller.abort();
      if ((error as CallError).code !== 'unfinished') retriesLeft = Math.min(retriesLeft, 5) - 1;
      return retriesLeft > 0 ? retry(call, next) : 'gave up';
    });
  const order = (await servedPool(Order)).newClient({ around: retry }).session();
  expect(await errorOf(order.pay(undefined, { signal: controller.signal }))).toMatchObject({
    code: 'aborted',
    unfinished: true,
  });
  await until(() => retriesLeft === 0);
  retriesLeft = Infinity;
  expect((await errorOf(order.pay(undefined, { timeoutMs: 100 }))).code).toBe('timeout');
});

test('a client hook still sees the timeout of its try, and can return a fallback', async () => {
  const { newClient } = await servedPool({ slow: never }, { drainTimeoutMs: 0 });
  const client = newClient({
    around: (_, next) => next().catch((error: unknown) => (error as CallError).code),
  });
  expect(await client.slow(undefined, { timeoutMs: 20 })).toBe('timeout');
});
