import { expect, onTestFinished, test, vi } from 'vitest';
import { CallError } from '../../src/index.ts';
import type { Call, ClientHook } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { servedPool } from './deprecated-world.ts';

const hedge: ClientHook = (_, next) => Promise.race([next(), next()]);

/** A shop whose second step throws the given errors, one in each run, and then succeeds. */
async function shopWith(around: ClientHook | ClientHook[], errors: Error[]) {
  const charge = vi.fn();
  class Shop {
    orders = 0;
    async pay(_: undefined, { step }: Call): Promise<number> {
      await step('charge', charge);
      await step('ship', () => {
        const error = errors.shift();
        if (error !== undefined) throw error;
      });
      return ++this.orders;
    }
  }
  return { shop: (await servedPool(Shop)).newClient({ around }).session(), charge };
}

test('a call that a hedged try completes succeeds, and its result passes through the hooks', async () => {
  const wrap: ClientHook = async (_, next) => ({ orders: await next() });
  const { shop, charge } = await shopWith([wrap, hedge], [new Error('503')]);
  expect(await shop.pay()).toEqual({ orders: 1 });
  expect(charge).toHaveBeenCalledOnce();
});

test('a call that all hedged tries leave unfinished can be resumed', async () => {
  const { shop, charge } = await shopWith(hedge, [new Error('503'), new Error('503')]);
  await expect(shop.pay()).rejects.toMatchObject({ unfinished: true });
  expect(await shop.pay()).toBe(1);
  expect(charge).toHaveBeenCalledOnce();
});

test("the caller gets a hedged try's terminal error", async () => {
  const { shop } = await shopWith(hedge, [new Error('503'), new CallError('sold-out', '')]);
  const call = shop.pay();
  await expect(call).rejects.toMatchObject({ code: 'sold-out' });
  await expect(call).rejects.not.toMatchObject({ unfinished: true });
});

test('a retry after the hook has thrown completes the call, with a warning', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  const retry = deferred<() => Promise<unknown>>();
  const around: ClientHook = (_, next) => {
    retry.resolve(next);
    return next();
  };
  const { shop } = await shopWith(around, [new Error('503')]);
  await expect(shop.pay()).rejects.toMatchObject({ unfinished: true });
  expect(JSON.stringify(warn.mock.calls)).not.toContain('run its steps again');
  expect(await (await retry.promise)()).toBe(1);
  expect(JSON.stringify(warn.mock.calls)).toContain('run its steps again');
});

test.each([0, 1])('concurrent tries without a session succeed if only try %i fails', async (failing) => {
  const [bothRunning, released] = [deferred(), deferred()];
  let running = 0;
  const pay = (_: undefined, call: Call): Promise<string> =>
    call.step('charge', async () => {
      if (++running === 2) bothRunning.resolve();
      await bothRunning.promise;
      if (call.meta['try'] === String(failing)) throw new Error('503');
      await released.promise;
      return 'paid';
    });
  const around: ClientHook = async (call, next) => {
    if (call.method !== 'pay') return next();
    let attempts = 0;
    call.on('attempt', () => (call.meta['try'] = String(attempts++)));
    return Promise.race([next(), next()]);
  };
  const pool = (await servedPool({ pay, ping: () => 1 })).newClient({ around });
  const paid = pool.pay();
  await bothRunning.promise;
  // These round trips let the failure arrive first.
  for (let trip = 0; trip < 20; trip++) await pool.ping();
  released.resolve();
  expect(await paid).toBe('paid');
});

test('the error of an aborted retry says that the call is unfinished', async () => {
  const stop = new AbortController();
  const around: ClientHook = (_, next) =>
    next().catch(() => {
      stop.abort();
      return next();
    });
  const { shop, charge } = await shopWith(around, [new Error('503')]);
  const aborted = shop.pay(undefined, { signal: stop.signal });
  await expect(aborted).rejects.toMatchObject({ code: 'aborted', unfinished: true });
  expect(await shop.pay()).toBe(1);
  expect(charge).toHaveBeenCalledOnce();
});

test('a try keeps its error code if the hedged one also leaves the call unfinished', async () => {
  const stop = new AbortController();
  let runs = 0;
  class Shop {
    async pay(_: undefined, { step }: Call): Promise<void> {
      await step('charge', () => {
        if (++runs === 2) stop.abort();
        throw new Error('503');
      });
    }
  }
  const shop = (await servedPool(Shop)).newClient({ around: hedge }).session();
  await expect(shop.pay(undefined, { signal: stop.signal })).rejects.toMatchObject({ code: 'unfinished' });
  expect(runs).toBe(2);
});
