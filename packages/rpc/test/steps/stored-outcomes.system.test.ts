// Journals with placeholders and error classes are only read. test/releases/61c7fb14/make-outcome-tokens.mjs says how they were stored.
import { inspect } from 'node:util';
import { describe, expect, test, vi } from 'vitest';
import { errorClasses } from '../../../../test/releases/61c7fb14/error-classes.ts';
import { readFixture } from '../../../../test/releases/project.ts';
import { CallError } from '../../src/index.ts';
import type { Call } from '../../src/index.ts';
import { servedPool } from '../calls-world.ts';
import { errorOf } from '../step-support.ts';

const tokens = readFixture('61c7fb14', 'outcome-tokens.json') as Record<
  'mail' | 'coupon' | keyof Classes,
  string
>;

/** The first part of a handler. It returns the rest, which only the replay reaches. */
type Start = (call: Call) => Promise<(state: { value: unknown }) => unknown>;

/** A session whose call of `run` has stopped between the two parts of its handler. */
async function interrupted(name: keyof typeof tokens, start: Start) {
  class Order {
    value: unknown = 0;
    async run(_: undefined, call: Call): Promise<unknown> {
      const rest = await start(call);
      await call.step('pause', () => undefined, { keyTtlMs: Infinity }); // a recording gets old
      return rest(this);
    }
    view(): unknown {
      return this.value;
    }
  }
  const { pool, logged } = await servedPool(Order);
  return { order: pool.session({ from: tokens[name] }), logged };
}

describe('the placeholder of a result that could not be serialised', () => {
  async function mailed(use: (response: Response, state: { value: unknown }, call: Call) => unknown) {
    const send = vi.fn(() => new Response('sent'));
    const served = await interrupted('mail', async (call) => {
      const response = await call.step('mail', send);
      return (state) => use(response, state, call);
    });
    return { ...served, send };
  }
  const readLater = (response: Response): Promise<boolean> => Promise.resolve().then(() => response.ok);

  test('can be ignored', async () => {
    const { order, send } = await mailed(() => 'done');
    expect([await order.run(), send.mock.calls.length]).toEqual(['done', 0]);
  });

  test.each<[string, Parameters<typeof mailed>[0]]>([
    ['read', (response) => response.ok],
    ['read in a try block', (response) => readLater(response).catch(() => false)],
    [
      'read in a later step',
      (response, _, { step }) => step('check', () => readLater(response).catch(() => false)),
    ],
    // Vitest fails the run at any unhandled rejection that reaches the process.
    [
      'read in a promise that nothing awaits',
      (response, _, { step }) => (void readLater(response), step('ship', () => 1)),
    ],
    ['returned', (response) => response],
    ['returned in an object', (response) => ({ response })],
    ['thrown as data', (data) => Promise.reject(new CallError('declined', '', { data }))],
    // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- some frameworks throw responses
    ['thrown', (response) => Promise.reject(response)],
    ['thrown as a cause', (cause) => Promise.reject(new CallError('declined', '', { cause }))],
    ['thrown in a list', (response) => Promise.reject(new AggregateError([response]))],
    ['stored', (response, state) => void (state.value = response)],
  ])('fails the call when it is %s, and its step does not run again', async (_, use) => {
    const { order, send, logged } = await mailed(use);
    for (let attempt = 0; attempt < 2; attempt++)
      await expect(order.run()).rejects.toThrow("step 'mail': value is an instance of Response");
    expect([await order.view(), send.mock.calls.length]).toEqual([0, 0]);
    expect(logged('step outcome unavailable')[0]).toMatchObject({ level: 'error', step: 'mail' });
  });
});

type Classes = ReturnType<typeof errorClasses>;

describe('an error with a class', () => {
  const plainJson = JSON.stringify(new CallError('declined', 'no'));

  async function replay(
    thrown: keyof Classes,
    read: (error: unknown, classes: Classes, call: Call) => unknown,
  ): Promise<unknown> {
    const { order } = await interrupted(thrown, async (call) => {
      const classes = errorClasses(CallError);
      const error = await errorOf(
        call.step('charge', () => Promise.reject(new classes[thrown]('declined', 'no'))),
      );
      return () => read(error, classes, call);
    });
    return order.run();
  }

  test('matches that class and its bases, and has their methods, getters and static members', async () => {
    const seen = await replay('Captured', (error, { ShopError, Captured, Redacting }) => [
      error instanceof Redacting,
      error instanceof ShopError && error.constructor.name,
      error instanceof Captured && [
        error.needsRefund(),
        error.token,
        (error.constructor as typeof Captured).refundable,
      ],
    ]);
    expect(seen).toEqual([false, 'Captured', [true, 'secret', true]]);
  });

  test('shows its fields to loggers only after a match, and never its getters', async () => {
    const seen = await replay('ShopError', (error, { ShopError }) => [
      JSON.stringify(error),
      error instanceof ShopError && Object.keys(error).filter((name) => ['cents', 'token'].includes(name)),
    ]);
    expect(seen).toEqual([plainJson, ['cents']]);
  });

  test.each([
    ['Redacting', 'Redacting', '{"cents":5,"card":"***"}'],
    ['Redacting', 'ShopError', plainJson],
    ['Private', 'Private', plainJson],
  ] as const)('%s is logged after a check for %s as %s', async (thrown, checked, json) => {
    const seen = await replay(
      thrown,
      (error, classes) => error instanceof classes[checked] && JSON.stringify(error),
    );
    expect(seen).toBe(json);
  });

  test('is not inspected with the fields that its unmatched class would redact', async () => {
    const seen = await replay(
      'Redacting',
      (error, { ShopError }) => error instanceof ShopError && inspect(error),
    );
    expect(seen).toContain("code: 'declined'");
    expect(seen).not.toContain('secret');
  });

  test.each<[string, Parameters<typeof replay>[1]]>([
    ["method 'needsRefund'", (error, { ShopError }) => error instanceof ShopError && error.needsRefund()],
    [
      "static member 'refundable'",
      (error, { ShopError }) =>
        error instanceof ShopError && (error.constructor as typeof ShopError).refundable,
    ],
    [
      'a class or fields from a stored journal',
      (error, _, { step }) => step('rethrow', () => Promise.reject(error as Error)),
    ],
  ])('leaves the call unfinished instead of giving a wrong result: %s', async (text, read) => {
    const { message, unfinished } = await errorOf(replay('Captured', read));
    expect([message, unfinished]).toEqual([expect.stringContaining(text), true]);
  });

  test('stops a replay that would confuse two classes of one name', async () => {
    const { order } = await interrupted('coupon', async ({ step }) => {
      const [coupons, stock] = [errorClasses(CallError), errorClasses(CallError)];
      const error: unknown = await errorOf(
        step('coupon', () => Promise.reject(new coupons.ShopError('no-coupon', ''))),
      );
      const isSoldOut = error instanceof stock.ShopError;
      return () => isSoldOut;
    });
    await expect(order.run()).rejects.toThrow("Two subclasses of CallError are named 'ShopError'");
  });
});
