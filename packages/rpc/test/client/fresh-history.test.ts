import { expect, test } from 'vitest';
import { saveSession } from '../../src/index.ts';
import type { Call } from '../../src/index.ts';
import { servedPool } from '../calls-world.ts';

class Cart {
  items = 0;
  add(): number {
    return ++this.items;
  }
  pay(_: undefined, { key }: Call): string {
    return `${this.items} ${key}`;
  }
}

test('each fresh token has the state, and keys of its own', async () => {
  const { pool } = await servedPool(Cart);
  const cart = pool.session();
  await cart.add();
  const shared = await cart.save();
  const tokens = [
    shared,
    await pool.session({ from: shared }).save({ fresh: true }),
    await cart.save({ fresh: true }),
    await saveSession(cart, { fresh: true }),
  ];
  const payAll = (): Promise<string[]> => Promise.all(tokens.map((from) => pool.session({ from }).pay()));
  const paid = await payAll();
  expect(new Set(paid.filter((text) => text.startsWith('1 '))).size).toBe(4);
  expect([await payAll(), await cart.pay()]).toEqual([paid, paid[3]]);
});
