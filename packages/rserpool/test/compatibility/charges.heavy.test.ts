import { randomUUID } from 'node:crypto';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { CallError } from '../../src/index.ts';
import type { Call, ConnectOptions, Pool } from '../../src/index.ts';
import { all } from '../calls-world.ts';
import { servedPool } from './deprecated-world.ts';

type Bank = Pool<{ charge(input: object): void; price(): number }>;
type CartCall = Call<Bank>;

/** With `meta: { hangs }`, the first run waits here until its server is replaced. */
async function hang({ attempt, meta }: Call): Promise<void> {
  if (attempt === 1 && 'hangs' in meta) await new Promise(() => undefined);
}

const feed = { mayEnd: false, hasEnded: false };

class Cart {
  id = randomUUID();
  price = 1;
  steps = 0;
  raise(): void {
    this.price++;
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

test.each([1, 2, 3])(
  'a stream that continues behind item %i is charged for each, and so is the next',
  async (at) => {
    const { tab, charges, crash } = await shop();
    const cart = tab();
    expect(await all(cart.pages(true), (count) => count === at && crash())).toEqual([0, 1, 2]);
    expect(charges.size).toBe(4);
    await all(cart.pages(true));
    expect(charges.size).toBe(8);
  },
);

test('a stream that would charge its items again at another price fails before it does', async () => {
  const { tab, charges, crash } = await shop();
  const cart = tab();
  const pages = all(cart.pages(false), (count) => count === 2 && cart.raise().then(crash));
  await expect(pages).rejects.toMatchObject({ code: 'stream-diverged' });
  expect(charges.size).toBe(3);
});

test('a long call that reads another pool before its first checkpoint is charged once for each step', async () => {
  const { tab, charges, crash } = await shop();
  const worked = tab().work(undefined, { meta: { hangs: '' } });
  await until(() => charges.size === 2);
  await crash();
  await worked;
  expect(charges.size).toBe(3);
});

test('calls that fail behind different checkpoints leave different histories', async () => {
  const { tab, charges } = await shop();
  for (const failsAt of ['1', '2', '1']) {
    const cart = tab();
    await expect(cart.work(undefined, { meta: { failsAt } })).rejects.toMatchObject({ code: 'no' });
    await cart.pay({});
  }
  expect(charges.size).toBe(3 + 2);
});

test('a second run keeps pace with its reader', async () => {
  const { tab, crash } = await shop();
  const cart = tab();
  const prices = await all(cart.rest(), (count) => count === 2 && crash().then(() => cart.raise()));
  expect(prices).toEqual([1, 1, 2]);
});

test('the key behind a stream that was left does not depend on when its handler ends', async () => {
  const { tab, charges } = await shop();
  for (const endsFirst of [true, false]) {
    Object.assign(feed, { mayEnd: false, hasEnded: false });
    const cart = tab();
    for await (const item of cart.feed()) if (item === 1) break;
    feed.mayEnd = endsFirst;
    await until(() => feed.hasEnded === endsFirst);
    await cart.quote();
    await cart.pay({});
  }
  feed.mayEnd = true;
  expect(charges.size).toBe(2);
});
