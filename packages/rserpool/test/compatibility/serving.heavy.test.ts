import { EventEmitter } from 'node:events';
import { expect, test, vi } from 'vitest';
import { testPool } from '../../src/testing.ts';
import { failureOf } from '../calls-world.ts';
import { servedPool } from './deprecated-world.ts';

class Order extends EventEmitter {
  count = 0;
  constructor() {
    super();
    this.on('added', (count: number) => (this.count += count));
  }
  add(_?: string, count = 1): number {
    return this.#add(count);
  }
  markPaid(): void {
    this.count = 0;
  }
  #add(count: number): number {
    this.emit('added', count);
    return this.count;
  }
}

test("only chosen methods are callable, and never those of Node's classes", async () => {
  await using orders = await testPool(Order, { methods: ['add'], moveAfterEachCall: true });
  const order = orders.session();
  expect([await order.add(), await order.add()]).toEqual([1, 2]);
  expect(await failureOf(order.markPaid())).toEqual(['unknown-method', false]);
  const log = vi.fn();
  const { pool } = await servedPool(new Order(), { log });
  expect(await failureOf(pool.removeAllListeners())).toEqual(['unknown-method', false]);
  const text: unknown = expect.stringMatching(/^add, markPaid;/);
  expect(log).toHaveBeenCalledWith('info', 'every client can call', { text, pool: 'Pool' });
});

test('the client warns of tokens that anybody can forge', async () => {
  const log = vi.fn();
  await (await servedPool(Order)).newClient({ log }).session().save();
  expect(log).toHaveBeenCalledWith('warn', 'tokens without a key', expect.anything());
});
