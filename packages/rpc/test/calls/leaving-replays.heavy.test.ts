// A reader leaves a stream without steps while a second run is still repeating the items that the reader has.
import { once } from 'node:events';
import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import type { Call } from '../../src/index.ts';
import { all, failureOf, servedPool } from '../calls-world.ts';
import { MemoryStore } from '../named/memory-store.ts';
import { appOf } from '../web-app.ts';

const itemsRead = 3;

/** The second run of `count` pauses before the item `pauseAt`, until its call is cancelled or the test releases it. */
function counterOf(pauseAt: number, onCancel: 'continues' | 'returns' | 'says goodbye' = 'continues') {
  const [paused, released] = [Promise.withResolvers<undefined>(), Promise.withResolvers<undefined>()];
  let runs = 0;
  class Counter {
    counted = 0;
    view(): number {
      return this.counted;
    }
    async *count(_: undefined, { signal }: Call): AsyncGenerator<number | string> {
      const isSecondRun = ++runs === 2;
      for (let item = 1; item <= 1_000; item++) {
        if (isSecondRun && item === pauseAt) {
          paused.resolve(undefined);
          await Promise.race([once(signal, 'abort'), released.promise]);
          if (onCancel === 'returns') return;
          if (onCancel === 'says goodbye') yield 'goodbye';
        }
        this.counted++;
        yield await turn(item);
      }
    }
  }
  return { Counter, paused: paused.promise, release: () => released.resolve(undefined) };
}

async function readItems(stream: AsyncIterable<unknown>): Promise<AsyncIterator<unknown>> {
  const items = stream[Symbol.asyncIterator]();
  for (let item = 1; item <= itemsRead; item++) expect((await items.next()).value).toBe(item);
  return items;
}

describe.each(['token', 'named'])('the Node client in a %s session', (kind) => {
  async function replaying(...behaviour: Parameters<typeof counterOf>) {
    const { Counter, paused } = counterOf(...behaviour);
    const { pool, newClient, replace } = await servedPool(Counter);
    const counter =
      kind === 'named' ? newClient({ store: new MemoryStore() }).session({ id: 'a' }) : pool.session();
    const stop = new AbortController();
    const items = await readItems(counter.count(undefined, { signal: stop.signal }));
    await replace('abort');
    await paused;
    return { counter, items, stop };
  }

  test.each([
    [1, 'continues'],
    [2, 'continues'],
    [itemsRead, 'returns'],
    [itemsRead, 'says goodbye'],
  ] as const)(
    "gets 'withdrawn' for a break before item %i is repeated, if the handler %s",
    async (pauseAt, onCancel) => {
      const { counter, items } = await replaying(pauseAt, onCancel);
      const leaving = items.return?.();
      await expect(leaving).rejects.toMatchObject({ code: 'withdrawn' });
      await expect(leaving).rejects.toThrow(/^count: .* after a failover, so its changes .* not committed/);
      expect(await counter.view()).toBe(0);
    },
  );

  test('commits a break if the handler still repeats the last item', async () => {
    const { counter, items } = await replaying(itemsRead);
    await items.return?.();
    expect(await counter.view()).toBe(itemsRead);
  });

  test("gets 'aborted' for a signal, and commits nothing", async () => {
    const { counter, items, stop } = await replaying(2);
    stop.abort();
    expect(await failureOf(items.next())).toEqual(['aborted', undefined]);
    expect(await counter.view()).toBe(0);
  });
});

test('the server of an object counts no error', async () => {
  const { Counter, paused } = counterOf(2);
  const { pool, addServer, removeOldest } = await servedPool(new Counter());
  const stop = new AbortController();
  const items = await readItems(pool.count(undefined, { signal: stop.signal }));
  const server = await addServer({ probes: '127.0.0.1:0' });
  await removeOldest();
  await paused;
  stop.abort();
  expect(await failureOf(all({ [Symbol.asyncIterator]: () => items }))).toEqual(['aborted', undefined]);
  const metrics = await (await fetch(`http://${server.probesAddress}/metrics`)).text();
  expect(metrics).toMatch(/call_outcomes_total.*method="count",outcome="cancelled".*} 1/);
  expect(metrics).not.toMatch(/call_errors_total{.*} [1-9]/);
});

test.each(['token', 'named'])('a browser in a %s session commits a break during a replay', async (kind) => {
  const { Counter, paused, release } = counterOf(2);
  const options = {
    methods: ['view', 'count'],
    ...(kind === 'named' && { store: new MemoryStore(), owner: () => 'ann' }),
  };
  const page = appOf<typeof Counter>(2, options, Counter).open();
  const counter = kind === 'named' ? page.session({ id: 'a' }) : page.session();
  const items = await readItems(counter.count());
  const left = items.return?.();
  await paused;
  release();
  await left;
  expect(await counter.view()).toBe(itemsRead);
});
