// Journals with placeholders and error classes are only read. The root export of 0.8.0 writes them here, and this tree replays them.
import { inspect } from 'node:util';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { releasedLibrary, type RpcLibrary } from '../../../../test/releases/libraries.ts';
import { CallError, silent } from '../../src/index.ts';
import type { Call } from '../../src/index.ts';
import { key, servedPool } from '../calls-world.ts';
import { errorOf, unavailable } from '../step-support.ts';

const writer = (await releasedLibrary('61c7fb14')).pools as unknown as RpcLibrary;

type ErrorBase = new (code: string, message: string) => CallError;
/** The first part of a handler. It returns the rest, which only the replay reaches. */
type Start = (call: Call, Base: ErrorBase) => Promise<(state: { value: unknown }) => unknown>;

/** A session whose call of `run` has stopped between the two parts of its handler, and whose server is now one of this tree. */
async function interrupted(start: Start) {
  const orderOf = (Base: ErrorBase, pause: () => unknown) =>
    class Order {
      value: unknown = 0;
      async run(_: undefined, call: Call): Promise<unknown> {
        const rest = await start(call, Base);
        await call.step('pause', pause);
        return rest(this);
      }
      view(): unknown {
        return this.value;
      }
    };
  const { pool, registrars, addServer, removeOldest, logged } = await servedPool(
    orderOf(CallError, () => undefined),
  );
  await removeOldest();
  const options = { methods: ['run'], key, registrars, log: silent };
  const first = await writer.serve<object>('Pool', orderOf(writer.CallError, unavailable), options);
  onTestFinished(() => first.abort());
  const order = pool.session();
  await expect(order.run()).rejects.toThrow("step 'pause'");
  await addServer();
  await first.abort();
  return { order, logged };
}

describe('the placeholder of a result that could not be serialised', () => {
  async function mailed(use: (response: Response, state: { value: unknown }, call: Call) => unknown) {
    const send = vi.fn(() => new Response('sent'));
    const served = await interrupted(async (call) => {
      const response = await call.step('mail', send);
      return (state) => use(response, state, call);
    });
    return { ...served, send };
  }
  const readLater = (response: Response): Promise<boolean> => Promise.resolve().then(() => response.ok);

  test('can be ignored', async () => {
    const { order, send } = await mailed(() => 'done');
    expect([await order.run(), send.mock.calls.length]).toEqual(['done', 1]);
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
    expect([await order.view(), send.mock.calls.length]).toEqual([0, 1]);
    expect(logged('step outcome unavailable')[0]).toMatchObject({ level: 'error', step: 'mail' });
  });
});

/** Each call gives new classes, as another process has them. */
function errorClasses(Base: ErrorBase) {
  class ShopError extends Base {
    static refundable = false;
    readonly cents = 5;
    readonly #token = 'secret';
    get token(): string {
      return this.#token;
    }
    needsRefund(): boolean {
      return false;
    }
  }
  class Captured extends ShopError {
    static override refundable = true;
    override needsRefund(): boolean {
      return true;
    }
  }
  class Redacting extends ShopError {
    readonly card = 'secret';
    toJSON(): object {
      return { cents: this.cents, card: '***' };
    }
    [inspect.custom](): string {
      return 'redacted';
    }
  }
  class Private extends ShopError {
    readonly card = 'secret';
    readonly #last = 42;
    toJSON(): object {
      return { last: this.#last };
    }
  }
  return { ShopError, Captured, Redacting, Private };
}
type Classes = ReturnType<typeof errorClasses>;

describe('an error with a class', () => {
  const plainJson = JSON.stringify(new CallError('declined', 'no'));

  async function replay(
    thrown: keyof Classes,
    read: (error: unknown, classes: Classes, call: Call) => unknown,
  ): Promise<unknown> {
    const { order } = await interrupted(async (call, Base) => {
      const classes = errorClasses(Base);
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
    const { order } = await interrupted(async ({ step }, Base) => {
      const [coupons, stock] = [errorClasses(Base), errorClasses(Base)];
      const error: unknown = await errorOf(
        step('coupon', () => Promise.reject(new coupons.ShopError('no-coupon', ''))),
      );
      const isSoldOut = error instanceof stock.ShopError;
      return () => isSoldOut;
    });
    await expect(order.run()).rejects.toThrow("Two subclasses of CallError are named 'ShopError'");
  });
});
