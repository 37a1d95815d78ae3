import { Readable } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { inspect } from 'node:util';
import { AsyncLocalStorage } from 'node:async_hooks';
import { expect, test } from 'vitest';
import { CallError } from '../../src/index.ts';
import type { Call, ItemMapper, ServerHook } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { all, failureOf } from '../calls-world.ts';
import { servedPool } from './deprecated-world.ts';

const numbers = {
  ping: () => 'pong',
  async *list(): AsyncGenerator<number> {
    for (const number of [1, 2, 3, 4]) yield await turn(number);
  },
  async *rest(_: undefined, { received }: Call): AsyncGenerator<number> {
    for (const number of [1, 2, 3, 4].slice(received)) yield await turn(number);
  },
};

type Items = AsyncIterable<unknown>;
async function* hidden(items: unknown): AsyncGenerator {
  for await (const item of items as Items) yield typeof item;
}
const isStream = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && Symbol.asyncIterator in value;
const after =
  (use: (result: unknown) => unknown): ServerHook =>
  async (_, next) =>
    use(await next());

test.each<[string, (result: unknown) => unknown]>([
  ['wraps', (result) => (isStream(result) ? hidden(result) : result)],
  ['wraps without a test', (result) => (result === 'pong' ? result : hidden(result))],
  ['collects', (result) => (result === 'pong' ? result : all(result as Items).catch(() => undefined))],
  ['maps', (result) => (result instanceof Readable ? result.map(String) : result)],
  ['forbids', (result) => (isStream(result) ? Promise.reject(new CallError('forbidden', '')) : result)],
])('a hook that %s a stream fails the call, and no further stream passes', async (_, use) => {
  const { pool } = await servedPool(numbers, { around: [after(use), async (_call, next) => await next()] });
  await expect(all(pool.list())).rejects.toThrow("'mapItems'");
  await expect(pool.rest()[Symbol.asyncIterator]().next()).rejects.toThrow("'mapItems'");
  expect(await pool.ping()).toBe('pong');
});

test('a stream that is under way stops as soon as its hook turns out to be a filter', async () => {
  const goOn = deferred();
  const follow = async function* (): AsyncGenerator<string> {
    yield 'first';
    await goOn.promise;
    yield 'second';
  };
  const { pool } = await servedPool({ follow, list: () => Readable.from([]) }, { around: after(hidden) });
  const items = pool.follow()[Symbol.asyncIterator]();
  await items.next();
  expect(await failureOf(all(pool.list()))).toEqual(['failed', true]);
  goOn.resolve();
  await expect(items.next()).rejects.toThrow("'mapItems'");
});

test('hooks that print, copy or cache the result of a stream add no item', async () => {
  const printed: unknown[] = [];
  let cached: unknown;
  const hooks: Record<string, ServerHook> = {
    prints: after((result) => {
      printed.push(String(result), inspect(result), JSON.stringify(result), Object.keys(result ?? {}).length);
      return result;
    }),
    tests: after((result) => (isStream(result) ? result : [result])),
    stamps: after((result) => result && { ...result, server: 'a' }),
    changes: after((result) => result && Object.assign(result, { server: 'a' })),
    clones: after((result) => structuredClone(result)),
    serialises: after((result) => JSON.stringify(result)),
    rebuilds: after((result) => result && Object.fromEntries(Object.entries(result))),
    caches: async (_, next) => (cached ??= await next()),
  };
  const around: ServerHook = (call, next) => hooks[call.meta['hook'] ?? '']?.(call, next);
  const { pool } = await servedPool(numbers, { around });
  for (const hook of [...Object.keys(hooks), 'caches'])
    expect(await all(pool.list(undefined, { meta: { hook } })), hook).toEqual([1, 2, 3, 4]);
  expect(printed).toEqual(['undefined', 'undefined', 'null', 0]);
});

test("an envelope around the end of a stream reaches the client's hook", async () => {
  const { newClient } = await servedPool(numbers, { around: after((data) => ({ data })) });
  const pool = newClient({ around: async (_, next) => ((await next()) as { data: unknown }).data });
  expect([await pool.ping(), await all(pool.list())]).toEqual(['pong', [1, 2, 3, 4]]);
});

test('a hook that takes the end of a stream for data fails once, and then gets undefined', async () => {
  const { pool } = await servedPool(numbers, {
    around: after((text) => (text as string | undefined)?.trim()),
  });
  await expect(all(pool.list())).rejects.toThrow('trim');
  expect(await all(pool.list())).toEqual([1, 2, 3, 4]);
});

test.each([undefined, '0.1'] as const)(
  'mapItems changes and drops items, also across a failover (compatibility %s)',
  async (compatibility) => {
    const goOn = deferred();
    const mapItems: ItemMapper = async (item, { method, attempt }) => {
      if (item === 4 && attempt === 1) await goOn.promise;
      return item === 2 ? undefined : `${method} ${String(item)}`;
    };
    const { pool, replace } = await servedPool(numbers, { mapItems, compatibility });
    const items = await all(
      pool.list(),
      (count) => count === 2 && replace('abort').then(() => goOn.resolve()),
    );
    expect([items, await pool.ping()]).toEqual([['list 1', 'list 3', 'list 4'], 'pong']);
    await expect(all(pool.rest())).rejects.toThrow(
      "cannot drop items of a stream that reads 'call.received'",
    );
  },
);

test('mapItems runs inside the hooks, and its error undoes the stream', async () => {
  class Meter {
    count = 0;
    async *run(): AsyncGenerator<number> {
      for (;;) yield await turn(++this.count);
    }
    read(): number {
      return this.count;
    }
  }
  const seen: unknown[] = [];
  const { pool } = await servedPool(Meter, {
    around: (_, next) => next().catch((error: unknown) => void seen.push(String(error))),
    mapItems: (item) => (item === 3 ? Promise.reject(new Error('secret')) : item),
  });
  const meter = pool.session();
  expect([await all(meter.run()), seen, await meter.read()]).toEqual([[1, 2], ['Error: secret'], 0]);
});

test('a stream runs inside its hooks, which can also change its items', async () => {
  const user = new AsyncLocalStorage<string>();
  const seen: unknown[] = [];
  const around: ServerHook[] = [
    (_, next) => user.run('anna', next).catch((error: unknown) => void seen.push(String(error))),
    async function* (_, next) {
      for await (const item of (await next()) as AsyncIterable<string>) yield item.toUpperCase();
    },
  ];
  const names = {
    async *list() {
      yield await turn(user.getStore());
      throw new Error('late');
    },
  };
  expect(await all((await servedPool(names, { around })).pool.list())).toEqual(['ANNA']);
  expect(seen).toEqual(['Error: late']);
  user.disable();
});
