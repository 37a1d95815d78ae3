import { expect, onTestFinished, test, vi } from 'vitest';
import { CallError } from '../src/index.ts';
import type { Call, ClientHook } from '../src/index.ts';
import { deferred } from '../src/waiting.ts';
import { servedPool } from './calls-world.ts';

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
  await expect(shop.pay()).rejects.toMatchObject({ code: 'sold-out' });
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
