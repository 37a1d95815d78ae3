// What named sessions ask of their store.
import { setTimeout as sleep } from 'node:timers/promises';
import { deferred } from '@rserpool/pool/internal';
import { abandon, type Store, unfinished } from 'rserpool/rpc';
import { describe, expect, test } from 'vitest';
import { readAll, verdictOf } from '../steps/stop-support.ts';
import { accountPool } from './accounts.ts';
import type { MemoryStore } from './memory-store.ts';

const patient = { timeoutMs: 60_000 };
const lengthOf = (values: readonly string[]): number => values.join('').length;
const sideEntriesOf = ({ entries }: MemoryStore): string[] =>
  [...entries].filter(([name]) => name.startsWith('#')).map(([, { value }]) => value);

function withDelete(store: MemoryStore): Store {
  const remove = (name: string): Promise<boolean> => Promise.resolve(store.entries.delete(name));
  return Object.assign(store, { delete: remove });
}

test('a store whose writes take longer than a lease allows still serves steps', async () => {
  const { open, store, runs } = await accountPool();
  store.beforeWrite = () => sleep(4_100, undefined);
  const [reads] = await store.costOf(() => open(patient).collect(1));
  expect([reads, runs.length, await open().read()]).toEqual([1, 1, ['collected 2000']]);
});

test('a silent store gets 64 operations, and the other calls are refused', async () => {
  const { holder, store } = await accountPool();
  const outage = deferred();
  let gets = 0;
  const get: Store['get'] = (name) => (gets++, outage.promise.then(() => store.get(name)));
  const client = holder({ store: { get, set: store.set.bind(store) }, ...patient });
  const calls = Array.from({ length: 100 }, (_, id) =>
    client
      .session({ id: `a${id}` })
      .add('tea')
      .catch(verdictOf),
  );
  const { 'store-failed': failed, overloaded } = Object.groupBy(await Promise.all(calls), String);
  expect([gets, failed?.length, overloaded?.length]).toEqual([64, 64, 36]);
  outage.resolve();
  expect(await client.session({ id: 'a99' }).add('tea')).toBe(1);
});

test('300 changes of one session at once take turns in their holder', async () => {
  const { holder, store } = await accountPool();
  const client = holder(patient);
  let counts: number[] = [];
  const [reads, writes] = await store.costOf(async () => {
    counts = await Promise.all(Array.from({ length: 300 }, () => client.session({ id: 'a1' }).add('x')));
  });
  expect(new Set(counts).size).toBe(300);
  expect(reads).toBeLessThan(620);
  expect(writes).toBeLessThan(320);
});

describe('a long call', () => {
  test('writes its journal once, and the state twice', async () => {
    const { open, store } = await accountPool();
    const account = open({ store: withDelete(store), ...patient });
    await account.add('x'.repeat(100_000));
    const [state = ''] = store.written.splice(0);
    await account.collect(200);
    expect(lengthOf(store.written)).toBeLessThan(2.02 * state.length + 2 * 200 * 2_000);
    store.written.length = 0;
    expect(await readAll(account.talk(500))).toHaveLength(500);
    expect(store.written.filter((value) => value.length > 50_000)).toHaveLength(2);
    expect(sideEntriesOf(store)).toEqual([]);
    expect(store.entries.get('Pool/a1')?.value).toMatch(/^\{"version":1,/);
  });

  test.each(['resumed', 'finished', 'abandoned'])(
    'can be %s by another holder, and leaves no data',
    async (how) => {
      const { open, store, during, runs } = await accountPool();
      during['part 30'] = () => Promise.reject(new Error('down'));
      await open(patient).collect(40).catch(verdictOf);
      during['part 30'] = undefined;
      expect(lengthOf(sideEntriesOf(store))).toBeGreaterThan(40_000);
      const found = await unfinished(open());
      expect([found?.method, found?.input]).toEqual(['collect', 40]);
      if (how === 'resumed') expect(await found?.resume()).toBe(80_000);
      if (how === 'abandoned') await abandon(open());
      await open(patient).add('milk');
      expect([await open().read(), runs.length]).toEqual(
        how === 'abandoned' ? [['milk'], 31] : [['collected 80000', 'milk'], 41],
      );
      expect(new Set(sideEntriesOf(store))).toEqual(new Set(['{"version":2,"isRemoved":true}']));
    },
  );

  test.each([
    ['#journal/', 'state-refused, unfinished'],
    ['#call/', 80_000],
  ])('is not finished unasked if its %s entries are gone', async (prefix, resumed) => {
    const { open, store, during } = await accountPool();
    during['part 30'] = () => Promise.reject(new Error('down'));
    await open(patient).collect(40).catch(verdictOf);
    during['part 30'] = undefined;
    for (const name of store.entries.keys()) if (name.startsWith(prefix)) store.entries.delete(name);
    expect(await open().add('milk').catch(verdictOf)).toBe('unfinished');
    expect(await (await unfinished(open()))?.resume().catch(verdictOf)).toBe(resumed);
    await abandon(open());
    expect((await open().add('milk')) > 0).toBe(true);
  });
});
