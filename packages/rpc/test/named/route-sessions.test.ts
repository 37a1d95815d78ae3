// Server code reaches the named sessions of a `handler` without a registrar.
import { deferred } from '@rserpool/pool/internal';
import { connect } from 'rserpool/rpc/browser';
import {
  abandon,
  type Call,
  CallError,
  handler,
  resealSession,
  type RouteHandler,
  unfinished,
} from 'rserpool/rpc/handler';
import { expect, expectTypeOf, onTestFinished, test } from 'vitest';
import { key, url } from '../web-app.ts';
import { MemoryStore } from './memory-store.ts';

type During = (step: string) => unknown;

class Wallet {
  cents = 0;
  balance(): number {
    return this.cents;
  }
  credit(cents: number): number {
    return (this.cents += cents);
  }
  async creditLater(cents: number, { context }: Call<During>): Promise<void> {
    await context('creditLater');
    this.cents += cents;
  }
  async payOut(cents: number, { step, context }: Call<During>): Promise<number> {
    for (const name of ['pay', 'mail']) await step(name, () => context(name));
    return (this.cents -= cents);
  }
  statement(): number[] {
    return [this.cents];
  }
}

const asService = { meta: { service: 'payments' } };

function walletsOn(store: MemoryStore, during: During = () => undefined, keys = key) {
  const seen: string[] = [];
  const route = handler(Wallet, {
    pool: 'wallets',
    methods: ['balance', 'credit', 'creditLater', 'payOut'],
    store,
    key: keys,
    context: during,
    log: () => undefined,
    around: (call, next) => (seen.push(`${call.method} ${call.meta['service']}`), next()),
    owner: ({ meta }) => (meta['service'] === 'payments' ? meta['session.id'] : undefined),
  });
  onTestFinished(() => route.drain(0));
  return Object.assign(route, { seen });
}

test('its calls pass the hooks and the owner with their meta, and a key runs once', async () => {
  const wallets = walletsOn(new MemoryStore());
  const credit = () => wallets.session({ id: 'ada' }).credit(5, { ...asService, key: 'event-1' });
  expect(await credit()).toBe(5);
  await expect(credit()).rejects.toMatchObject({ code: 'duplicate-key' });
  await expect(wallets.session({ id: 'ada' }).credit(1)).rejects.toMatchObject({ code: 'wrong-owner' });
  expect(await wallets.session({ id: 'ada' }).balance(undefined, asService)).toBe(5);
  expect(wallets.seen).toEqual(expect.arrayContaining(['credit payments', 'credit undefined']));
});

test('it has the listed methods, and only with a store', async () => {
  const wallets = walletsOn(new MemoryStore());
  const wallet = wallets.session({ id: 'ada' });
  expectTypeOf(wallet.credit).returns.toEqualTypeOf<Promise<number>>();
  expectTypeOf(wallet).not.toHaveProperty('statement');
  expectTypeOf(wallets).toExtend<RouteHandler>();
  await expect((wallet as unknown as Wallet).statement()).rejects.toMatchObject({ code: 'unknown-method' });
  expect(() => wallets.session({ id: '' })).toThrow('1 to 200 characters');
  const plain = handler(Wallet, { pool: 'wallets', methods: ['balance'], key });
  expectTypeOf(plain).not.toHaveProperty('session');
  expect(() => (plain as unknown as typeof wallets).session({ id: 'ada' })).toThrow(
    "the handler needs the option 'store'",
  );
});

test('without a state key, its calls fail and store nothing', async () => {
  const store = new MemoryStore();
  const options = { pool: 'wallets', store, owner: () => 'ada', environment: false };
  const wallet = handler(Wallet, { ...options, methods: ['credit'] }).session({ id: 'ada' });
  await expect(wallet.credit(1)).rejects.toMatchObject({ code: 'no-key' });
  expect(store.written).toEqual([]);
});

test('a second handler that is not mounted has the methods that pages must not call', async () => {
  const store = new MemoryStore();
  const owner = (call: Call) => call.meta['http.authorization'];
  const route = handler(Wallet, { pool: 'wallets', methods: ['balance'], store, key, owner });
  const page = connect<typeof Wallet>(url, {
    headers: { authorization: 'ada' },
    fetch: (to, init) => route(new Request(to, init)),
  });
  onTestFinished(() => page.close());
  await walletsOn(store).session({ id: 'ada' }).credit(5, asService);
  await expect(page.session({ id: 'ada' }).credit(100)).rejects.toMatchObject({ code: 'unknown-method' });
  expect(await page.session({ id: 'ada' }).balance()).toBe(5);
});

test('a step calls another session of the same route', async () => {
  const wallets: ReturnType<typeof walletsOn> = walletsOn(new MemoryStore(), async (step) => {
    if (step === 'pay') await wallets.session({ id: 'bob' }).credit(5, { ...asService, key: 'transfer-1' });
  });
  expect(await wallets.session({ id: 'ada' }).payOut(5, asService)).toBe(-5);
  expect(await wallets.session({ id: 'bob' }).balance(undefined, asService)).toBe(5);
});

test('an unfinished call can be found, resumed and abandoned', async () => {
  let isDown = true;
  const wallets = walletsOn(new MemoryStore(), () => (isDown ? Promise.reject(new Error('down')) : 0));
  const [ada, bob] = [wallets.session({ id: 'ada' }), wallets.session({ id: 'bob' })];
  for (const wallet of [ada, bob])
    await expect(wallet.payOut(5, asService)).rejects.toMatchObject({ unfinished: true });
  isDown = false;
  expect(await (await unfinished(ada, asService))?.resume()).toBe(-5);
  await abandon(bob, asService);
  expect(await bob.credit(1, asService)).toBe(1);
});

test('a session is resealed with a new key', async () => {
  const [store, newKey] = [new MemoryStore(), 'c7'.repeat(16) + '1e'.repeat(16)];
  const adaWith = (keys: string) => walletsOn(store, undefined, keys).session({ id: 'ada' });
  await adaWith(key).credit(5, asService);
  expect(await resealSession(adaWith(`${newKey},${key}`))).toBe(true);
  expect(await adaWith(newKey).balance(undefined, asService)).toBe(5);
});

test('a drain waits until a call is stored, and rejects no new one', async () => {
  const [store, writing, mayWrite] = [new MemoryStore(), deferred(), deferred<undefined>()];
  const wallets = walletsOn(store);
  store.beforeWrite = () => (writing.resolve(), mayWrite.promise);
  const credited = wallets.session({ id: 'ada' }).credit(5, asService);
  await writing.promise;
  const writesAtEnd = wallets.drain(60_000).then(() => store.written.length);
  expect(await wallets.session({ id: 'bob' }).balance(undefined, asService)).toBe(0);
  mayWrite.resolve(undefined);
  expect([await credited, await writesAtEnd]).toEqual([5, 1]);
});

test('a call that outlasts a drain is left to another instance, which need not wait for its lease', async () => {
  const [store, mailing] = [new MemoryStore(), deferred()];
  const steps: string[] = [];
  const leaving = walletsOn(store, (step) => {
    steps.push(step);
    return step === 'mail' && (mailing.resolve(), new Promise(() => undefined));
  });
  const paid = leaving.session({ id: 'ada' }).payOut(5, asService);
  await mailing.promise;
  void leaving.drain(50);
  await expect(paid).rejects.toMatchObject({ code: 'closed', unfinished: true });
  const open = await unfinished(
    walletsOn(store, (step) => steps.push(step)).session({ id: 'ada' }),
    asService,
  );
  expect([open?.isRunning, await open?.resume(), steps]).toEqual([false, -5, ['pay', 'mail', 'mail']]);
});

test('a call that is aborted during a drain ends, and frees its session', async () => {
  const [started, mayEnd, stop] = [deferred(), deferred(), new AbortController()];
  const wallets = walletsOn(new MemoryStore(), () => (started.resolve(), mayEnd.promise));
  const wallet = wallets.session({ id: 'ada' });
  const failed = wallet
    .creditLater(5, { ...asService, signal: stop.signal })
    .catch((error: unknown) => error);
  await started.promise;
  const drained = wallets.drain(60_000);
  stop.abort();
  const error = await failed;
  mayEnd.resolve();
  expect(error).toMatchObject({ code: 'aborted' });
  const isDone = error instanceof CallError && (await error.done) === true;
  expect(await wallet.balance(undefined, asService)).toBe(isDone ? 5 : 0);
  await drained;
});
