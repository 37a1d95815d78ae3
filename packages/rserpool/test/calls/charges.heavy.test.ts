import { randomUUID } from 'node:crypto';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { CallError } from '../../src/rpc/index.ts';
import type { Call, ConnectOptions, Pool } from '../../src/rpc/index.ts';
import { all, servedPool } from '../calls-world.ts';

type Bank = Pool<{ charge(input: object): void; price(): number }>;
type CartCall = Call<Bank>;

/** With `meta: { hangs }`, the first run waits here until its server is replaced. */
async function hang({ attempt, meta }: Call): Promise<void> {
  if (attempt === 1 && 'hangs' in meta) await new Promise(() => undefined);
}

class Cart {
  id = randomUUID();
  items: string[] = [];
  add(item: string): void {
    this.items.push(item);
  }
  async upload(parts: AsyncIterable<string>): Promise<void> {
    this.items.push(...(await all(parts)));
  }
  async quote(_: undefined, call: CartCall): Promise<number> {
    return call.context.price(undefined, { signal: call.signal });
  }
  async pay(input: object, call: CartCall): Promise<void> {
    await call.context.charge({ ...input, id: this.id }, { key: call.key });
    await hang(call);
    if ('fails' in call.meta) throw new CallError('busy', 'try again');
  }
}

async function shop(options?: ConnectOptions) {
  const charges = new Set<string>();
  const bank = await servedPool({
    charge: (_: object, { key }: Call) => void charges.add(key),
    price: () => 10,
  });
  const { newClient, replace } = await servedPool(Cart, { context: bank.pool });
  const pool = newClient(options);
  const from = await pool.session().save();
  return { pool, charges, tab: () => pool.session({ from }), crash: () => replace('abort') };
}

test('two tabs that buy different things pay twice, and their retries nothing', async () => {
  const { tab, charges } = await shop();
  for (const item of ['tea', 'mug', 'tea', 'mug']) {
    const cart = tab();
    await Promise.all([cart.add(item), cart.pay({})]);
  }
  expect(charges.size).toBe(2);
});

test('the parts of an upload belong to the history', async () => {
  const { tab, charges } = await shop();
  for (const item of ['tea', 'mug', 'tea']) {
    const cart = tab();
    await cart.upload(ReadableStream.from(['bag', item]));
    await cart.pay({});
  }
  expect(charges.size).toBe(2);
});

test('reads, saves and the order of properties change no key', async () => {
  const { pool, tab, charges } = await shop();
  await tab().pay({ to: { name: 'Ann', city: 'Ulm' }, cents: 5 });
  const page = tab();
  await page.quote();
  await pool.session({ from: await page.save() }).pay({ cents: 5, to: { city: 'Ulm', name: 'Ann' } });
  expect(charges.size).toBe(1);
  await tab().pay({ order: 1, cents: 5 }, { key: 'order 1' });
  await tab().pay({ cents: 5, order: 1 }, { key: 'order 1' });
  expect(charges.size).toBe(2);
});

test('the same call twice is two purchases, with and without a token', async () => {
  const { pool, tab, charges } = await shop();
  for (const cart of [pool.session(), tab()]) await Promise.all([cart.pay({}), cart.pay({})]);
  expect(charges.size).toBe(4);
});

test('a random default is the same when the first call of a session runs again', async () => {
  const { pool, charges, crash } = await shop();
  const paid = pool.session().pay({}, { meta: { hangs: '' } });
  await until(() => charges.size === 1);
  await crash();
  await paid;
  expect(charges.size).toBe(1);
});

test('a try that a hook has repeated changes no later key', async () => {
  const { tab, charges } = await shop({
    around: ({ meta }, next) =>
      next().catch(() => {
        delete meta['fails'];
        return next();
      }),
  });
  for (const meta of [{ fails: '' }, {}]) {
    const cart = tab();
    await cart.pay({ for: 'goods' }, { meta });
    await cart.pay({ for: 'postage' });
  }
  expect(charges.size).toBe(2);
});
