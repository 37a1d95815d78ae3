// Streams without steps that run again after a failover, and the rules of `call.received`.
import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import type { Call, Methods, Pool } from '../../src/index.ts';
import { never } from '../../../pool/src/waiting.ts';
import { all, servedPool } from '../calls-world.ts';

class Meter {
  price = 1;
  text = '';
  raise(): void {
    this.price++;
  }
  view(): string {
    return this.text;
  }
  async *words(_: undefined, { attempt, received }: Call): AsyncGenerator<string> {
    const words = attempt === 1 ? ['a', 'b', 'c'] : ['x', 'y', 'z'];
    for (const word of words.slice(received)) yield await turn(word);
  }
  async *lines(effect: string, call: Call): AsyncGenerator<number | string> {
    for (let line = call.received; line < 2; line++) {
      if (effect === 'changes the state') this.text += 'line';
      yield await turn(effect === 'uses its key' ? call.key : line);
    }
    if (effect === 'changes the state at its end') this.text = 'read';
  }
  /** A second run knows before its first line that it continues, so it can wait for its reader. */
  prices(_: undefined, call: Call): AsyncGenerator<number> {
    return this.pricesFrom(call.received);
  }
  async *pricesFrom(first: number): AsyncGenerator<number> {
    for (let page = first; page < 3; page++) yield await Promise.resolve(this.price);
  }
  /** Its items are the same in each run, but its changes depend on the price. */
  async *bill(): AsyncGenerator<number> {
    for (let at = 0; at < 3; at++) {
      this.text += String(this.price);
      yield await Promise.resolve(at);
    }
  }
  /** It overwrites the price before it reads that. */
  async *billAt(price: number): AsyncGenerator<number> {
    this.price = price;
    yield* this.bill();
  }
}

describe('a stream that reads call.received', () => {
  test.each(['class', 'object'])(
    'of a served %s continues behind the items that its reader has',
    async (kind) => {
      const { pool, replace } = await servedPool<object>(kind === 'class' ? Meter : new Meter(), {
        mapItems: (item, { attempt }) => (item === 'c' && attempt === 1 ? never() : item),
      });
      const meter = (kind === 'class'
        ? (pool as Pool<typeof Meter>).session()
        : pool) as unknown as Methods<Meter>;
      expect(await all(meter.words(), (count) => count === 2 && replace('abort'))).toEqual(['a', 'b', 'z']);
    },
  );

  test.each(['changes the state', 'changes the state at its end', 'uses its key'])(
    'fails without a failover if it %s',
    async (effect) => {
      const meter = (await servedPool(Meter)).pool.session();
      expect(await all(meter.lines('only reads'))).toEqual([0, 1]);
      await expect(all(meter.lines(effect))).rejects.toThrow("a stream that reads 'call.received'");
      expect(await meter.view()).toBe('');
    },
  );

  test('keeps pace with its reader in a second run', async () => {
    const { pool, replace } = await servedPool(Meter);
    const meter = pool.session();
    const prices = await all(
      meter.prices(),
      (count) => count === 2 && replace('abort').then(() => meter.raise()),
    );
    expect(prices).toEqual([1, 1, 2]);
  });
});

test('a second run that makes the same changes commits them once', async () => {
  const { pool, replace } = await servedPool(Meter);
  const meter = pool.session();
  expect(await all(meter.bill(), (count) => count === 2 && replace('abort'))).toEqual([0, 1, 2]);
  expect(await meter.view()).toBe('111');
});

test('a second run that would make other changes for the same items fails, and commits nothing', async () => {
  const { pool, replace } = await servedPool(Meter);
  const meter = pool.session();
  const items = all(meter.bill(), (count) => count === 2 && meter.raise().then(() => replace('abort')));
  await expect(items).rejects.toMatchObject({ code: 'stream-diverged' });
  expect(await meter.view()).toBe('');
});

test('a second run may overwrite a field that another call has changed since', async () => {
  const { pool, replace } = await servedPool(Meter);
  const meter = pool.session();
  const items = all(meter.billAt(7), (count) => count === 2 && meter.raise().then(() => replace('abort')));
  expect([await items, await meter.view()]).toEqual([[0, 1, 2], '777']);
});

test('a stream that runs again at a new version does not make a field of its setter', async () => {
  class Before {
    last = -1;
    async *count(): AsyncGenerator<number> {
      for (let item = 0; item < 3; item++) yield await Promise.resolve((this.last = item));
    }
    view(): number[] {
      return [this.last];
    }
  }
  class After {
    seen: number[] = [];
    get last(): number {
      return this.seen.at(-1) ?? -1;
    }
    set last(item: number) {
      this.seen = [item];
    }
    async *count(): AsyncGenerator<number> {
      for (let item = 0; item < 3; item++) yield await Promise.resolve((this.last = item));
    }
    view(): number[] {
      return this.seen;
    }
  }
  const { pool, deploy } = await servedPool(Before);
  const counter = pool.session();
  expect(await all(counter.count(), (count) => count === 2 && deploy(After))).toEqual([0, 1, 2]);
  expect(await counter.view()).toEqual([2]);
});
