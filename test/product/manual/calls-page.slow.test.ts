// Runs the examples of docs/rpc/calls.md, streams.md, middleware.md and testing.md as they are printed.
import { AsyncLocalStorage } from 'node:async_hooks';
import { transformSync } from 'esbuild';
import type { Call, ConnectOptions } from 'rserpool/rpc';
import { CallError, silent } from 'rserpool/rpc';
import { testPool } from 'rserpool/rpc/testing';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { evaluate, examples } from './page-examples.ts';

const options = { log: silent };

/** Runs statements, with the properties of `scope` in place of their imports. */
function run(source = '', scope: object = {}): Promise<unknown> {
  const body = source.replace(/^import .*$/gm, '');
  const { code } = transformSync(`async function main() { ${body} }`, { target: 'node26' });
  return evaluate(`(() => { ${code}; return main(); })()`, scope) as Promise<unknown>;
}

test('a handler gets its context, and only valid inputs', async () => {
  expect.assertions(2);
  async function serve(
    _: string,
    stock: { count(input: { sku: unknown }): number },
    printed: { methods: ['count'] },
  ) {
    await using pool = await testPool(stock, { log: silent, ...printed });
    expect(await pool.count({ sku: 'tea' })).toBe(3);
    await expect(pool.count({ sku: 7 })).rejects.toMatchObject({ code: 'invalid-input' });
  }
  const db = { countInStock: (sku: string) => sku.length };
  await run(examples('rpc/calls.md', 'Dependencies and input validation')[0], { serve, db, z });
});

test('an application error reaches the caller unchanged', async () => {
  const buy = () => run(examples('rpc/calls.md', 'Errors')[0], { CallError });
  await using pool = await testPool({ buy }, { ...options, methods: ['buy'] });
  await expect(pool.buy()).rejects.toMatchObject({
    code: 'sold-out',
    message: 'No apples are left.',
    data: { sku: 'apple' },
  });
});

test('the reader of a stream gets each item once across a failover', async () => {
  const [handler] = examples('rpc/streams.md', 'Streams, subscriptions and uploads');
  const service = evaluate(`{ ${handler} }`) as { countTo(last: number): AsyncIterable<number> };
  await using counter = await testPool(service, { ...options, methods: ['countTo'] });
  const read: number[] = [];
  for await (const number of counter.countTo(10_000))
    if (read.push(number) === 3) await counter.crashServers();
  expect(read).toEqual(Array.from({ length: 10_000 }, (_, index) => index + 1));
});

const userOf = (token?: string): string | undefined => (token === 'secret' ? 'ada' : undefined);

/** The options that an example of the page on middleware passes to `serve` or `connect`. */
async function optionsShownUnder<Options>(heading: string, scope: object): Promise<Options> {
  let shown: unknown;
  const keep = (...args: unknown[]): void => void (shown = args.at(-1));
  await run(examples('rpc/middleware.md', heading)[0], { serve: keep, connect: keep, Order: {}, ...scope });
  return shown as Options;
}

test("the server's hook admits only calls with the token that the client's hook adds", async () => {
  const service = { add: (_: undefined, call: Call) => String(Reflect.get(call, 'user')) };
  const server = await optionsShownUnder<{ methods: ['add'] }>('Hooks on a server', { userOf, CallError });
  let token = 'secret';
  const client = await optionsShownUnder<Pick<ConnectOptions, 'around'>>('Hooks on a client', {
    accessToken: () => token,
  });
  await using pool = await testPool(service, { ...options, ...server, client });
  expect(await pool.add()).toBe('ada');
  token = 'expired';
  await expect(pool.add()).rejects.toMatchObject({ code: 'signed-out' });
});

test('a handler finds its user in the async context', async () => {
  const login = new AsyncLocalStorage<string>();
  const server = await optionsShownUnder<{ methods: ['add'] }>('Async context (`AsyncLocalStorage`)', {
    userOf,
    AsyncLocalStorage: function () {
      return login;
    },
  });
  await using pool = await testPool({ add: () => login.getStore() }, { ...options, ...server });
  expect(await pool.add(undefined, { meta: { token: 'secret' } })).toBe('ada');
  expect(await pool.add()).toBeUndefined();
});

test('the example of a test passes', async () => {
  expect.assertions(1);
  class Order {
    apples = 0;

    add({ apples }: { apples: number }): number {
      return (this.apples += apples);
    }
  }
  await run(examples('rpc/testing.md', 'Testing a service')[0], { testPool, Order, expect });
});
