import { once } from 'node:events';
import { inspect } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { CallError, saveSession, silent } from '../../src/index.ts';
import type { Call, ClientHook } from '../../src/index.ts';
import { testPool } from '../sctp-test-pool.ts';
import { all, failureOf, servedPool } from '../calls-world.ts';

const thrownBy = (call: Promise<unknown>): Promise<CallError> =>
  call.then(
    () => Promise.reject(new Error('the call has succeeded')),
    (thrown: unknown) => thrown as CallError,
  );

class Shelf {
  take(data?: unknown): Promise<void> {
    throw new CallError('sold-out', 'none left', { data });
  }
  async wait(_: undefined, { signal }: Call): Promise<void> {
    await once(signal, 'abort');
    throw new CallError('timeout', 'too late');
  }
  async *list(count: number): AsyncGenerator<number> {
    for (let item = 0; item < count; item++) yield await Promise.resolve(item);
    throw new Error('torn');
  }
}

const awaiting: ClientHook = async (_, next) => await next();

test.each([
  ['without hooks', undefined],
  ['with hooks', [awaiting, awaiting]],
])("a failed call has its caller's stack, its pool and its method, %s", async (_, around) => {
  const pool = (await servedPool(Shelf)).newClient({ around });
  const shelf = pool.session();
  const cases: [code: string, method: string, call: () => Promise<unknown>][] = [
    ['sold-out', 'take', () => shelf.take()],
    ['sold-out', 'take', () => Promise.all([shelf.take()])],
    ['timeout', 'wait', () => shelf.wait(undefined, { timeoutMs: 1 })],
    ['aborted', 'take', () => shelf.take(undefined, { signal: AbortSignal.abort() })],
    ['invalid-argument', 'take', () => shelf.take(Symbol())],
    ['state-refused', 'take', () => pool.session({ from: 'no token' }).take()],
    ['state-refused', 'save', () => saveSession(pool.session({ from: 's1.AAAA' }))],
    ['failed', 'list', () => all(shelf.list(0))],
    ['failed', 'list', () => all(shelf.list(2))],
    ['failed', 'list', async () => all(await Promise.resolve(shelf.list(2)))],
  ];
  for (const [code, method, call] of cases) {
    const placeTheOrder = async (): Promise<void> => {
      await call();
    };
    const error = await thrownBy(placeTheOrder());
    expect([error.code, error.pool, error.method]).toEqual([code, 'Pool', method]);
    expect(inspect(error)).toMatch(new RegExp(`placeTheOrder[^]*method '${method}' of pool 'Pool'`));
    expect(Object.keys(error)).toEqual(['name', 'code', 'data']);
  }
});

test("a client's hook sees pool and method, and its own error stays as it is", async () => {
  const own = new CallError('no-login', 'as told');
  const { stack } = own;
  const seen: unknown[] = [];
  const around: ClientHook = async (_, next) => {
    seen.push((await thrownBy(next())).method);
    throw own;
  };
  expect(await thrownBy((await servedPool(Shelf)).newClient({ around }).session().take())).toBe(own);
  expect([seen, own.stack, own.pool]).toEqual([['take'], stack, undefined]);
});

test('the code of an inner call passes, unless its caller would take it for its own', async () => {
  const bank = await servedPool(
    class {
      refuse(code: string): never {
        throw new CallError(code, 'as told');
      }
    },
  );
  const closed = bank.newClient();
  await closed.close();
  const inner = {
    forged: () => bank.pool.session({ from: 's1.AAAA' }).refuse(''),
    expired: () => bank.pool.session().refuse('token-expired'),
    unknown: () => (bank.pool.session() as unknown as { other(): Promise<void> }).other(),
    closed: () => closed.session().refuse(''),
    shut: () => bank.pool.session().refuse('closed'),
    broke: () => bank.pool.session().refuse('no-money'),
    late: () => bank.pool.session().refuse('timeout'),
    chosen: () => Promise.reject(new CallError('token-expired', 'of the login')),
  };
  class Cart {
    pay(how: keyof typeof inner): Promise<unknown> {
      return inner[how]();
    }
  }
  const log = vi.fn();
  const cart = (await servedPool(Cart, { log })).pool.session();
  const front = (await servedPool(new Cart())).pool;
  const seen: Record<string, unknown> = {};
  for (const how of Object.keys(inner) as (keyof typeof inner)[])
    seen[how] = [...(await failureOf(cart.pay(how))), (await failureOf(front.pay(how)))[0]];
  expect(seen).toEqual({
    forged: ['failed', false, 'state-refused'],
    expired: ['failed', false, 'token-expired'],
    unknown: ['failed', false, 'failed'],
    closed: ['failed', false, 'failed'],
    shut: ['closed', false, 'closed'],
    broke: ['no-money', false, 'no-money'],
    late: ['timeout', false, 'timeout'],
    chosen: ['token-expired', false, 'token-expired'],
  });
  await expect(cart.pay('expired')).rejects.toThrow("a call to pool 'Pool' has failed with 'token-expired'");
  const text: unknown = expect.stringContaining("method 'other' of pool 'Pool'");
  expect(log).toHaveBeenCalledWith('error', 'handler threw', { text, method: 'pay' });
});

test("two copies of the package understand each other's errors", async () => {
  vi.resetModules();
  const { CallError: Other, errorOfCall } = await import('../../src/calls/call-error.ts');
  class SoldOut extends Other {}
  class Broke extends (CallError as typeof Other) {}
  const errors = [new CallError('a', ''), new Other('a', ''), new SoldOut('a', ''), new Broke('a', '')];
  const lookalike = Object.assign(new Error(), { name: 'CallError', code: 'a' });
  const instancesOf = (Class: typeof CallError): number[] =>
    [...errors, lookalike, null].flatMap((error, index) => (error instanceof Class ? [index] : []));
  expect(Other).not.toBe(CallError);
  expect([CallError, Other, SoldOut, Broke].map(instancesOf)).toEqual([[0, 1, 2, 3], [0, 1, 2, 3], [2], [3]]);

  const open = new Other('timeout', '', { done: Promise.resolve(undefined) });
  const thrown = {
    own: new SoldOut('sold-out', 'none left', { data: { left: 0 } }),
    open,
    cause: new Error('wrapped', { cause: open }),
    inner: errorOfCall({ target: { pool: { name: 'bank' } }, method: 'pay' }, new Other('no-state', '')),
  };
  const { pool } = await servedPool({ fail: (how: keyof typeof thrown) => Promise.reject(thrown[how]) });
  await expect(pool.fail('own')).rejects.toMatchObject({ message: 'none left', data: { left: 0 } });
  expect(await failureOf(pool.fail('own'))).toEqual(['sold-out', false]);
  expect(await failureOf(pool.fail('open'))).toEqual(['timeout', undefined]);
  expect(await failureOf(pool.fail('cause'))).toEqual(['failed', undefined]);
  expect(await failureOf(pool.fail('inner'))).toEqual(['failed', false]);
});

test('an AggregateError without a message gives the messages of its errors', async () => {
  const query = () => Promise.reject(new AggregateError([new Error('no IPv6'), new Error('no IPv4')]));
  const pool = await testPool({ query }, { methods: ['query'], log: silent });
  onTestFinished(() => pool.close());
  await expect(pool.query()).rejects.toThrow('no IPv6; no IPv4');
});
