// Keys, tokens and states between this code and release 1cb8fd47, which speaks version 2 of the format of calls.
import { until } from '@rserpool/testkit/until';
import { describe, expect, onTestFinished, test } from 'vitest';
import * as current from '../../src/index.ts';
import type { Call, Pool, PoolElement, ServeOptions } from '../../src/index.ts';
import { all, failureOf } from '../calls-world.ts';
import { oldLibrary } from '../old-library.ts';
import { startRegistrar } from '../../../pool/test/world.ts';

const libraries = { first: await oldLibrary(), old: await oldLibrary('1cb8fd47'), new: current };
type Version = keyof typeof libraries;
const versions = ['old', 'new'] as const;
const pairs = versions.flatMap((one) => versions.map((other) => [one, other] as const));
const never = new Promise<never>(() => undefined);

interface Shop {
  charge(input: object, options: { parent: Call }): Promise<unknown>;
  /** Runs that hang until their server is replaced. */
  hanging: number;
}

class Cart {
  cents = 0;
  view(): number {
    return this.cents;
  }
  add({ cents }: { sku?: string; cents: number }): number {
    return (this.cents += cents);
  }
  async pay(input: { to: string; hangs?: number }, call: Call<Shop>): Promise<string> {
    await call.context.charge({ cents: this.cents, ...input }, { parent: call });
    if (call.attempt > (input.hangs ?? 0)) return call.key;
    call.context.hanging++;
    return never;
  }
  async *pages(count: number, call: Call<Shop>): AsyncGenerator<number> {
    for (let page = 0; page < count; page++) {
      await call.context.charge({ to: 'press', cents: this.cents }, { parent: call });
      yield page;
    }
  }
  async *rest(count: number, call: Call<Shop>): AsyncGenerator<number> {
    const { received } = call;
    await call.context.charge({ to: 'agent', cents: this.cents }, { parent: call });
    for (let page = received; page < count; page++) {
      await call.context.charge({ to: 'press', page, cents: this.cents }, { parent: call });
      yield page;
    }
  }
  async *count(to: number, call: Call): AsyncGenerator<number> {
    await call.checkpoint();
    for (let item = call.received; item < to; item++) {
      yield ++this.cents;
      await call.checkpoint();
    }
  }
}

/** @param bankVersion of the server that takes the charges */
async function start(bankVersion: Version = 'new') {
  const shared = { registrars: [(await startRegistrar({ timers: {} })).asapAddress], log: current.silent };
  const charges = new Set<string>();
  const payments = { charge: (_: object, { key }: Call) => void charges.add(key) };
  const servers: PoolElement[] = [await libraries[bankVersion].serve('bank', payments, shared)];
  const clients: { close(): Promise<void> }[] = [];
  const connect = <H extends object>(version: Version, name = 'carts'): Pool<H> => {
    const client = libraries[version].connect<H>(name, shared);
    clients.push(client);
    return client;
  };
  onTestFinished(async () => {
    await Promise.all(clients.map((client) => client.close()));
    await Promise.all(servers.map((server) => server.abort()));
  });
  const shop: Shop = { charge: () => never, hanging: 0 };
  /** @param bankClient the copy of the package with which its handlers call the bank */
  const replace = async (
    version: Version,
    Class: object = Cart,
    more: ServeOptions<object, unknown> = {},
    bankClient = version,
  ): Promise<void> => {
    const bank = connect<typeof payments>(bankClient, 'bank');
    shop.charge = (input, options) => bank.charge(input, options);
    const options = {
      ...shared,
      ...more,
      key: '1'.repeat(64),
      ...(version === 'first' ? {} : { context: shop }),
    };
    servers.push(await libraries[version].serve<object>('carts', Class, options));
    await Promise.all(servers.splice(1, servers.length - 2).map((server) => server.abort()));
  };
  const carts = { old: connect<typeof Cart>('old'), new: connect<typeof Cart>('new') };
  const tokenOf = async (version: 'old' | 'new'): Promise<string> => {
    const cart = carts[version].session();
    await cart.add({ cents: 5 });
    return cart.save();
  };
  return { carts, charges, shop, replace, tokenOf };
}

describe.each(versions)('with a bank of the %s release', (bank) => {
  test('a request with an old token is charged once, whichever client and server retry it', async () => {
    const { carts, charges, replace, tokenOf } = await start(bank);
    await replace('old');
    const from = await tokenOf('old');
    const keys = new Set<string>();
    for (const [server, client] of pairs) {
      if (client === 'old') await replace(server);
      const cart = carts[client].session({ from });
      await cart.view();
      await cart.add({ sku: 'tea', cents: 3 });
      keys.add(await cart.pay({ to: 'shop', hangs: 0 }));
      await all(cart.pages(2));
      expect([server, client, keys.size, charges.size]).toEqual([server, client, 1, 3]);
    }
  });

  test('a stream that continues behind `received` is charged once when an old token is retried', async () => {
    const { carts, charges, replace, tokenOf } = await start(bank);
    await replace('old');
    const from = await tokenOf('old');
    await all(carts.old.session({ from }).rest(3));
    await replace('new');
    for (const client of versions) {
      await all(carts[client].session({ from }).rest(3));
      expect([client, charges.size]).toEqual([client, 4]);
    }
  });

  test.each(pairs)(
    'a call of the %s client that begins at the %s server keeps its key',
    async (client, first) => {
      const { carts, charges, shop, replace, tokenOf } = await start(bank);
      await replace(first);
      const from = await tokenOf(client);
      // Between a new client and a new server, only sorted properties give the key that an old server makes.
      const input = client === 'new' && first === 'new' ? { hangs: 2, to: 'shop' } : { to: 'shop', hangs: 2 };
      const paid = [
        carts[client].session().pay(input),
        carts[client].session({ from }).pay(input),
        carts[client].session().pay(input, { key: 'order 1' }),
      ];
      await until(() => shop.hanging === 3);
      expect(charges.size).toBe(3);
      await replace(first === 'old' ? 'new' : 'old');
      await until(() => shop.hanging === 6);
      await replace(first);
      await Promise.all(paid);
      expect(charges.size).toBe(3);
    },
  );
});

test.each(['pages', 'rest'] as const)(
  'the stream %s is charged once on its way to a new server',
  async (method) => {
    const { carts, charges, replace } = await start();
    for (const client of versions) {
      charges.clear();
      await replace('old');
      const items = await all(carts[client].session()[method](4), (count) => count === 2 && replace('new'));
      expect([client, items, charges.size]).toEqual([client, [0, 1, 2, 3], method === 'rest' ? 5 : 4]);
    }
  },
);

test('a call in flight that an old server would give another key does not go there', async () => {
  const { carts, charges, shop, replace, tokenOf } = await start();
  await replace('new');
  const from = await tokenOf('new');
  const paid = failureOf(carts.new.session({ from }).pay({ to: 'shop', hangs: 1 }));
  await until(() => shop.hanging === 1);
  // Of this one, only the inner input is out of order.
  const read = failureOf(all(carts.new.session({ from }).pages(2), () => replace('old')));
  expect(await Promise.all([paid, read])).toEqual([
    ['old-server', undefined],
    ['old-server', undefined],
  ]);
  expect(charges.size).toBe(2);
});

test('a page that only reads and saves an old token keeps its first key', async () => {
  const { carts, charges, replace, tokenOf } = await start();
  await replace('old');
  let from = await tokenOf('old');
  await carts.old.session({ from }).pay({ to: 'shop', hangs: 0 });
  await replace('new');
  for (let reloads = 0; reloads < 2; reloads++) {
    const page = carts.new.session({ from });
    await page.view();
    from = await page.save();
    await carts.new.session({ from }).pay({ to: 'shop', hangs: 0 });
    expect(charges.size).toBe(1);
  }
});

test('holders of an old token have keys of their own once they have saved different histories', async () => {
  const { carts, charges, replace, tokenOf } = await start();
  await replace('old');
  const from = await tokenOf('old');
  await replace('new');
  for (const sku of ['red', 'blue', 'red']) {
    const cart = carts.new.session({ from });
    await cart.add({ sku, cents: 1 });
    await cart.save();
    await cart.pay({ to: 'shop' });
  }
  expect(charges.size).toBe(2);
});

test('a token passes through all clients and servers, and no purchase on its way is free', async () => {
  const { carts, charges, replace, tokenOf } = await start();
  await replace('new');
  let from = await tokenOf('new');
  let purchases = 0;
  for (const server of ['old', 'new', 'old', 'new'] as const) {
    await replace(server);
    for (const client of ['new', 'old', 'new', 'new', 'old'] as const) {
      for (let tries = 0; tries < 2; tries++) {
        const cart = carts[client].session({ from });
        await cart.pay({ to: 'shop' });
        await cart.pay({ to: 'shop' });
        expect(await cart.view()).toBe(5);
        if (tries === 1) from = await cart.save();
      }
      expect([server, client, charges.size]).toEqual([server, client, (purchases += 2)]);
    }
  }
});

test('a session with a token goes on between old and new servers, and no purchase is free', async () => {
  const { carts, charges, replace, tokenOf } = await start();
  await replace('new');
  const cart = carts.new.session({ from: await tokenOf('new') });
  let purchases = 0;
  for (const server of ['old', 'new', 'old', 'new'] as const) {
    await cart.pay({ to: 'shop' });
    await replace(server);
    await cart.pay({ to: 'shop' });
    expect([server, charges.size]).toEqual([server, (purchases += 2)]);
  }
});

test('a handler of the old release is a parent for a client of the new one', async () => {
  const { carts, charges, shop, replace, tokenOf } = await start();
  await replace('old', Cart, {}, 'new');
  const cart = carts.new.session({ from: await tokenOf('new') });
  const paid = cart.pay({ to: 'shop', hangs: 1 });
  await until(() => shop.hanging === 1);
  await replace('old', Cart, {}, 'new');
  await paid;
  await all(cart.pages(2));
  await all(cart.pages(2));
  expect(charges.size).toBe(5);
});

test('a cookie with a history opens at release 6cb51ea1', async () => {
  const { carts, replace } = await start();
  await replace('new');
  const cart = carts.new.session();
  await all(cart.count(2));
  await replace('first');
  expect(await cart.add({ cents: 1 })).toBe(3);
  await replace('new');
  expect(await cart.add({ cents: 1 })).toBe(4);
});

test('for an old client a stream with checkpoints commits at its end', async () => {
  const { carts, replace } = await start();
  await replace('new');
  const cart = carts.old.session();
  const seen: number[] = [];
  expect(await all(cart.count(2), async () => seen.push(await cart.view()))).toEqual([1, 2]);
  expect([seen, await cart.view()]).toEqual([[0, 0], 2]);
});

test('a call with a checkpoint does not go to an old server', async () => {
  const { carts, replace } = await start();
  await replace('new');
  const cart = carts.new.session();
  await expect(all(cart.count(3), (count) => count === 2 && replace('old'))).rejects.toMatchObject({
    code: 'old-server',
  });
  expect(await cart.view()).toBe(2);
});

test.each(versions)(
  'after `migrate`, a rollback to the %s release gets the old field as it was',
  async (release) => {
    class Migrated {
      money = { cents: 0 };
      get cents(): number {
        return this.money.cents;
      }
      add({ cents }: { cents: number }): number {
        this.money.cents += cents;
        return this.cents;
      }
    }
    const migrate = (state: Record<string, unknown>, stored: Record<string, unknown>): void => {
      if (!('money' in stored)) state['money'] = { cents: stored['cents'] };
    };
    const { carts, replace, tokenOf } = await start();
    await replace(release);
    const cart = carts.new.session({ from: await tokenOf('new') });
    await replace('new', Migrated, { migrate });
    expect(await cart.add({ cents: 10 })).toBe(15);
    await replace(release);
    expect(await cart.add({ cents: 1 })).toBe(6);
    await replace('new', Migrated, { migrate });
    expect(await cart.add({ cents: 0 })).toBe(15);
  },
);

test.each([
  ['first', 'new'],
  ['old', 'new'],
  ['new', 'old'],
] as const)('a long text reaches the %s client from the %s server', async (client, server) => {
  const shared = { registrars: [(await startRegistrar({ timers: {} })).asapAddress], log: current.silent };
  const handlers = { page: () => '"ü"\n'.repeat(10_000) };
  const served = await libraries[server].serve('pages', handlers, shared);
  const pages = libraries[client].connect<typeof handlers>('pages', shared);
  onTestFinished(() => pages.close().then(() => served.abort()));
  expect(await pages.page()).toBe(handlers.page());
});
