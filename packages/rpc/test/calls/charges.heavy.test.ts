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
  async work(_: undefined, call: CartCall): Promise<void> {
    const cents = await this.quote(undefined, call);
    for (const part of ['0', '1', '2']) {
      await call.step(`part ${part}`, async (parent) => {
        await call.context.charge({ cents }, { parent });
        if (part === '1') await hang(call);
      });
      if (call.meta['failsAt'] === part) throw new CallError('no', 'as asked');
    }
  }
  async *pages(_: undefined, { step, context }: CartCall): AsyncGenerator<number> {
    await step('fee', (parent) => context.charge({ fee: 1 }, { parent }));
    for (let page = 0; page < 3; page++) {
      await step(`page ${page}`, (parent) => context.charge({ cents: 1 }, { parent }));
      yield page;
    }
  }
  /** It runs ahead of its reader. */
  async *feed(_: undefined, call: CartCall): AsyncGenerator<number> {
    await call.context.charge({ cents: 1 }, { key: call.key });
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
  const { newClient, replace } = await servedPool(Cart, { context: bank.pool, readAhead: ['feed'] });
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

test.each([1, 2, 3])(
  'a stream that continues behind item %i is charged for each, and so is the next',
  async (at) => {
    const { tab, charges, crash } = await shop();
    const cart = tab();
    expect(await all(cart.pages(), (count) => count === at && crash())).toEqual([0, 1, 2]);
    expect(charges.size).toBe(4);
    await all(cart.pages());
    expect(charges.size).toBe(8);
  },
);

test('a long call that reads another pool before its first step is charged once for each step', async () => {
  const { tab, charges, crash } = await shop();
  const worked = tab().work(undefined, { meta: { hangs: '' } });
  await until(() => charges.size === 2);
  await crash();
  await worked;
  expect(charges.size).toBe(3);
});

test('the next call has a new key after a call with steps has failed', async () => {
  const { tab, charges } = await shop();
  await tab().pay({});
  for (let retries = 0; retries < 2; retries++) {
    const cart = tab();
    await expect(cart.work(undefined, { meta: { failsAt: '1' } })).rejects.toMatchObject({ code: 'no' });
    await cart.pay({});
  }
  expect(charges.size).toBe(1 + 2 + 1);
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
