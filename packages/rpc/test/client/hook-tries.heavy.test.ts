// The tries of a client's hooks: those that a hook repeats, leaves behind, or starts too late.
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test, vi } from 'vitest';
import { CallError } from '../../src/index.ts';
import type { Call, ClientHook } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { timeoutsByHand } from '../../../pool/test/world.ts';
import { all, failureOf, servedPool } from '../calls-world.ts';
import { errorOf, servedOrder, unavailable } from '../step-support.ts';

/** Applies a hook to the first call only. */
function firstOnly(hook: ClientHook): ClientHook {
  return vi.fn<ClientHook>((_, next) => next()).mockImplementationOnce(hook);
}

function failAt(timeout: Promise<void>): ClientHook {
  return firstOnly((_, next) => Promise.race([next(), timeout.then(unavailable)]));
}

const retry: ClientHook = (_, next) => next().catch(next);

describe('a call with hooks', () => {
  async function checkout(around: ClientHook[], firstShipment: (step: { signal: AbortSignal }) => unknown) {
    const charge = vi.fn();
    const ship = vi.fn<typeof firstShipment>(() => 'shipped').mockImplementationOnce(firstShipment);
    const body = async (call: Call): Promise<unknown> => {
      await call.step('charge', charge);
      return call.step('ship', ship);
    };
    const { order } = await servedOrder(body, {}, { around });
    return { order, charge };
  }

  test('sends no try after a hook has thrown, while hooks around and inside it still run', async () => {
    const [token, lateTry] = [deferred(), deferred<unknown>()];
    const report = firstOnly((_, next) =>
      next().finally(() => {
        token.resolve();
        return lateTry.promise;
      }),
    );
    const login = firstOnly(async (_, next) => {
      await token.promise;
      lateTry.resolve(await next().catch((error: unknown) => error));
    });
    const { order, charge } = await checkout([report, failAt(Promise.resolve()), login], () => 'shipped');
    await expect(order.run()).rejects.toThrow('status 503');
    expect([await lateTry.promise, charge.mock.calls.length]).toMatchObject([{ code: 'aborted' }, 0]);
    expect([await order.run(), charge.mock.calls.length]).toEqual(['shipped', 1]);
  });

  test('stays unfinished if a hook retries it after the caller has got its error', async () => {
    const lateNext = deferred<() => Promise<unknown>>();
    const keepsNext = firstOnly((_, next) => {
      lateNext.resolve(next);
      return next();
    });
    const { order, charge } = await checkout([keepsNext], unavailable);
    await expect(order.run()).rejects.toMatchObject({ unfinished: true });
    await expect((await lateNext.promise)()).rejects.toThrow(
      "'next' was called after an 'around' hook had ended",
    );
    expect([await order.run(), charge.mock.calls.length]).toEqual(['shipped', 1]);
  });

  test('says that it is unfinished if its retry is aborted', async () => {
    const stop = new AbortController();
    const abortsRetry: ClientHook = (_, next) =>
      next().catch(() => {
        stop.abort();
        return next();
      });
    const { order, charge } = await checkout([abortsRetry], unavailable);
    const aborted = order.run(undefined, { signal: stop.signal });
    await expect(aborted).rejects.toMatchObject({ code: 'aborted', unfinished: true });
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
    const { order } = await servedOrder(body, {}, { around });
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
    const pool = (await servedPool({ send }, { once: ['send'] })).newClient({ around });
    await expect(pool.send()).rejects.toMatchObject({ code: 'perhaps-done' });
    expect(sent).toBe(1);
  });

  test.each<[string, ClientHook, unknown]>([
    ['a fallback', (_, next) => Promise.race([next(), Promise.resolve(null)]), null],
    ['a cached value', () => 7, 7],
  ])('allows %s', async (_, around, expected) => {
    const { order } = await checkout([around], () => undefined);
    expect(await order.run()).toBe(expected);
  });
});

test('without hooks, a once method that throws at its cancellation is not done', async () => {
  const stop = new AbortController();
  async function send(_: undefined, { signal }: Call): Promise<void> {
    stop.abort();
    await once(signal, 'abort');
    signal.throwIfAborted();
  }
  const pool = (await servedPool({ send }, { once: ['send'] })).pool;
  const error = await errorOf(pool.send(undefined, { signal: stop.signal }));
  expect(await error.done).toBe(false);
});

describe('a stream with hooks', () => {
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
    ['skips it', () => undefined, '', ['invalid-argument']],
    ['returns a cached value', () => [1], '', ['aborted']],
    ['catches its error', (_, next) => next().catch(() => 'fallback'), 'sold-out', [1, 'sold-out']],
    ['wraps its result', async (_, next) => ({ data: await next() }), '', [1, 2]],
    ['retries it after its end', (_, next) => next().then(next), '', [1, 2, 'invalid-argument']],
    ['hedges it', (_, next) => Promise.race([next(), next()]), '', ['invalid-argument']],
  ])('is complete or fails if a hook %s', async (name, around, failure, expected) => {
    let runs = 0;
    async function* list(): AsyncGenerator<number> {
      if (++runs > 1 && name.startsWith('retries')) throw new Error('a complete stream ran again');
      yield await Promise.resolve(1);
      if (failure !== '') throw new CallError(failure, '');
      yield 2;
    }
    const pool = (await servedPool({ list })).newClient({ around });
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
    const shop = (await servedPool(Shop)).newClient({ around }).session();
    expect(await read(shop.buy(), () => received.resolve())).toEqual(['paid', 'aborted']);
    expect([await read(shop.buy()), charge.mock.calls.length]).toEqual([['paid', 'shipped'], 1]);
  });

  test('closes its handler when the reader leaves after awaiting it', async () => {
    const closed = deferred<number>();
    async function* endless(): AsyncGenerator<number> {
      let count = 0;
      try {
        for (;;) yield await turn(++count);
      } finally {
        closed.resolve(count);
      }
    }
    const pool = (await servedPool({ endless })).newClient({ around: retry });
    for await (const number of await Promise.resolve(pool.endless())) if (number === 2) break;
    expect(await closed.promise).toBeGreaterThanOrEqual(2);
  });
});

test("the retry of an upload reports the first try's error", async () => {
  const put = (parts: AsyncIterable<unknown>): Promise<unknown[]> => all(parts);
  const pool = (await servedPool({ put })).newClient({ around: retry });
  const call = pool.put(Readable.from([Buffer.alloc(2_000_000)]));
  await expect(call).rejects.toMatchObject({ code: 'upload-lost', cause: { code: 'invalid-argument' } });
  await expect(call).rejects.toThrow('smaller chunks');
});

test('a retry that was never sent is done if the first try completes', async () => {
  const stop = new AbortController();
  class Counter {
    count = 0;
    add(): number {
      stop.abort();
      return ++this.count;
    }
  }
  const counter = (await servedPool(Counter)).newClient({ around: retry }).session();
  expect(await failureOf(counter.add(undefined, { signal: stop.signal }))).toEqual(['aborted', true]);
  expect(await counter.add()).toBe(2);
});

test('a hook that retries after a timeout gets the result of the try that was done', async () => {
  let begun = 0;
  class Counter {
    count = 0;
    async add(isLate: boolean, { signal }: Call): Promise<number> {
      begun++;
      if (isLate) await once(signal, 'abort');
      return ++this.count;
    }
  }
  const counter = (await servedPool(Counter)).newClient({ around: retry }).session();
  await counter.add(false);
  const expire = timeoutsByHand();
  const counts = Promise.all([counter.add(true, { timeoutMs: 600_000 }), counter.add(false)]);
  await until(() => begun === 2);
  expire(600_000);
  expect(await counts).toEqual([2, 3]);
});
