// `rserpool/rpc` ignores no argument.
import { describe, expect, test, vi } from 'vitest';
import * as root from '@rserpool/pool';
import { handler } from '../../src/handler.ts';
import * as rpc from '../../src/index.ts';
import { testPool } from '../sctp-test-pool.ts';
import { failureOf, key, servedPool } from '../calls-world.ts';

class Cart {
  items: string[] = [];
  add(item: string): string[] {
    this.items.push(item);
    return this.items;
  }
}

const entries = {
  serve: (options: object) => rpc.serve('Pool', Cart, { methods: ['add'], key, ...options }),
  testPool: (options: object) => testPool(Cart, { methods: ['add'], ...options }),
  handler: (options: object) => handler(Cart, { pool: 'Pool', methods: ['add'], key, ...options }),
  connect: (options: object) => rpc.connect('Pool', options),
};

async function messageOf(work: () => unknown): Promise<string> {
  const error = await Promise.resolve()
    .then(work)
    .catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(root.RSerPoolError);
  expect(error).toMatchObject({ code: 'invalid-argument' });
  return (error as Error).message;
}

test('the entry point has only its documented values, and shares the Registrar of the root', () => {
  expect(Object.keys(rpc).sort()).toEqual([
    'CallError',
    'Registrar',
    'abandon',
    'connect',
    'deleteSession',
    'liveStream',
    'removedStep',
    'resealSession',
    'saveSession',
    'serve',
    'silent',
    'sweep',
    'unfinished',
    'uninterrupted',
  ]);
  expect(rpc.Registrar).toBe(root.Registrar);
});

describe.each(Object.entries(entries))('%s', (name, start) => {
  test.each([
    [{ middleware: vi.fn() }, "there is no option 'middleware'"],
    [{ aruond: vi.fn() }, "did you mean 'around'?"],
    [{ cookies: 'plain' }, "there is no option 'cookies'"],
  ])('rejects %o', async (options, text) => {
    expect(await messageOf(() => start(options))).toContain(text);
  });

  if (name !== 'connect')
    test.each([
      [{ methods: undefined }, "the option 'methods' is required"],
      [{ inputs: new Map() }, 'inputs: expected a plain object'],
      [{ inputs: { add: undefined } }, 'inputs.add: expected a schema'],
    ])('rejects %o', async (options, text) => {
      expect(await messageOf(() => start(options))).toContain(text);
    });

  if (name !== 'handler')
    test.each([{ timing: { spare: 1 } }, { tlsFiles: { spare: 'a' } }, { announce: { spare: 1 } }])(
      'rejects the nested name in %o',
      async (options) => {
        expect(await messageOf(() => start(options))).toContain("there is no option 'spare'");
      },
    );
});

test('options that are inherited, or are no object of options, are rejected', async () => {
  const inherited = Object.create({ around: vi.fn() }) as object;
  expect(await messageOf(() => entries.connect(inherited))).toContain('expected a plain object');
  expect(await messageOf(() => entries.serve({ policy: { name: 'random', spare: 1 } }))).toContain("'spare'");
});

test('a call, a session and saveSession reject what they would ignore', async () => {
  const { pool } = await servedPool(Cart);
  const cart = pool.session();
  const signal = AbortSignal.abort();
  const mistakes: [() => unknown, string][] = [
    [() => cart.add('tea', signal as never), "pass the AbortSignal as '{ signal }'"],
    [() => cart.add('tea', new AbortController()), 'expected a plain object'],
    [() => cart.add('tea', { count: 2 } as never), "there is no option 'count'"],
    [() => cart.add('tea', 2 as never), 'put all inputs into one object'],
    [() => cart.add('tea', { meta: new Headers({ a: 'b' }) as never }), 'meta: expected a plain object'],
    [() => cart.add('tea', { meta: new Map() as never }), 'meta: expected a plain object'],
    [() => cart.add('tea', { parent: {} as never }), "expected the argument of a step's function"],
    [() => pool.session({ token: 'a' } as never), "there is no option 'token'"],
    [() => pool.session(Promise.resolve('a') as never), 'expected a plain object'],
    [() => pool.session('a' as never), '{ from: token }'],
    [() => rpc.saveSession(cart, signal as never), 'expected a plain object'],
    [() => rpc.saveSession(cart, { renew: true } as never), "there is no option 'renew'"],
  ];
  for (const [mistake, text] of mistakes) expect(await messageOf(mistake)).toContain(text);
  expect(await pool.session({ from: await rpc.saveSession(cart) }).add('cup', { meta: { a: 'b' } })).toEqual([
    'cup',
  ]);
});

test('sessions never share a served instance', async () => {
  const cart = new Cart();
  const { newClient } = await servedPool(cart, { methods: ['add'], maxConcurrentCalls: 1 });
  const pool = newClient() as unknown as rpc.Pool<typeof Cart> & rpc.Pool<Cart>;
  for (const item of ['tea', 'cup'])
    expect(await failureOf(pool.session().add(item))).toEqual(['no-state', false]);
  expect(await pool.add('pot')).toEqual(['pot']);
});

test("the built-in 'save' rejects a wrong option, and a class's own takes any input", async () => {
  const cart = (await servedPool(Cart)).pool.session();
  for (const options of [{ frsh: true }, { fresh: 'yes' }, true])
    expect(await failureOf(cart.save(options as never))).toEqual(['invalid-argument', false]);
  expect(await cart.save({ fresh: true, abandon: undefined })).not.toBe(
    await cart.save({}).then(() => cart.save({ fresh: true })),
  );
  const { pool } = await servedPool(
    class {
      save(text: string): string {
        return text;
      }
    },
  );
  expect(await pool.session().save('draft')).toBe('draft');
});

test('a migration cannot return the new state', async () => {
  const restore = async (migrate: (state: object) => unknown): Promise<unknown> => {
    const { pool, deploy } = await servedPool(Cart, { migrate });
    const cart = pool.session();
    await cart.add('tea');
    await deploy(Cart);
    return cart.add('cup').catch((error: unknown) => (error as Error).message);
  };
  expect(await restore((state) => ({ ...state, items: [] }))).toContain('in place');
  expect(await restore((state) => Object.assign(state, { items: [] }))).toEqual(['cup']);
});

test('a class needs a state key on loopback too', async () => {
  expect(await messageOf(() => entries.serve({ key: undefined, environment: false }))).toContain(
    'openssl rand',
  );
});

test('testPool moves a session after each call, and survives a crash of its servers', async () => {
  const instances = new Set<object>();
  class Counter {
    count = 0;
    add(): number {
      instances.add(this);
      return ++this.count;
    }
  }
  await using pool = await testPool(Counter, { methods: ['add'], log: rpc.silent });
  const counter = pool.session();
  expect([await counter.add(), await counter.add(), instances.size]).toEqual([1, 2, 2]);
  await pool.crashServers();
  expect(await counter.add()).toBe(3);
});
