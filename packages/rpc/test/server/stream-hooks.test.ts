// What a server's `around` and `mapItems` can do with a stream.
import { AsyncLocalStorage } from 'node:async_hooks';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { Call, ItemMapper, ServerHook } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { all, servedPool } from '../calls-world.ts';

const numbers = {
  ping: () => 'pong',
  async *list(): AsyncGenerator<number> {
    for (const number of [1, 2, 3, 4]) yield await turn(number);
  },
  async *rest(_: undefined, { received }: Call): AsyncGenerator<number> {
    for (const number of [1, 2, 3, 4].slice(received)) yield await turn(number);
  },
};

const after =
  (use: (result: unknown) => unknown): ServerHook =>
  async (_, next) =>
    use(await next());

async function* typesOf(items: unknown): AsyncGenerator<string> {
  for await (const item of items as AsyncIterable<unknown>) yield typeof item;
}

test.each<[string, ServerHook]>([
  ['wraps', after(typesOf)],
  ['collects', after((result) => all(result as AsyncIterable<unknown>))],
  ['puts an envelope around', after((data) => ({ data }))],
  [
    'is a generator over',
    async function* (_, next) {
      yield* (await next()) as AsyncIterable<unknown>;
    },
  ],
])('a hook that %s a stream fails the call, and is told of mapItems', async (_, around) => {
  const { pool } = await servedPool(numbers, { around });
  await expect(all(pool.list())).rejects.toThrow("'mapItems'");
});

test('a hook may print, recognise or keep the end of a stream', async () => {
  const seen: unknown[] = [];
  let kept: unknown;
  const prints = after((result) => {
    seen.push(JSON.stringify([result]), Symbol.for('rserpool.streamEnd') in Object(result));
    return result;
  });
  const keeps: ServerHook = async (_, next) => (kept ??= await next());
  const { pool } = await servedPool(numbers, { around: [keeps, prints] });
  expect([await all(pool.list()), await all(pool.list())]).toEqual(Array(2).fill([1, 2, 3, 4]));
  expect(seen).toEqual(Array(2).fill(['[null]', true]).flat());
});

test('a stream runs in the async context of its hook, which sees its error', async () => {
  const user = new AsyncLocalStorage<string>();
  const seen: string[] = [];
  const around: ServerHook = (_, next) =>
    user.run('anna', next).catch((error: unknown) => void seen.push(String(error)));
  async function* names(): AsyncGenerator<string | undefined> {
    yield await turn('first');
    yield user.getStore();
    throw new Error('late');
  }
  const { pool } = await servedPool({ names }, { around });
  const items: unknown[] = [];
  const read = async (): Promise<void> => {
    for await (const item of pool.names()) items.push(item);
  };
  await expect(read()).rejects.toMatchObject({ code: 'failed' });
  expect([items, seen]).toEqual([['first', 'anna'], ['Error: late']]);
  user.disable();
});

test('mapItems changes and drops items, also across a failover', async () => {
  const goOn = deferred();
  const mapItems: ItemMapper = async (item, { method, attempt }) => {
    if (item === 4 && attempt === 1) await goOn.promise;
    return item === 2 ? undefined : `${method} ${String(item)}`;
  };
  const { pool, replace } = await servedPool(numbers, { mapItems });
  const items = await all(pool.list(), (count) => count === 2 && replace('abort').then(() => goOn.resolve()));
  expect([items, await pool.ping()]).toEqual([['list 1', 'list 3', 'list 4'], 'pong']);
  await expect(all(pool.rest())).rejects.toThrow("cannot drop items of a stream that reads 'call.received'");
});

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
  await expect(all(meter.run())).rejects.toMatchObject({ code: 'failed' });
  expect([seen, await meter.read()]).toEqual([['Error: secret'], 0]);
});
