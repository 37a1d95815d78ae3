// Results that run code of the program, and programs that have changed built-ins.
import type { Case, Setting } from './both-forms.ts';

const rows = (): object[] =>
  [1, 2].map((id) => ({
    id,
    name: `row ${id}`,
    at: new Date(id),
    tags: ['a', -0],
    none: undefined,
    get: id,
  }));

const getter: PropertyDescriptor = { get: () => 7, enumerable: true, configurable: true };
const hiddenGetter: PropertyDescriptor = { ...getter, enumerable: false };

function revoked(): object {
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  return proxy;
}

const nested = (depth: number): object => (depth === 1 ? [] : [nested(depth - 1)]);
const withProperty = Object.defineProperty<object>;
const withPrototype = (value: object, prototype: object | null) =>
  Object.setPrototypeOf(value, prototype) as object;
const toJson: PropertyDescriptor = { value: () => 'other', configurable: true };
const longList = (): number[] => Array.from({ length: 100 }, (_, index) => index);
const { rawJSON = (): object => ({}) } = JSON as { rawJSON?: (text: string) => object };

class Row {
  id = 1;
}

/** Each follows some plain rows, so that an attempt to pack fails late. */
const oddValues: Record<string, () => unknown> = {
  'a getter': () => withProperty({ a: 1 }, 'b', getter),
  'a getter that throws': () => ({
    get a(): never {
      throw new Error('unreadable');
    },
  }),
  'a setter alone': () => withProperty({}, 'a', { set: () => undefined, enumerable: true }),
  'a setter alone for an item': () => withProperty([1], 0, { set: () => undefined }),
  'a hidden getter': () => withProperty({}, 'a', hiddenGetter),
  'a getter for an item': () => withProperty([1, 2], 1, getter),
  'a getter on an array': () => withProperty([1], 'total', getter),
  'a getter on a date': () => withProperty(new Date(1), 'getTime', getter),
  'a getter for toJSON': () => withProperty({}, 'toJSON', hiddenGetter),
  'a getter that deletes a later property': () => ({
    get a() {
      return Reflect.deleteProperty(this, 'b');
    },
    b: 1,
    c: 2,
  }),
  'a hidden toJSON': () => withProperty({ a: 1 }, 'toJSON', toJson),
  'an array with toJSON': () => withProperty([1], 'toJSON', toJson),
  'a date with a property': () => Object.assign(new Date(1), { zone: 'UTC' }),
  'an array with a property': () => Object.assign([1], { total: 1 }),
  'a long array with a property': () => Object.assign(longList(), { total: 1 }),
  'a long array with a hole and a property': () => Object.assign(longList(), { length: 101, total: 1 }),
  'a long array with a hole': () => Object.assign(longList(), { length: 101 }),
  'an array with a negative index': () => Object.assign([1], { [-1]: 1 }),
  'a hidden item beside a property': () =>
    withProperty(Object.assign([1], { total: 1 }), 0, { enumerable: false }),
  'a proxy of a record': () => new Proxy({ a: 1 }, {}),
  'a proxy of an array': () => new Proxy([1], {}),
  'a proxy of a date': () => new Proxy(new Date(1), {}),
  'a revoked proxy': revoked,
  'a proxy as the prototype': () => withPrototype({ a: 1 }, new Proxy({}, {})),
  'a proxy as the prototype of an array': () => withPrototype([1], new Proxy([], {})),
  'a symbol key': () => ({ [Symbol.iterator]: 1 }),
  'a hidden symbol key': () => withProperty({ a: 1 }, Symbol.iterator, { value: 1 }),
  'a hidden key': () => withProperty({ a: 1 }, 'b', { value: 1 }),
  'a frozen record': () => Object.freeze({ a: Object.freeze([NaN]) }),
  'a hole': () => Object.assign([], { 1: 1 }),
  'a billion holes': () => Object.assign([], { length: 1e9 }),
  'an invalid date': () => new Date(NaN),
  'the first and last dates of four digits': () => [
    new Date(-62_167_219_200_000),
    new Date(253_402_300_799_999),
  ],
  'a date after 9999': () => new Date(253_402_300_800_000),
  'a date before 0': () => new Date(-62_167_219_200_001),
  'an heir of Date': () => withPrototype({}, Date.prototype),
  'an heir of Array': () => withPrototype({}, Array.prototype),
  'an array without a prototype': () => withPrototype([1], null),
  'a date as a record': () => withPrototype(new Date(1), Object.prototype),
  'raw JSON': () => rawJSON('1e1000'),
  'an instance': () => new Row(),
  'a shared record': () => Array<object>(2).fill({}),
  'a shared date': () => Array<object>(2).fill(new Date(1)),
  'a shared record with members': () => Array<object>(2).fill({ tags: ['a'], stock: { shop: 1 } }),
  'a record beside its own member': () => {
    const stock = { shop: 1 };
    return [{ stock }, stock];
  },
  'a cycle': () => {
    const items: unknown[] = [];
    items.push(items);
    return items;
  },
  'half a surrogate pair': () => '\ud83d',
  'strings of many lengths beside an emoji': () =>
    [10, 11, 64, 65, 5_000].flatMap((length) =>
      ['a', 'é', '€', '😀', '\ufeff'].map((first) => first.padEnd(length, 'x')),
    ),
  'a pair in two long strings': () => ['\ud83d'.padStart(200), '\ude00'.padEnd(200)],
  'a pair in two strings': () => ['\ud83d', '\ude00'],
  'a pair in a key and its value': () => ({ '\ud83d': '\ude00' }),
  'a dictionary': () => Object.fromEntries(Array.from({ length: 200 }, (_, index) => [`key${index}`, index])),
  'a wide record': () =>
    Object.fromEntries(Array.from({ length: 128 }, (_, index) => [`key${index}`, index])),
  'many shapes': () =>
    Array.from({ length: 2_000 }, (_, index) => ({
      [`a${index % 30}`]: 1,
      [`b${index % 67}`]: 1,
      [`c${index}`]: 1,
    })),
  ...Object.fromEntries(
    [99, 100, 1_000].map((depth) => [`${depth} arrays in each other`, () => nested(depth)]),
  ),
};

function replacing(owner: object, key: PropertyKey, property: PropertyDescriptor): Setting {
  return () => {
    const before = Object.getOwnPropertyDescriptor(owner, key);
    const restored = before && withPrototype(before, null);
    Object.defineProperty(owner, key, { ...property, configurable: true });
    return () => {
      if (restored === undefined) Reflect.deleteProperty(owner, key);
      else Object.defineProperty(owner, key, restored);
    };
  };
}

const trap: PropertyDescriptor = { set: () => undefined };
const OriginalDate = Date;

const settings: Record<string, Setting> = {
  'Object.prototype.toJSON': replacing(Object.prototype, 'toJSON', toJson),
  'Array.prototype.toJSON': replacing(Array.prototype, 'toJSON', toJson),
  'BigInt.prototype.toJSON': replacing(BigInt.prototype, 'toJSON', toJson),
  'String.prototype.toJSON': replacing(String.prototype, 'toJSON', toJson),
  'the Date of fake timers': replacing(globalThis, 'Date', { value: class Date extends OriginalDate {} }),
  'an enumerable property of all objects': replacing(Object.prototype, 'extra', getter),
  'a setter of all objects': replacing(Object.prototype, 'name', trap),
  'a setter of all objects for an index': replacing(Object.prototype, 777, trap),
  'a read-only property of all objects': replacing(Object.prototype, 'name', { value: 'fixed' }),
  'Object.prototype.get': replacing(Object.prototype, 'get', { value: () => 1 }),
};

/** Also has the index 777. */
const longRows = (): object => [
  { rows: rows() },
  ...[0, 0.5].map((item) => Array.from({ length: 800 }, () => item)),
];

export const oddPrograms: Record<string, Case> = {
  ...Object.fromEntries(
    Object.entries(oddValues).map(([name, make]) => [name, { make: () => [...rows(), make()] }]),
  ),
  ...Object.fromEntries(
    Object.entries(settings).flatMap(([name, setting]): [string, Case][] => [
      [`a server with ${name}`, { make: longRows, server: setting }],
      [`a client with ${name}`, { make: longRows, client: setting }],
    ]),
  ),
  'a byte order mark at the start': { make: () => ['\ufeffa'] },
  'a getter, at a server with Object.prototype.value': {
    make: () => withProperty({}, 'a', getter),
    server: replacing(Object.prototype, 'value', { value: 7 }),
  },
};
