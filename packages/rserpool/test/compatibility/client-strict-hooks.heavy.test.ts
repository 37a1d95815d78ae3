import { once } from 'node:events';
import { describe, expect, test, vi } from 'vitest';
import { CallError } from '../../src/index.ts';
import type { Call, ClientHook } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { errorOf, unavailable } from '../step-support.ts';
import { servedOrder, servedPool } from './deprecated-world.ts';

/** Applies a hook to the first call only. */
function firstOnly(hook: ClientHook): ClientHook {
  return vi.fn<ClientHook>((_, next) => next()).mockImplementationOnce(hook);
}

function failAt(timeout: Promise<void>): ClientHook {
  return firstOnly((_, next) => Promise.race([next(), timeout.then(unavailable)]));
}

const retry: ClientHook = (_, next) => next().catch(next);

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
    const { order, charge } = await checkout([retry, failAt(timeout.promise)], async ({ signal }) => {
      timeout.resolve();
      await once(signal, 'abort');
    });
    expect([await order.run(), charge.mock.calls.length]).toEqual(['shipped', 1]);
  });

  test('can be retried if it was cancelled just before its first step', async () => {
    const [timeout, charge] = [deferred(), vi.fn(() => 'paid')];
    const body = (call: Call): Promise<unknown> => {
      timeout.resolve();
      return call.step('charge', charge);
    };
    const around = [retry, failAt(timeout.promise)];
    const { order } = await servedOrder(body, {}, { around, strictHooks: true });
    expect([await order.run(), charge.mock.calls.length]).toEqual(['paid', 1]);
  });

  test('does not rerun a once method that its cancellation made throw', async () => {
    const timeout = deferred();
    let sent = 0;
    async function send(_: undefined, { signal }: Call): Promise<void> {
      timeout.resolve();
      if (++sent === 1) await once(signal, 'abort');
      signal.throwIfAborted();
    }
    const tries: Promise<unknown>[] = [];
    const record: ClientHook = (_, next) => (tries[tries.length] = next());
    const retryWhenKnown: ClientHook = (_, next) =>
      next().catch(async () => {
        await tries[0]?.catch((error: unknown) => (error as CallError).done);
        return next();
      });
    const around = [retryWhenKnown, failAt(timeout.promise), record];
    const pool = (await servedPool({ send }, { once: ['send'] })).newClient({ around, strictHooks: true });
    await expect(pool.send()).rejects.toMatchObject({ code: 'perhaps-done' });
    expect(sent).toBe(1);
  });

  test('fails if a hook forgets to return its try', async () => {
    const { order } = await checkout([(_, next) => void next()], () => 'shipped');
    await expect(order.run()).rejects.toThrow("without waiting for 'next'");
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

test('without strictHooks, a once method that throws at its cancellation is not done', async () => {
  const stop = new AbortController();
  async function send(_: undefined, { signal }: Call): Promise<void> {
    stop.abort();
    await once(signal, 'abort');
    signal.throwIfAborted();
  }
  const pool = (await servedPool({ send }, { once: ['send'] })).newClient({});
  const error = await errorOf(pool.send(undefined, { signal: stop.signal }));
  expect(await error.done).toBe(false);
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
    ['retries it after its end', (_, next) => next().then(next), '', [1, 2]],
    ['hedges it', (_, next) => Promise.race([next(), next()]), '', [1, 2]],
  ])('is complete or fails if a hook %s', async (name, around, failure, expected) => {
    let runs = 0;
    async function* list(): AsyncGenerator<number> {
      if (++runs > 1 && name.startsWith('retries')) throw new Error('a complete stream ran again');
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
