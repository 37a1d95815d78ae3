import { randomUUID } from 'node:crypto';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { CallError } from '../../src/index.ts';
import type { Call, ConnectOptions, Pool } from '../../src/index.ts';
import { all, servedPool } from '../calls-world.ts';

type Bank = Pool<{ charge(input: object): void; price(): number }>;
type CartCall = Call<Bank>;

/** With `meta: { hangs }`, the first run waits here until its server is replaced. */
async function hang({ attempt, meta }: Call): Promise<void> {
  if (attempt === 1 && 'hangs' in meta) await new Promise(() => undefined);
}

const feed = { mayEnd: false, hasEnded: false };

class Cart {
  id = randomUUID();
  items: string[] = [];
  price = 1;
  steps = 0;
  add(item: string): void {
    this.items.push(item);
  }
  raise(): void {
    this.price++;
  }
  async upload(parts: AsyncIterable<string>): Promise<void> {
    this.items.push(...(await all(parts)));
  }
  async quote(_: undefined, call: CartCall): Promise<number> {
    return call.context.price(undefined, { parent: call });
  }
  async pay(input: object, call: CartCall): Promise<void> {
    await call.context.charge({ ...input, id: this.id }, { parent: call });
    await hang(call);
    if ('fails' in call.meta) throw new CallError('busy', 'try again');
  }
  async work(_: undefined, call: CartCall): Promise<void> {
    const cents = await this.quote(undefined, call);
    await call.checkpoint();
    while (this.steps < 3) {
      await call.context.charge({ cents }, { parent: call });
      if (this.steps === 1) await hang(call);
      if (call.meta['failsAt'] === String(this.steps++)) throw new CallError('no', 'as asked');
      await call.checkpoint();
    }
  }
  async *pages(continues: boolean, call: CartCall): AsyncGenerator<number> {
    const first = continues ? call.received : 0;
    if (first === 0) await call.context.charge({ fee: 1 }, { parent: call });
    for (let page = first; page < 3; page++) {
      await call.context.charge({ cents: this.price }, { parent: call });
      yield page;
    }
  }
  /** A second run knows before its first line that it continues, so it can wait for its reader. */
  rest(_: undefined, call: CartCall): AsyncGenerator<number> {
    return this.pricesFrom(call.received);
  }
  async *pricesFrom(first: number): AsyncGenerator<number> {
    for (let page = first; page < 3; page++) yield await Promise.resolve(this.price);
  }
  /** It does not use the state, so it runs ahead of its reader. */
  async *feed(_: undefined, call: CartCall): AsyncGenerator<number> {
    await call.context.charge({ cents: 1 }, { parent: call });
    yield 1;
    await until(() => feed.mayEnd);
    feed.hasEnded = true;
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
