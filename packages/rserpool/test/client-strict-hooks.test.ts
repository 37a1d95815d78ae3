import { once } from 'node:events';
import { describe, expect, test, vi } from 'vitest';
import { CallError } from '../src/index.ts';
import type { Call, ClientHook } from '../src/index.ts';
import { deferred } from '../src/waiting.ts';
import { servedPool } from './calls-world.ts';
import { servedOrder, unavailable } from './step-support.ts';

/** Applies a hook to the first call only. */
function firstOnly(hook: ClientHook): ClientHook {
  return vi.fn<ClientHook>((_, next) => next()).mockImplementationOnce(hook);
}

describe('a unary call with strictHooks', () => {
  async function checkout(around: ClientHook[], firstShipment: (step: { signal: AbortSignal }) => unknown) {
    const charge = vi.fn();
    const ship = vi.fn<typeof firstShipment>(() => 'shipped').mockImplementationOnce(firstShipment);
    const body = async (call: Call): Promise<unknown> => {
      await call.step('charge', charge);
      return call.step('ship', ship);
    };
    const { order } = await servedOrder(body, {}, { around, strictHooks: true });
    return { order, charge };
  }

  test('sends no try after a hedging hook has thrown, while hooks around and inside it still run', async () => {
    const [token, lateTry] = [deferred(), deferred<unknown>()];
    const report = firstOnly((_, next) =>
      next().finally(() => {
        token.resolve();
        return lateTry.promise;
      }),
    );
    const hedge = firstOnly((_, next) => Promise.race([next(), next()]));
    const login = firstOnly(async (_, next) => {
      await token.promise;
      lateTry.resolve(await next().catch((error: unknown) => error));
    });
    const { order, charge } = await checkout([report, hedge, login], unavailable);
    await expect(order.run()).rejects.toMatchObject({ unfinished: true });
    expect(await lateTry.promise).toMatchObject({ code: 'aborted' });
    expect([await order.run(), charge.mock.calls.length]).toEqual(['shipped', 1]);
  });

  test("is cancelled at a hook's own timeout, and an outer retry resumes it", async () => {
    const timeout = deferred();
    const retry: ClientHook = (_, next) => next().catch(next);
    const limit = firstOnly((_, next) => Promise.race([next(), timeout.promise.then(unavailable)]));
    const { order, charge } = await checkout([retry, limit], async ({ signal }) => {
      timeout.resolve();
      await once(signal, 'abort');
    });
    expect([await order.run(), charge.mock.calls.length]).toEqual(['shipped', 1]);
  });

  test('fails if a hook forgets to return its try', async () => {
    const { order } = await checkout([(_, next) => void next()], () => 'shipped');
    await expect(order.run()).rejects.toThrow("Return the result of 'next'");
  });

  test.each<[string, ClientHook, unknown]>([
    ['a hedged call without a result', (_, next) => Promise.race([next(), next()]), undefined],
    ['a fallback', (_, next) => Promise.race([next(), Promise.resolve(null)]), null],
    ['a cached value', () => 7, 7],
  ])('allows %s', async (_, around, expected) => {
    const { order } = await checkout([around], () => undefined);
    expect(await order.run()).toBe(expected);
  });
});

describe('a stream with strictHooks', () => {
  /** The items, and then the code of the error, if there is one. */
  async function read(stream: AsyncIterable<unknown>, onItem?: () => void): Promise<unknown[]> {
    const seen: unknown[] = [];
    try {
      for await (const item of stream) {
        seen.push(item);
        onItem?.();
      }
    } catch (error) {
      seen.push((error as CallError).code);
    }
    return seen;
  }

  test.each<[string, ClientHook, string, unknown[]]>([
    ['skips it', () => undefined, '', ['aborted']],
    ['returns a cached value', () => [1], '', ['aborted']],
    ['catches its error', (_, next) => next().catch(() => 'fallback'), 'sold-out', [1, 'sold-out']],
    ['wraps its result', async (_, next) => ({ data: await next() }), '', [1, 2]],
    ['hedges it', (_, next) => Promise.race([next(), next()]), '', [1, 2]],
  ])('is complete or fails if a hook %s', async (_, around, failure, expected) => {
    async function* list(): AsyncGenerator<number> {
      yield await Promise.resolve(1);
      if (failure !== '') throw new CallError(failure, '');
      yield 2;
    }
    const pool = (await servedPool({ list })).newClient({ around, strictHooks: true });
    expect(await read(pool.list())).toEqual(expected);
  });

  test('is cancelled when a hook returns early, and can be resumed', async () => {
    const [charge, received, stalled] = [vi.fn(), deferred(), deferred()];
    const timeout = Promise.all([received.promise, stalled.promise]);
    let runs = 0;
    class Shop {
      async *buy(_: undefined, call: Call): AsyncGenerator<string> {
        await call.step('charge', charge);
        yield 'paid';
        stalled.resolve();
        if (++runs === 1) await once(call.signal, 'abort');
        yield await call.step('ship', () => 'shipped');
      }
    }
    const around = firstOnly((_, next) => Promise.race([next(), timeout.then(() => 'late')]));
    const shop = (await servedPool(Shop)).newClient({ around, strictHooks: true }).session();
    expect(await read(shop.buy(), () => received.resolve())).toEqual(['paid', 'aborted']);
    expect([await read(shop.buy()), charge.mock.calls.length]).toEqual([['paid', 'shipped'], 1]);
  });
});
