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

/** Reports each read, and returns another value each time. */
function counting(events: string[], name: string): PropertyDescriptor {
  return { get: () => events.push(name), enumerable: true, configurable: true };
}

function spied<Target extends object>(events: string[], target: Target): Target {
  const traps = Object.getOwnPropertyNames(Reflect).map((name) => [
    name,
    (...args: unknown[]): unknown => {
      events.push(name);
      return Reflect.apply(Reflect.get(Reflect, name) as () => unknown, undefined, args);
    },
  ]);
  return new Proxy(target, Object.fromEntries(traps) as object);
}

function revoked(): object {
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  return proxy;
}

const nested = (depth: number): object => (depth === 1 ? [] : [nested(depth - 1)]);
const withProperty = Object.defineProperty<object>;
const withPrototype = (value: object, prototype: object | null) =>
  Object.setPrototypeOf(value, prototype) as object;
const toJson = (events: string[]): PropertyDescriptor => ({
  value: () => events.push('toJSON'),
  configurable: true,
});
const { rawJSON = (): object => ({}) } = JSON as { rawJSON?: (text: string) => object };

class Row {
  id = 1;
}

/** Each follows some plain rows, so that an attempt to pack fails late. */
const oddValues: Record<string, (events: string[]) => unknown> = {
  'a getter': (events) => withProperty({ a: 1 }, 'b', counting(events, 'b')),
  'a getter that throws': (events) => ({
    get a(): never {
      throw new Error(`read ${events.push('a')}`);
    },
  }),
  'a setter alone': () => withProperty({}, 'a', { set: () => undefined, enumerable: true }),
  'a setter alone for an item': () => withProperty([1], 0, { set: () => undefined }),
  'a hidden getter': (events) => withProperty({}, 'a', { ...counting(events, 'a'), enumerable: false }),
  'a getter for an item': (events) => withProperty([1, 2], 1, counting(events, 'item')),
  'a getter on an array': (events) => withProperty([1], 'total', counting(events, 'total')),
  'a getter on a date': (events) => withProperty(new Date(1), 'getTime', counting(events, 'getTime')),
  'a getter for toJSON': (events) =>
    withProperty({}, 'toJSON', { ...counting(events, 'toJSON'), enumerable: false }),
  'a getter for a constructor': (events) =>
    withProperty([1], 'constructor', { ...counting(events, 'constructor'), enumerable: false }),
  'a getter for a tag': (events) =>
    withProperty(new Date(1), Symbol.toStringTag, { ...counting(events, 'tag'), enumerable: false }),
  'a hidden toJSON': (events) => withProperty({ a: 1 }, 'toJSON', toJson(events)),
  'an array with toJSON': (events) => withProperty([1], 'toJSON', toJson(events)),
  'a date with toJSON': (events) => withProperty(new Date(1), 'toJSON', toJson(events)),
  'an array with its own slice': () => withProperty([NaN], 'slice', { value: 1 }),
  'an array with a property': () => Object.assign([1], { total: 1 }),
  'a hidden item beside a property': () =>
    withProperty(Object.assign([1], { total: 1 }), 0, { enumerable: false }),
  'a proxy of a record': (events) => spied(events, { a: 1 }),
  'a proxy of an array': (events) => spied(events, [1]),
  'a proxy of a date': (events) => spied(events, new Date(1)),
  'a revoked proxy': revoked,
  'a proxy as the prototype': (events) => withPrototype({ a: 1 }, spied(events, {})),
  'a proxy as the prototype of an array': (events) => withPrototype([1], spied(events, [])),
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
  'a boxed number as a record': () => withPrototype(Object(1) as object, Object.prototype),
  'a boxed bigint as a record': () => withPrototype(Object(1n) as object, Object.prototype),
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

function replacing(
  owner: object,
  key: PropertyKey,
  propertyOf: (events: string[]) => PropertyDescriptor,
): Setting {
  return (events) => {
    const before = Object.getOwnPropertyDescriptor(owner, key);
    const restored = before && withPrototype(before, null);
    Object.defineProperty(owner, key, { ...propertyOf(events), configurable: true });
    return () => {
      if (restored === undefined) Reflect.deleteProperty(owner, key);
      else Object.defineProperty(owner, key, restored);
    };
  };
}

/** Replaces a method by one that reports its calls, and changes its result. */
function wrapping(owner: object, name: string, change: (result: never) => unknown): Setting {
  const original = Reflect.get(owner, name) as () => never;
  return replacing(owner, name, (events) => ({
    value(this: unknown, ...args: unknown[]): unknown {
      events.push(typeof args[0] === 'string' ? args[0] : name);
      return change(Reflect.apply(original, this, args) as never);
    },
  }));
}

const trap = (events: string[]): PropertyDescriptor => ({ set: () => void events.push('set') });
const OriginalDate = Date;

const settings: Record<string, Setting> = {
  'Object.prototype.toJSON': replacing(Object.prototype, 'toJSON', toJson),
  'a getter for Object.prototype.toJSON': replacing(Object.prototype, 'toJSON', (events) => ({
    get: () => void events.push('toJSON'),
  })),
  'Array.prototype.toJSON': replacing(Array.prototype, 'toJSON', toJson),
  'BigInt.prototype.toJSON': replacing(BigInt.prototype, 'toJSON', toJson),
  'String.prototype.toJSON': replacing(String.prototype, 'toJSON', toJson),
  'Date.prototype.toJSON': wrapping(Date.prototype, 'toJSON', () => '2020-02-02'),
  toISOString: wrapping(Date.prototype, 'toISOString', (text: string) => text.slice(0, 10)),
  getUTCHours: wrapping(Date.prototype, 'getUTCHours', (hours: number) => hours + 1),
  getTime: wrapping(Date.prototype, 'getTime', () => 0),
  'a tag for dates': replacing(Date.prototype, Symbol.toStringTag, () => ({ value: 'Instant' })),
  'Object.keys': wrapping(Object, 'keys', (keys: string[]) => keys.toSorted()),
  'JSON.stringify': wrapping(JSON, 'stringify', (text: string) => text.replace('row', 'line')),
  'JSON.parse': wrapping(JSON, 'parse', (value: unknown[]) =>
    Array.isArray(value[0]) ? value : [...value, 1],
  ),
  'a proxy of JSON.parse': replacing(JSON, 'parse', (events) => ({ value: spied(events, JSON.parse) })),
  JSON: replacing(globalThis, 'JSON', (events) => ({ value: spied(events, JSON) })),
  Date: replacing(globalThis, 'Date', (events) => ({
    value: class Date extends OriginalDate {
      constructor(time: string) {
        super(time);
        events.push(time);
      }
    },
  })),
  'an enumerable property of all objects': replacing(Object.prototype, 'extra', (events) =>
    counting(events, 'extra'),
  ),
  'a setter of all objects': replacing(Object.prototype, 'name', trap),
  'a setter of all objects for an index': replacing(Object.prototype, 777, trap),
  'a read-only property of all objects': replacing(Object.prototype, 'name', () => ({ value: 'fixed' })),
  'Object.prototype.get': replacing(Object.prototype, 'get', () => ({ value: () => 1 })),
};

/** Also has the index 777. */
const longRows = (): object => [
  { rows: rows() },
  ...[0, 0.5].map((item) => Array.from({ length: 800 }, () => item)),
];

export const oddPrograms: Record<string, Case> = {
  ...Object.fromEntries(
    Object.entries(oddValues).map(([name, make]) => [
      name,
      { make: (events: string[]) => [...rows(), make(events)] },
    ]),
  ),
  ...Object.fromEntries(
    Object.entries(settings).flatMap(([name, setting]): [string, Case][] => [
      [`a server with ${name}`, { make: longRows, server: setting }],
      [`a client with ${name}`, { make: longRows, client: setting }],
    ]),
  ),
  'a byte order mark at the start': { make: () => ['\ufeffa'] },
  'a getter, at a server with Object.prototype.value': {
    make: (events) => withProperty({}, 'a', counting(events, 'a')),
    server: replacing(Object.prototype, 'value', () => ({ value: 7 })),
  },
};
