// What a caller may read of an exception on the server.
import { inspect } from 'node:util';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { CallError, silent } from '../../src/index.ts';
import type { Call, Pool } from '../../src/index.ts';
import { testPool } from '../../src/testing.ts';
import { all, servedPool } from '../calls-world.ts';
import { errorOf } from '../step-support.ts';

const secret = 'iban XX00 1234';

function fail(): never {
  throw new Error(secret);
}

const withGetter = (): object => Object.defineProperty({}, 'row', { get: fail, enumerable: true });

async function* failingStream(): AsyncGenerator<string> {
  yield await Promise.resolve('first');
  fail();
}

const leaky = {
  handler: fail,
  // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- programs do throw strings
  text: () => Promise.reject(secret),
  stream: failingStream,
  step: (_: undefined, call: Call) => call.step('insert', fail),
  source: (_: undefined, call: Call) => all(call.stream('rows', failingStream)),
  afterStep: (_: undefined, call: Call) => call.step('insert', () => 1).then(fail),
  getterInResult: withGetter,
  getterInStep: (_: undefined, call: Call) => call.step('insert', withGetter),
  async *getterInItem(): AsyncGenerator<object> {
    yield await Promise.resolve(withGetter());
  },
};

const methods = Object.keys(leaky) as (keyof typeof leaky)[];

function outcomeOf(pool: Pool<typeof leaky>, method: keyof typeof leaky): Promise<CallError> {
  if (method === 'stream' || method === 'getterInItem') return errorOf(all<unknown>(pool[method]()));
  return errorOf(pool[method](undefined, { key: method }));
}

function expectHidden(error: CallError, log: ReturnType<typeof vi.fn>): void {
  expect(inspect(error)).not.toContain(secret);
  expect(error.message).toContain("the server's log has the exception");
  expect(inspect(log.mock.calls, { depth: 5 })).toContain(secret);
}

describe.each(methods)('an exception in %s', (method) => {
  test('stays in the log of the server', async () => {
    const log = vi.fn();
    const { pool } = await servedPool(leaky, { log });
    expectHidden(await outcomeOf(pool, method), log);
  });

  test('reaches the caller of a testPool', async () => {
    const pool = await testPool(leaky, { methods, log: silent });
    onTestFinished(() => pool.close());
    expect((await outcomeOf(pool, method)).message).toContain(secret);
  });
});

test.each(['around', 'owner'])("an exception in '%s' stays in the log", async (option) => {
  const log = vi.fn();
  const { pool } = await servedPool({ ping: () => 'pong' }, { log, [option]: fail });
  expectHidden(await errorOf(pool.ping()), log);
});

test('an exception in a constructor stays in the log', async () => {
  const log = vi.fn();
  let isBroken = false;
  class Account {
    cents = isBroken ? fail() : 0;
    view(): number {
      return this.cents;
    }
  }
  const { pool } = await servedPool(Account, { log });
  isBroken = true;
  expectHidden(await errorOf(pool.session().view()), log);
});

test("an exception in 'migrate' stays in the log", async () => {
  const log = vi.fn();
  class Account {
    cents = 0;
    add(): number {
      return ++this.cents;
    }
  }
  const { pool } = await servedPool(Account, { log, migrate: fail });
  const first = pool.session();
  await first.add();
  expectHidden(await errorOf(pool.session({ from: await first.save() }).add()), log);
});

test("an exception in the source of an inner call's upload stays in the log", async () => {
  const log = vi.fn();
  const inner = await servedPool({ store: (parts: AsyncIterable<string>) => all(parts) });
  const { pool } = await servedPool({ export: () => inner.pool.store(failingStream()) }, { log });
  expectHidden(await errorOf(pool.export()), log);
});

test("the message of a CallError and the library's diagnoses reach the caller", async () => {
  const { pool } = await servedPool({
    own: () => Promise.reject(new CallError('taken', secret)),
    slow: (_: undefined, call: Call) =>
      call.step('wait', () => new Promise(() => undefined), { timeoutMs: 1 }),
    instance: (_: undefined, call: Call) => call.step('fetch', () => new Response()),
  });
  await expect(pool.own()).rejects.toMatchObject({ code: 'taken', message: secret });
  await expect(pool.slow(undefined, { key: 'a' })).rejects.toThrow("step 'wait': timed out after 1 ms");
  await expect(pool.instance(undefined, { key: 'b' })).rejects.toThrow('Response');
});
