import { EventEmitter } from 'node:events';
import { format, inspect } from 'node:util';
import { runInThisContext } from 'node:vm';
import { until } from '@rserpool/testkit/until';
import { transformSync } from 'esbuild';
import { expect, test, vi } from 'vitest';
import { failureOf, servedPool } from '../calls-world.ts';
import { testPool } from '../sctp-test-pool.ts';

class Order extends EventEmitter {
  count = 0;
  constructor() {
    super();
    this.on('added', (count: number) => (this.count += count));
  }
  add(): number {
    return this.#add(1);
  }
  markPaid(): void {
    this.count = 0;
  }
  #add(count: number): number {
    this.emit('added', count);
    return this.count;
  }
}

test('only chosen methods are callable', async () => {
  await using orders = await testPool(Order, { methods: ['add'] });
  const order = orders.session();
  expect([await order.add(), await order.add()]).toEqual([1, 2]);
  expect(await failureOf(order.markPaid())).toEqual(['unknown-method', false]);
});

type Adder = new () => { add(): number };

const classOf = (source: string, target: string): Adder => {
  const { code } = transformSync(`${source}; return A`, { target, minify: target === 'es2022' });
  return runInThisContext(`(() => { ${code} })()`) as Adder;
};

test.each([
  ['class A { #n = 0; add() { return ++this.#n } }', /would be lost/],
  ['class B { #n; add() { this.#n = 1 } }; class A extends B {}', /would be lost/],
  ['class A extends Map { add() {} }', /base class Map/],
  ['class A { add = () => 1 }', /'add' holds a function/],
  ['class A { [Symbol("n")] = 0; add() {} }', /this.Symbol\(n\) is/],
])('state that is hidden is refused, however it is compiled: %s', async (source, message) => {
  for (const target of ['esnext', 'es2022', 'es2020'])
    await expect(servedPool(classOf(source, target), { methods: ['add'] })).rejects.toThrow(message);
});

test('private methods, accessors and static fields hide no state', async () => {
  const source =
    'class A { static #rate = 2; color = " #fff;"; get #n() { return A.#rate } #m() { return this.#n } add() { return this.#m() } }';
  for (const target of ['esnext', 'es2022', 'es2020']) {
    const { pool } = await servedPool(classOf(source, target), { methods: ['add'] });
    expect(await pool.session().add()).toBe(2);
  }
});

test('looking at a client or a session makes no call', async () => {
  const empty = inspect(new Proxy({}, {})); // '{}', or 'Proxy({})' in newer versions of Node
  const around = vi.fn();
  const pool = (await servedPool(Order, { methods: ['add'] })).newClient({ around });
  for (const object of [pool, pool.session()]) {
    expect(await Promise.resolve(object)).toBe(object);
    expect([
      JSON.stringify(object),
      inspect(object),
      format('%s', object),
      [object as unknown].join(),
    ]).toEqual(['{}', empty, empty, '[object Object]']);
    expect(Reflect.get(object, 'getter')).toBeUndefined();
    expect({ object }).not.toEqual({ object: 1 });
  }
  expect(around).not.toHaveBeenCalled();
});

test('callbacks that throw are logged, and calls go on', async () => {
  const thrown = new Set<unknown>();
  const log = (_: string, event: string, fields?: Readonly<Record<string, unknown>>): void => {
    if (event === 'callback threw') thrown.add(fields?.['callback']);
  };
  const fail = (): never => {
    throw new Error('mistake');
  };
  const { newClient, replace } = await servedPool(Order, { methods: ['add'], log, load: fail });
  const order = newClient({
    log,
    onFailover: fail,
    around: (call, next) => (call.on('attempt', fail), next()),
  }).session();
  await order.add();
  await replace('abort');
  expect(await order.add()).toBe(2);
  await until(() => thrown.has('load'));
  expect(thrown).toEqual(new Set(['attempt', 'onFailover', 'load']));
});

test('a server listens for its signals only as long as it serves', async () => {
  const { replace } = await servedPool(Order, { methods: ['add'], signals: ['SIGHUP'] });
  const listeners = process.listenerCount('SIGHUP');
  await replace('drain', { signals: false });
  expect(process.listenerCount('SIGHUP')).toBe(listeners - 1);
});

test("the methods of Node's classes cannot be served", async () => {
  await expect(servedPool(new Order(), { methods: ['add', 'removeAllListeners'] })).rejects.toThrow(
    "expected names of methods, got 'removeAllListeners'",
  );
});
