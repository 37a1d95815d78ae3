// What a handler gets from its steps, and which of its own exceptions finish the call.
import { ChildProcess } from 'node:child_process';
import { get } from 'node:http';
import { PassThrough, Readable, Writable } from 'node:stream';
import { inspect } from 'node:util';
import { describe, expect, test, vi } from 'vitest';
import { CallError } from '../../src/index.ts';
import type { Call } from '../../src/index.ts';
import { errorOf, unavailable } from '../step-support.ts';
import type { OrderState } from '../step-support.ts';
import { servedOrder } from './deprecated-world.ts';

describe('a result that cannot be serialised', () => {
  test.each([
    ['a Response', () => new Response('sent')],
    ['with a stream that has ended', () => ({ request: new Writable().end() })],
  ])('can be ignored, also in a replay: %s', async (_, result) => {
    const send = vi.fn<() => unknown>(result);
    const ship = vi.fn(() => Promise.resolve('shipped')).mockImplementationOnce(unavailable);
    const { order } = await servedOrder(async (call) => {
      await call.step('mail', send);
      return call.step('ship', ship);
    });
    await errorOf(order.run());
    expect([await order.run(), send.mock.calls.length]).toEqual(['shipped', 1]);
  });

  test.each<[string, (response: Response, state: OrderState) => unknown]>([
    ['read', (response) => response.ok],
    [
      'read in a try block',
      (response) =>
        Promise.resolve()
          .then(() => response.ok)
          .catch(() => false),
    ],
    ['returned', (response) => response],
    ['returned in an object', (response) => ({ response })],
    ['thrown as data', (data) => Promise.reject(new CallError('declined', '', { data }))],
    // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- some frameworks throw responses
    ['thrown', (response) => Promise.reject(response)],
    ['thrown as a cause', (cause) => Promise.reject(new CallError('declined', '', { cause }))],
    ['thrown in a list', (response) => Promise.reject(new AggregateError([response]))],
    ['stored', (response, state) => void (state.value = response)],
  ])('fails the call when it is %s, and its step still runs once', async (_, use) => {
    const send = vi.fn(() => new Response('sent'));
    const { order } = await servedOrder(async (call, state) => use(await call.step('mail', send), state));
    for (let attempt = 0; attempt < 2; attempt++)
      await expect(order.run()).rejects.toThrow("step 'mail': value is an instance of Response");
    expect([await order.view(), send.mock.calls.length]).toEqual([0, 1]);
  });

  // Vitest fails the run at any unhandled rejection that reaches the process.
  describe('does not end the process when it is read in a promise that nothing awaits', () => {
    const audit = (response: Response): void => void Promise.resolve().then(() => response.ok);

    test.each([false, true])('during the call, with unwind: %s', async (unwind) => {
      const ship = vi.fn();
      const { order } = await servedOrder(
        async (call) => {
          audit(await call.step('mail', () => new Response()));
          await call.step('ship', ship);
        },
        { unwind },
      );
      expect([(await errorOf(order.run())).code, ship.mock.calls.length]).toEqual(['unfinished', 0]);
    });

    test('after the call', async () => {
      const responses: Response[] = [];
      const { order, logged } = await servedOrder(async (call) => {
        responses.push(await call.step('mail', () => new Response()));
        return 'sent';
      });
      expect(await order.run()).toBe('sent');
      responses.forEach(audit);
      expect(await order.view()).toBe(0);
      expect(logged('step outcome unavailable')).toMatchObject([{ level: 'error', step: 'mail' }]);
    });
  });
});

test.each([
  ['an oversized string', 'x'.repeat(1_100_000)],
  ['an oversized Buffer', Buffer.alloc(800_000)],
  ['an oversized object', { body: 'x'.repeat(1_100_000) }],
  ['an array with too many holes', Array(100_001)],
  ['a deeply nested array', JSON.parse('['.repeat(1_001) + ']'.repeat(1_001)) as unknown],
  ['a function', () => 1],
  ['a child process', new ChildProcess()],
  ['an HTTP request', get({ createConnection: () => undefined })],
  ['a nested promise', { response: new Response(), sent: [Promise.resolve()] }],
  ['a Map of promises', new Map([[1, Promise.resolve()]])],
  ['an open pipe', new PassThrough().pipe(new Writable())],
  ['an unread stream', Readable.from([1])],
  ['a web stream', new ReadableStream()],
  ['a rejection in allSettled', [{ status: 'rejected', reason: new Error('503') }]],
])('%s fails its step, which runs again with the same key', async (_, result) => {
  const load = vi.fn<(key: string) => unknown>(() => 'short').mockReturnValueOnce(result);
  const { order } = await servedOrder(
    async (call) => typeof (await call.step('load', ({ key }) => load(key))),
  );
  await expect(order.run()).rejects.toMatchObject({ code: 'unfinished' });
  expect(await order.run()).toBe('string');
  expect(load.mock.calls[1]).toEqual(load.mock.calls[0]);
});

test.each([
  ['result', () => false],
  ['CallError', () => Promise.reject(new CallError('bad-response', ''))],
])("the %s of a step that has caught a placeholder's error is not recorded", async (_, fallback) => {
  const charge = vi.fn(() => new Response('paid'));
  const { order } = await servedOrder(async (call) => {
    const response = await call.step('charge', charge);
    return call.step('check', () =>
      Promise.resolve()
        .then(() => response.ok)
        .catch(fallback),
    );
  });
  for (let attempt = 0; attempt < 2; attempt++)
    await expect(order.run()).rejects.toMatchObject({ code: 'unfinished' });
  expect(charge).toHaveBeenCalledOnce();
});

test('an exception that cannot be read fails only its call', async () => {
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  const { order } = await servedOrder(() => Promise.reject(new Error('declined', { cause: proxy })));
  await expect(order.run()).rejects.toMatchObject({ code: 'failed' });
  expect(await order.view()).toBe(0);
});

describe.each(['cause', 'message', 'name', 'constructor'])('an exception whose %s getter throws', (name) => {
  const fail = (): never => {
    throw Object.defineProperty(new Error('declined'), name, {
      get() {
        throw new Error('unreadable');
      },
    });
  };

  test('fails only its call after a step', async () => {
    const { order } = await servedOrder((call) => call.step('charge', () => 1).then(fail));
    expect([(await errorOf(order.run())).code, await order.view()]).toEqual(['failed', 0]);
  });

  test('leaves its call unfinished inside a step', async () => {
    const { order } = await servedOrder((call) => call.step('charge', fail));
    expect([(await errorOf(order.run())).unfinished, await order.view()]).toEqual([true, 0]);
  });
});

test('a subclass of Array causes a warning, since it loses its properties', async () => {
  class Rows extends Array {
    count = 0;
  }
  const { order, logged } = await servedOrder((call) => call.step('update', () => new Rows()));
  expect(await order.run()).toEqual([]);
  expect(logged('step outcome changed')[0]?.['text']).toContain('An instance of Rows');
});

test('a result that loses its class causes one warning', async () => {
  const { order, logged } = await servedOrder(async (call) => {
    await call.step('plain', () => [new Date(), new Map(), Buffer.of(1)]);
    await call.step('first', () => ({ link: new URL('http://a/') }));
    return call.step('second', () => new URL('http://b/'));
  });
  expect(await order.run()).toBe('http://b/');
  expect(logged('step outcome changed').map(({ step }) => step)).toEqual(['first']);
});

/** Each call gives new classes, as another process has them. */
function errorClasses() {
  class ShopError extends CallError {}
  class Declined extends ShopError {}
  class SoldOut extends ShopError {
    readonly sku = 'tea';
    readonly response = new Response();
    readonly #left = 2;
    get left(): number {
      return this.#left;
    }
    describe(): string {
      return `${this.left} ${this.sku}`;
    }
  }
  return { ShopError, Declined, SoldOut };
}

test('a subclass of CallError is the same in the first run and in a replay', async () => {
  const seen: unknown[] = [];
  const { order, logged } = await servedOrder(async (call) => {
    const { ShopError, Declined, SoldOut } = errorClasses();
    const error: unknown = await errorOf(
      call.step('ship', () => Promise.reject(new SoldOut('sold-out', ''))),
    );
    seen.push([
      error instanceof ShopError,
      error instanceof Declined,
      error instanceof SoldOut && error.describe(),
    ]);
    await call.step('refund', () => seen.length === 1 && unavailable());
  });
  await errorOf(order.run());
  await order.run();
  expect(seen).toEqual(Array(2).fill([true, false, '2 tea']));
  expect(logged('step outcome changed')[0]?.['text']).toContain("SoldOut without its property 'response'");
});

test('the fields of an error stay out of logs, and survive a rethrow in another step', async () => {
  class Declined extends CallError {
    readonly cents = 5n;
    readonly #token = 'secret';
    get token(): string {
      return this.#token;
    }
  }
  const { order, logged } = await servedOrder(async ({ step }) => {
    const first = await errorOf(step('charge', () => Promise.reject(new Declined('declined', ''))));
    const second = await errorOf(step('rethrow', () => Promise.reject(first)));
    return [first, second].map((error: CallError & { cents?: bigint; token?: string }) => [
      JSON.stringify(error),
      error.cents,
      error.token,
    ]);
  });
  const plainJson = JSON.stringify(new CallError('declined', ''));
  expect(await order.run()).toEqual(Array(2).fill([plainJson, 5n, 'secret']));
  expect(logged('step outcome changed')).toEqual([]);
});

test.each([
  ['private', JSON.stringify(new CallError('declined', 'no')), 'CallError: no'],
  ['public', '"card 42"', 'card 42'],
])(
  "an error whose formatters read a %s field can be logged after 'instanceof'",
  async (field, json, text) => {
    class Declined extends CallError {
      readonly card = 42;
      readonly #card = 42;
      toJSON(): string {
        return `card ${field === 'private' ? this.#card : this.card}`;
      }
      override toString(): string {
        return Declined.prototype.toJSON.call(this);
      }
      [inspect.custom](): string {
        return Declined.prototype.toJSON.call(this);
      }
    }
    const { order } = await servedOrder(async ({ step }) => {
      const error = await errorOf(step('charge', () => Promise.reject(new Declined('declined', 'no'))));
      return error instanceof Declined && [JSON.stringify(error), String(error), inspect(error)];
    });
    expect(await order.run()).toEqual([
      json,
      text,
      expect.stringContaining(field === 'private' ? "code: 'declined'" : text),
    ]);
  },
);

describe('an exception between steps', () => {
  /** Runs a checkout once for each function, which stands between the charge and the shipment. */
  async function checkOut(versions: readonly (() => void)[], refunds = false) {
    const effects = new Map<string, string>();
    const outcomes: unknown[] = [];
    const { order } = await servedOrder(async (call) => {
      const step = (name: string) => call.step(name, ({ key }) => void effects.set(key, name));
      await step('charge');
      try {
        versions[outcomes.length]?.();
        await step('ship');
      } catch (error) {
        if (refunds) await step('refund');
        throw error;
      }
      return 'done';
    });
    while (outcomes.length < versions.length)
      outcomes.push(
        await order
          .run()
          .catch((error: unknown) => [(error as CallError).code, (error as CallError).unfinished]),
      );
    return { outcomes, effects: [...effects.values()] };
  }
  const throwing = (Class: new () => Error) => () => {
    throw new Class();
  };
  const fixed = (): void => undefined;

  test.each([TypeError, ReferenceError])('keeps the keys if it is a %o', async (Class) => {
    expect(await checkOut([throwing(Class), fixed])).toEqual({
      outcomes: [['failed', true], 'done'],
      effects: ['charge', 'ship'],
    });
  });

  test.each([Error, class InvalidAddress extends TypeError {}])(
    'finishes the call if it is %o',
    async (Class) => {
      expect(await checkOut([throwing(Class), fixed])).toEqual({
        outcomes: [['failed', undefined], 'done'],
        effects: ['charge', 'charge', 'ship'],
      });
    },
  );

  test('never ships an order that was refunded because of a bug', async () => {
    expect(await checkOut([throwing(TypeError), fixed], true)).toEqual({
      outcomes: [
        ['failed', true],
        ['reconciliation-required', true],
      ],
      effects: ['charge', 'refund'],
    });
  });

  test('keeps the keys if it comes before a started step, and is not final for an outer step', async () => {
    let hasFraudCheck = false;
    const keys: string[] = [];
    const { order } = await servedOrder(async (call: Call) => {
      if (hasFraudCheck) await call.step('fraud', () => Promise.reject(new CallError('declined', '')));
      return call.step('charge', ({ key }) => (keys.push(key) === 1 ? unavailable() : 'paid'));
    });
    const { order: outer } = await servedOrder((call) =>
      call.step('pay', (parent) => order.run(1, { parent })).catch(() => 'cancelled'),
    );
    await errorOf(outer.run());
    hasFraudCheck = true;
    expect(await errorOf(outer.run())).toMatchObject({ code: 'unfinished', data: { cause: 'declined' } });
    hasFraudCheck = false;
    expect([await outer.run(), new Set(keys).size]).toEqual(['paid', 1]);
  });
});

test.each([
  ['refunds', 'reconciliation-required', 1],
  ['only checks', 'shipped', 2],
])('after a deploy that %s and throws, a rollback ends as %s', async (deploy, outcome, shipments) => {
  let version = '';
  const ship = vi.fn(() => Promise.resolve('shipped')).mockImplementationOnce(unavailable);
  const { order } = await servedOrder(async (call) => {
    if (version !== '') await call.step('fraud score', () => 9);
    await call.step('charge', () => 1);
    if (version === 'refunds') await call.step('refund', () => 1);
    if (version !== '') throw new CallError('fraud', '');
    return call.step('ship', ship);
  });
  for (version of ['', deploy, deploy]) await errorOf(order.run());
  version = '';
  const result = await order.run().catch((error: unknown) => (error as CallError).code);
  expect([result, ship.mock.calls.length]).toEqual([outcome, shipments]);
});

class PaymentError extends CallError {
  needsRefund(): boolean {
    return false;
  }
}
class CapturedError extends PaymentError {
  override needsRefund(): boolean {
    return true;
  }
}

test.each<[string, (call: Call) => Promise<unknown>]>([
  ["is an 'await' missing?", ({ step }) => step('mail', () => [Promise.resolve()]).then(() => 'sent')],
  [
    'Generator',
    ({ step }) =>
      step('mail', function* () {
        yield 1;
      }).then(() => 'sent'),
  ],
  [
    'value[0] is an instance of Response',
    ({ step }) => step('rows', () => [new Response()]).then((rows) => Array.isArray(rows) && rows.length),
  ],
  [
    'could not be cloned',
    ({ step }) => step('mail', () => new Response()).then((response) => structuredClone(response)),
  ],
  [
    "only available after 'error instanceof CapturedError'",
    ({ step }) =>
      step('charge', () => Promise.reject(new CapturedError('captured', ''))).catch(
        (error: unknown) => error instanceof PaymentError && error.needsRefund(),
      ),
  ],
])('a mistake leaves the call unfinished instead of giving a wrong result: %s', async (text, body) => {
  const { message, unfinished } = await errorOf((await servedOrder(body)).order.run());
  expect([message, unfinished]).toEqual([expect.stringContaining(text), true]);
});

test("as in 0.4.0, an error has no methods of its subclass without 'instanceof'", async () => {
  const { order, logged } = await servedOrder(({ step }) =>
    step('charge', () => Promise.reject(new CapturedError('captured', ''))).catch((error: unknown) => [
      (error as Partial<CapturedError>).needsRefund?.() ?? 'unknown',
      'needsRefund' in (error as object),
      error instanceof CallError,
    ]),
  );
  expect(await order.run()).toEqual(['unknown', false, true]);
  expect(logged('step outcome changed')[0]?.['text']).toContain("after 'error instanceof CapturedError'");
});

test('as in 0.4.0, a stray third argument is ignored, a name stays CallError, and a DataCloneError ends the call', async () => {
  const seen: unknown[] = [];
  const named = Object.assign(new CallError('sold-out', ''), { name: 'SoldOut' }) as Error;
  const { order } = await servedOrder(async ({ step }) => {
    for (const stray of [null, 0]) seen.push(await step(String(stray), () => 1, stray as never));
    seen.push((await errorOf(step('ship', () => Promise.reject(named)))).name);
    structuredClone(() => 1);
  });
  const { code, unfinished } = await errorOf(order.run());
  expect([seen, code, unfinished]).toEqual([[1, 1, 'CallError'], 'failed', undefined]);
});
