import { deferred } from '@rserpool/pool/internal';
import { until } from '@rserpool/testkit/until';
import { type Call, handler, type Store, type StoreEntry, sweep } from 'rserpool/rpc/handler';
import { testPool } from 'rserpool/rpc/testing';
import { expect, onTestFinished, test } from 'vitest';
import { key } from '../web-app.ts';

type OnPay = (id: string) => unknown;

class Order {
  payments = 0;
  async pay(_: undefined, { step, context, meta }: Call<OnPay>): Promise<void> {
    await step('pay', () => context(String(meta['session.id'])));
    this.payments++;
  }
  read(): number {
    return this.payments;
  }
}

function listingStore(): Store {
  const entries = new Map<string, StoreEntry & { isUnfinished?: boolean }>();
  return {
    get: (name) => Promise.resolve(entries.get(name)),
    set(name, entry, expectedTag, facts) {
      const matches = (entries.get(name)?.tag ?? '') === expectedTag;
      if (matches) entries.set(name, { ...entry, ...facts });
      return Promise.resolve(matches);
    },
    listUnfinished: (prefix) =>
      Promise.resolve(
        [...entries.keys()].filter((name) => name.startsWith(prefix) && entries.get(name)?.isUnfinished),
      ),
  };
}

const asService = { meta: { user: 'service' } };
const down = (): Promise<never> => Promise.reject(new Error('down'));
const never = (): Promise<never> => new Promise(() => undefined);

function ordersOn(store: Store, onPay: OnPay = () => undefined, pool = 'my orders') {
  const failures: unknown[] = [];
  const route = handler(Order, {
    pool,
    methods: ['pay', 'read'],
    store,
    key,
    context: onPay,
    owner: ({ meta }) => meta['user'],
    log: (_, event, details) => {
      if (event === 'sweep failed') failures.push(details?.['session']);
    },
  });
  onTestFinished(() => route.drain(0));
  return Object.assign(route, { failures });
}

async function storeWithUnfinished(ids: readonly string[]): Promise<Store> {
  const store = listingStore();
  const orders = ordersOn(store, down);
  await Promise.allSettled(ids.map((id) => orders.session({ id }).pay(undefined, asService)));
  return store;
}

test("it finishes each unfinished call of its pool once, with the caller's permission", async () => {
  const store = await storeWithUnfinished(['a', 'b/c']);
  const orders = ordersOn(store);
  await orders.session({ id: 'idle' }).pay(undefined, asService);
  expect(await sweep(ordersOn(store, undefined, 'my'), asService)).toEqual({ finished: [], failed: [] });
  const { failed } = await sweep(orders, { meta: { user: 'stranger' } });
  expect(failed).toMatchObject([{ error: { code: 'wrong-owner' } }, { error: { code: 'wrong-owner' } }]);
  expect((await sweep(orders, asService)).finished.toSorted()).toEqual(['a', 'b/c']);
  expect(await sweep(orders, asService)).toEqual({ finished: [], failed: [] });
  for (const id of ['a', 'b/c', 'idle'])
    expect(await orders.session({ id }).read(undefined, asService)).toBe(1);
});

test('a session that fails or hangs does not stop the others, and is logged once', async () => {
  const others = Array.from({ length: 20 }, (_, index) => `order ${index}`);
  const store = await storeWithUnfinished(['hangs', 'fails', ...others]);
  const orders = ordersOn(store, (id) => (id === 'hangs' ? never() : id === 'fails' && down()));
  const stop = new AbortController();
  const swept = sweep(orders, { ...asService, signal: stop.signal });
  await until(async () => (await store.listUnfinished?.('my%20orders/'))?.length === 2);
  stop.abort();
  const { finished, failed } = await swept;
  expect(finished.toSorted()).toEqual(others.toSorted());
  expect(failed).toMatchObject([
    { id: 'fails', error: { code: 'unfinished' } },
    { id: 'hangs', error: { code: 'aborted' } },
  ]);
  expect(orders.failures).toEqual(['fails', 'hangs']);
});

test('its timeout applies to each session', async () => {
  const orders = ordersOn(await storeWithUnfinished(['hangs']), never);
  const { failed } = await sweep(orders, { ...asService, timeoutMs: 20 });
  expect(failed).toMatchObject([{ id: 'hangs', error: { code: 'timeout' } }]);
});

test('it takes eight sessions at a time, and another sweep skips those', async () => {
  const store = await storeWithUnfinished(Array.from({ length: 20 }, (_, index) => `order ${index}`));
  const [mayEnd, paid] = [deferred(), [] as string[]];
  const first = sweep(
    ordersOn(store, (id) => (paid.push(id), mayEnd.promise)),
    asService,
  );
  await until(() => paid.length >= 8);
  const second = await sweep(
    ordersOn(store, (id) => void paid.push(id)),
    asService,
  );
  mayEnd.resolve();
  expect([(await first).finished.length, second.finished.length, paid.length]).toEqual([8, 12, 20]);
});

test('it sweeps through a client', async () => {
  let onPay: OnPay = down;
  const context: OnPay = (id) => onPay(id);
  const options = { store: listingStore(), context, log: () => undefined };
  await using orders = await testPool(Order, { ...options, methods: ['pay', 'read'] });
  await expect(orders.session({ id: 'a' }).pay()).rejects.toMatchObject({ unfinished: true });
  onPay = () => undefined;
  expect(await sweep(orders)).toEqual({ finished: ['a'], failed: [] });
  expect(await orders.session({ id: 'a' }).read()).toBe(1);
});

test('it fails if it gets no list', async () => {
  const plain = listingStore();
  delete plain.listUnfinished;
  await expect(sweep(ordersOn(plain))).rejects.toThrow("the store has no method 'listUnfinished'");
  await expect(sweep(ordersOn({ ...plain, listUnfinished: down }))).rejects.toThrow('down');
  const silent = ordersOn({ ...plain, listUnfinished: never });
  await expect(sweep(silent, { timeoutMs: 10 })).rejects.toMatchObject({ code: 'timeout' });
  await expect(sweep(silent, { signal: AbortSignal.abort() })).rejects.toMatchObject({ code: 'aborted' });
  await expect(sweep(silent, { key: 'k' } as object)).rejects.toMatchObject({ code: 'invalid-argument' });
});
