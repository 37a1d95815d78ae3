// Calls between this code and release 6cb51ea1, which speaks version 1 of their format.
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';
import * as current from '../../src/index.ts';
import type { Call, PoolElement } from '../../src/index.ts';
import { all, failureOf } from '../calls-world.ts';
import { oldLibrary } from '../old-library.ts';
import { startRegistrar } from '../../../pool/test/world.ts';

const old = await oldLibrary();
const libraries = { old, current };
type Version = keyof typeof libraries;
const never = new Promise<never>(() => undefined);
const keys: string[] = [];

class Cart {
  count = 0;
  kept: unknown;
  ballast = 'x'.repeat(1_000);
  add(): number {
    return ++this.count;
  }
  swap(value: unknown): unknown {
    const { kept } = this;
    this.kept = value;
    return kept;
  }
  tags(): Set<string> {
    return new Set(['new']);
  }
  async pay(_: object, { key, attempt }: Call): Promise<void> {
    keys.push(key);
    if (attempt === 1) await never;
  }
  async *list(differs: boolean, { attempt }: Call): AsyncGenerator<number> {
    for (let item = 0; item < 200; item++) {
      if (item === 100 && attempt === 1) await never;
      yield differs ? attempt : item;
    }
  }
}

async function start(client: Version, first: Version, handlers: object = Cart) {
  const options = { registrars: [(await startRegistrar({ timers: {} })).asapAddress], log: current.silent };
  let server: PoolElement | undefined;
  const replace = async (
    version: Version,
    how: 'abort' | 'drain' = 'abort',
    key = '1'.repeat(64),
  ): Promise<void> => {
    const last = server;
    server = await libraries[version].serve('Pool', handlers, { ...options, key });
    await last?.[how]();
  };
  await replace(first);
  const pool = libraries[client].connect<typeof Cart>('Pool', options);
  onTestFinished(() => pool.close().then(() => server?.abort()));
  return { pool, replace };
}

test.each(['old', 'current'] as const)(
  'a session of the %s client moves between versions, with its state, keys and streams',
  async (client) => {
    const { pool, replace } = await start(client, 'old');
    const cart = pool.session();
    let count = 0;
    for (const version of ['current', 'old', 'old', 'current'] as const) {
      expect(await Promise.all([cart.add(), cart.add()])).toEqual([++count, ++count]);
      keys.length = 0;
      const items = await all(cart.list(false), async (taken) => {
        if (taken !== 100) return;
        const paid = cart.pay({ cents: 5, note: undefined });
        await until(() => keys.length === 1);
        await Promise.all([replace(version), paid]);
      });
      expect(items).toEqual([...Array(200).keys()]);
      expect(keys).toEqual([keys[0], keys[0]]);
      expect(await Promise.all([cart.add(), replace(version, 'drain')])).toEqual([++count, undefined]);
    }
  },
);

test.each(['old', 'current'] as const)(
  'calls without a state of the %s client reach both versions',
  async (client) => {
    const mirror = { echo: (value: unknown) => value };
    const { pool, replace } = await start(client, 'old', mirror);
    for (const version of ['current', 'old'] as const) {
      await replace(version, 'drain');
      for (const value of [undefined, { a: [1, null] }, Uint8Array.of(9, 10)])
        expect(await (pool as unknown as typeof mirror).echo(value)).toEqual(value);
    }
  },
);

test('what old servers would get wrong is refused, and waits for a new one', async () => {
  const { pool, replace } = await start('current', 'old');
  const cart = pool.session();
  const rich = new Map([[1n, new Date(0)]]);
  const refused = [cart.swap(rich), cart.save(), cart.add(undefined, { key: 'k' })];
  expect(await Promise.all(refused.map(failureOf))).toEqual(refused.map(() => ['old-server', false]));
  expect(await cart.add()).toBe(1);
  const spliced = all(cart.list(true), (taken) => taken === 100 && replace('old'));
  expect(await failureOf(spliced)).toEqual(['stream-diverged', undefined]);
  await replace('current');
  await cart.swap(rich);
  await replace('old');
  expect((await failureOf(cart.swap(1, { timeoutMs: 500 })))[0]).toBe('timeout');
  await replace('current');
  expect(await cart.swap(1)).toEqual(rich);
});

test('an old client gets an error for a value that it cannot read, and the new key for a state that it only reads', async () => {
  const { pool, replace } = await start('old', 'current');
  const cart = pool.session();
  await cart.add();
  for (const digits of [['1', '2'], ['2', '1'], ['2']]) {
    await replace('current', 'drain', digits.map((digit) => digit.repeat(64)).join());
    await expect(cart.tags()).rejects.toMatchObject({ code: 'not-data' });
  }
  expect(await cart.add()).toBe(2);
});
