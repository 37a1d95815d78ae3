// What a stream has changed is looked up at each of its items.
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { KeptState } from '../src/server/kept-state.ts';
import { WorkingState } from '../src/server/working-state.ts';
import { anyValue } from './any-value.ts';

class Shop {
  rows = Array.from({ length: 200 }, (_, id) => ({ id, tags: ['new'], at: new Date(id), price: 0 }));
  bySku = new Map([['a', { count: 1 }]]);
  seen = new Set(['a']);
  photo = Buffer.from([1, 2, 3]);
  memory = new ArrayBuffer(4);
  bare = Object.assign(Object.create(null) as Record<string, number>, { a: NaN });
  slots = Array<unknown>(3);
  gaps = [undefined];
  position = 0;
  current: unknown = undefined;
}

function streamOf<State extends object>(defaults: () => State) {
  const kept = new KeptState(defaults);
  const state = new WorkingState(kept, kept.read());
  const changedNames = () => [...(state.changesSoFar()?.keys() ?? ['no data'])].sort();
  return { kept, state, object: state.object as State, changedNames };
}

const rowOf = ({ rows }: Shop, index: number) => rows[index] ?? expect.unreachable();

test.each<[string, string, (shop: Shop) => unknown]>([
  ['a member', 'rows', (shop) => rowOf(shop, 150).id++],
  ['0 to -0', 'rows', (shop) => (rowOf(shop, 150).price = -0)],
  ['an added member', 'rows', (shop) => Object.assign(rowOf(shop, 199), { note: undefined })],
  ['a deleted member', 'rows', (shop) => Reflect.deleteProperty(rowOf(shop, 7), 'price')],
  ['an inner array', 'rows', (shop) => rowOf(shop, 7).tags.push('sale')],
  ['the order of items', 'rows', (shop) => shop.rows.reverse()],
  ['a date', 'rows', (shop) => rowOf(shop, 7).at.setTime(0)],
  ['a value in a Map', 'bySku', (shop) => Object.assign(shop.bySku.get('a') ?? {}, { count: 2 })],
  ['a Map', 'bySku', (shop) => shop.bySku.clear()],
  ['a Set', 'seen', (shop) => shop.seen.add('b')],
  ['a Buffer', 'photo', (shop) => shop.photo.fill(0, 2)],
  ['an ArrayBuffer', 'memory', (shop) => new Uint8Array(shop.memory).fill(1)],
  ['a record without a prototype', 'bare', (shop) => (shop.bare.a = 1)],
  ['a field', 'position', (shop) => shop.position++],
  ['a new field', 'extra', (shop) => Object.assign(shop, { extra: 1 })],
  ['a deleted field', 'position', (shop) => Reflect.deleteProperty(shop, 'position')],
  ['a removed prototype', 'rows', (shop) => Reflect.setPrototypeOf(rowOf(shop, 7), null)],
  ['a filled hole', 'slots', (shop) => shop.slots.fill(undefined)],
  ['a new hole', 'gaps', (shop) => Reflect.deleteProperty(shop.gaps, 0)],
  ['an array used as a dictionary', 'no data', (shop) => Object.assign(shop.slots, { word: 1 })],
  ['a property of a long array', 'no data', (shop) => Object.assign(shop.rows, { total: 1 })],
  ['a property of a date', 'no data', (shop) => Object.assign(rowOf(shop, 7).at, { zone: 'UTC' })],
  ['a function', 'no data', (shop) => (shop.current = Math.abs)],
])('a change between two items is found: %s', (_, name, change) => {
  for (const isUsedFirst of [true, false]) {
    const { object, changedNames } = streamOf(() => new Shop());
    if (isUsedFirst) expect(object.rows).toHaveLength(200);
    expect([changedNames(), changedNames()]).toEqual([[], []]);
    change(object);
    expect([changedNames(), changedNames()]).toEqual([[name], [name]]);
  }
});

test('an equal copy is no change, and a later write to it is one', () => {
  const { object, changedNames } = streamOf(() => new Shop());
  expect(changedNames()).toEqual([]);
  object.rows = structuredClone(object.rows);
  expect(changedNames()).toEqual([]);
  rowOf(object, 3).id++;
  expect(changedNames()).toEqual(['rows']);
});

test.each<[string, number, (shop: Shop, index: number) => unknown]>([
  ['only reads', 1, (shop, index) => rowOf(shop, index).id],
  [
    'keeps a cursor',
    1,
    (shop, index) => Object.assign(shop, { position: index + 1, current: rowOf(shop, index) }),
  ],
  ['marks each row', 1, (shop, index) => rowOf(shop, index).price++],
  ['begins to count later', 2, (shop, index) => (shop.position = Math.max(0, rowOf(shop, index).id - 100))],
])('a stream that %s encodes its state %d times for 200 items', (_, times, forItem) => {
  const { kept, state, object } = streamOf(() => new Shop());
  const encode = vi.spyOn(kept, 'fieldsOf');
  for (let index = 0; index < 200; index++) {
    forItem(object, index);
    state.changesSoFar();
  }
  expect(encode).toHaveBeenCalledTimes(times);
});

test("another call's commit is not the stream's change, and writes to its value are", () => {
  const { kept, state, object, changedNames } = streamOf(() => new Shop());
  object.position++;
  expect(changedNames()).toEqual(['position']);
  const other = new WorkingState(kept, kept.read());
  (other.object as Shop).seen.add('b');
  expect(other.commit(true)).toBeUndefined();
  expect(state.refresh()).toEqual(['seen']);
  expect(changedNames()).toEqual(['position']);
  object.seen.add('c');
  expect(changedNames()).toEqual(['position', 'seen']);
});

test('any value is found unchanged without being encoded again', async () => {
  await fc.assert(
    fc.property(anyValue, (value) => {
      const { kept, changedNames } = streamOf(() => ({ value }));
      const first = changedNames();
      const encode = vi.spyOn(kept, 'fieldsOf');
      expect(changedNames()).toEqual(first);
      expect(encode).not.toHaveBeenCalled();
    }),
  );
});
