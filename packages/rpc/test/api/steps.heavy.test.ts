// Steps in `rserpool/rpc`.
import { until } from '@rserpool/testkit/until';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { CallError, silent } from '../../src/index.ts';
import type { Call, StepOptions } from '../../src/index.ts';
import { testPool } from '../sctp-test-pool.ts';
import { all, servedPool } from '../calls-world.ts';
import { errorOf, unavailable } from '../step-support.ts';

/** A class whose method `run` has this body. */
function orderOf(body: (call: Call) => Promise<unknown>) {
  return class {
    run(_: undefined, call: Call): Promise<unknown> {
      return body(call);
    }
  };
}

/** The keys with which a step has run. */
function ledger(): { keys: string[]; charge: (call: Call, options?: StepOptions) => Promise<unknown> } {
  const keys: string[] = [];
  return { keys, charge: (call, options) => call.step('charge', (step) => keys.push(step.key), options) };
}

describe('after a step', () => {
  test.each([
    new SyntaxError('no JSON'),
    new RangeError('no date'),
    new Error('out of stock'),
    'a string',
    undefined,
  ])('%s leaves the call unfinished, and the fixed handler resumes it', async (thrown: unknown) => {
    const { keys, charge } = ledger();
    const { pool, deploy, logged } = await servedPool(
      orderOf(async (call) => {
        await charge(call);
        throw thrown;
      }),
    );
    const order = pool.session();
    expect(await errorOf(order.run())).toMatchObject({ code: 'failed', unfinished: true });
    await until(() => logged('call unfinished').length > 0);
    expect(logged('call unfinished')[0]?.['text']).toContain('throw a CallError');
    await deploy(orderOf(charge));
    expect(await order.run()).toBe(1);
    expect(keys).toHaveLength(1);
  });

  test('a CallError finishes the call, so the next one has new keys', async () => {
    const { keys, charge } = ledger();
    const body = (call: Call) =>
      charge(call).then(() => Promise.reject(new CallError('declined', 'Declined.')));
    const order = (await servedPool(orderOf(body))).pool.session();
    expect((await errorOf(order.run())).unfinished).toBeUndefined();
    await errorOf(order.run());
    expect(new Set(keys).size).toBe(2);
  });
});

test('a discarded run releases what it holds', async () => {
  let releases = 0;
  const { pool } = await servedPool(
    orderOf((call) => call.step('ship', unavailable).finally(() => releases++)),
  );
  expect((await errorOf(pool.session().run())).code).toBe('unfinished');
  expect(releases).toBe(1);
});

test('a step whose result was rejected runs again with its key', async () => {
  const keys: string[] = [];
  const version = (result: unknown) =>
    orderOf((call) => call.step('ship', (step) => (keys.push(step.key), result)));
  const { pool, deploy } = await servedPool(version(new Response('down', { status: 500 })));
  const order = pool.session();
  expect((await errorOf(order.run())).message).toContain("use 'await response.json()'");
  await deploy(version('shipped'));
  expect(await order.run()).toBe('shipped');
  expect(keys).toEqual([keys[0], keys[0]]);
});

class Declined extends (CallError as unknown as new (code: string, message: string) => Error) {}
const declined = (): CallError => new CallError('declined', 'Declined.');

test.each<[string, () => Error, string]>([
  ['a subclass', () => new Declined('declined', 'Declined.'), 'Declined is a subclass'],
  ['a field', () => Object.assign(declined(), { status: 402 }), "property 'status'"],
  ['a symbol', () => Object.assign(declined(), { [Symbol('tag')]: 1 }), "property 'Symbol(tag)'"],
  ['a name', () => Object.assign(declined(), { name: 'Declined' }), "property 'name'"],
  ['a numeric code', () => Object.assign(declined(), { code: 402 }), 'its code is no string'],
])("a step's CallError with %s is not recorded, and starts no compensation", async (_, make, reason) => {
  let refunds = 0;
  const body = (call: Call) =>
    call.step('ship', () => Promise.reject(make())).catch(() => call.step('refund', () => refunds++));
  const error = await errorOf((await servedPool(orderOf(body))).pool.session().run());
  expect([error.code, refunds]).toEqual(['unfinished', 0]);
  expect(error.message).toContain(reason);
});

test("a plain CallError is terminal, also another pool's and one that a step rethrows", async () => {
  const { pool: bank } = await servedPool({ charge: () => Promise.reject(declined()) });
  const body = (call: Call) =>
    call
      .step('charge', (step) => bank.charge(undefined, { parent: step }))
      .catch((first: unknown) => call.step('again', () => Promise.reject(first as Error)))
      .catch((second: unknown) => (second as CallError).code);
  expect(await (await servedPool(orderOf(body))).pool.session().run()).toBe('declined');
});

describe('a stateless call with steps', () => {
  test('starts none without a key, and runs with a key or a parent', async () => {
    const { keys, charge } = ledger();
    const { pool: bank } = await servedPool({ pay: (_: undefined, call: Call) => charge(call) });
    const error = await errorOf(bank.pay());
    expect([error.code, await error.done, keys]).toEqual(['failed', false, []]);
    expect(error.message).toContain('the same key in each retry');
    expect(await bank.pay(undefined, { key: 'order-7' })).toBe(1);
    const { pool } = await servedPool(
      orderOf((call) => call.step('pay', (step) => bank.pay(undefined, { parent: step }))),
    );
    expect(await pool.session().run()).toBe(2);
  });

  test('that lacks its parent leaves the outer call unfinished', async () => {
    const { pool: bank } = await servedPool({
      pay: (_: undefined, call: Call) => call.step('charge', () => 1),
    });
    const { pool } = await servedPool(orderOf((call) => call.step('pay', () => bank.pay())));
    expect((await errorOf(pool.session().run())).code).toBe('unfinished');
  });

  test('fails before its first step if the server has no state key', async () => {
    const { keys, charge } = ledger();
    const { pool } = await servedPool(
      { pay: (_: undefined, call: Call) => charge(call) },
      { key: undefined },
    );
    expect((await errorOf(pool.pay(undefined, { key: 'order-7' }))).message).toContain('RSERPOOL_KEY');
    expect(keys).toEqual([]);
  });
});

test.each([
  ['a step', (call: Call, inner: () => unknown) => call.step('outer', () => call.step('inner', inner))],
  [
    'a step after an await',
    (call: Call, inner: () => unknown) =>
      call.step('outer', () => Promise.resolve().then(() => call.step('inner', inner))),
  ],
  [
    'a source',
    (call: Call, inner: () => unknown) =>
      call.step('outer', () => all(call.stream('inner', () => [inner()]))),
  ],
  [
    'a step in a source',
    (call: Call, inner: () => unknown) =>
      all(call.stream('outer', async () => [await call.step('inner', inner)])),
  ],
])('nesting %s fails before the inner function runs', async (_, body) => {
  const inner = vi.fn();
  const { pool } = await servedPool(orderOf((call) => body(call, inner)));
  expect((await errorOf(pool.session().run())).message).toContain(
    "step 'inner' starts inside the function of step 'outer'",
  );
  expect(inner).not.toHaveBeenCalled();
});

test('parallel steps, and steps in the loop over a source, are not nested', async () => {
  const body = async (call: Call): Promise<number[]> => {
    const results = await Promise.all(
      [1, 2].map((n) => call.step(`a${n}`, () => n).then(() => call.step(`b${n}`, () => n))),
    );
    for await (const n of call.stream('source', () => [3, 4]))
      results.push(await call.step(`c${n}`, () => n));
    return results;
  };
  await using pool = await testPool(orderOf(body), { methods: ['run'], log: silent });
  expect(await pool.session().run()).toEqual([1, 2, 3, 4]);
});

test.each([
  [23, undefined, 'unfinished'],
  [25, undefined, 'reconciliation-required'],
  [25, { keyTtlMs: undefined }, 'reconciliation-required'],
  [25, { keyTtlMs: Infinity }, 'unfinished'],
])('a step that is resumed after %i hours with %o fails with %s', async (hours, options, code) => {
  const order = (
    await servedPool(orderOf((call) => call.step('charge', unavailable, options)))
  ).pool.session();
  await errorOf(order.run());
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + hours * 3_600_000);
  onTestFinished(() => now.mockRestore());
  expect((await errorOf(order.run())).code).toBe(code);
});

test.each([[{ attempts: 3 }], [3], [new Map()]])(
  'a step with the options %o does not start',
  async (options) => {
    const { keys, charge } = ledger();
    const { pool } = await servedPool(orderOf((call) => charge(call, options as StepOptions)));
    expect((await errorOf(pool.session().run())).message).toContain("step 'charge'");
    expect(keys).toEqual([]);
  },
);

test('a Call is no parent', async () => {
  const charge = vi.fn();
  const { pool: bank } = await servedPool({ charge: () => void charge() });
  const { pool } = await servedPool({
    pay: (_: undefined, call: Call) => bank.charge(undefined, { parent: call as never }),
  });
  expect((await errorOf(pool.pay())).message).toContain('expected a step, got a Call');
  expect(charge).not.toHaveBeenCalled();
});
