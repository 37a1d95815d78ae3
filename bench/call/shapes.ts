// What the calls of the benchmark carry.
export const key = 'ab'.repeat(32);
export const redisServer = (host: string): string[] => ['redis-server', '--bind', host, '--save', ''];

export const products = (count: number): { cents: number }[] =>
  Array.from({ length: count }, (_, id) => ({
    id,
    sku: `SKU-${id}`,
    name: `Product number ${id}`,
    cents: 100 + id,
    tags: ['new', 'sale'],
    stock: { shop: id % 7, depot: id % 91 },
  }));

/** As a database driver returns them. */
const customerRows = (count: number): object[] =>
  Array.from({ length: count }, (_, id) => ({
    id,
    name: `Customer ${id}`,
    isActive: id % 2 === 0,
    note: null,
    createdAt: new Date(1.7e12 + id * 100_000_007),
    updatedAt: new Date(1.8e12 + id * 1_000_003),
  }));

const scattered = (number: number): number => Math.imul(number + 1, 0x9e3779b1) >>> 0;
const hex = (number: number): string => scattered(number).toString(16).padStart(8, '0');
/** Made once, since that would take a tenth of a call. */
const orderIds = Array.from({ length: 250 }, (_, id) => [0, 1, 2, 3].map((part) => hex(id + part)).join('-'));
const customers = [
  'Jürgen Müller',
  'Zoë Lefèvre',
  '山田 太郎',
  'Ольга Петрова',
  'John Smith',
  'Emily Clark 🎉',
];

/** Nested, with nulls, dates, decimals, and text beyond ASCII. */
const orders = (count: number): object[] =>
  Array.from({ length: count }, (_, id) => ({
    id: orderIds[id],
    customer: {
      name: customers[id % customers.length],
      email: `user${scattered(id) % 99_991}@example.org`,
      phone: id % 3 === 0 ? `+49 30 ${scattered(id) % 9_999_999}` : null,
    },
    status: ['paid', 'shipped', 'cancelled'][id % 3],
    total: (scattered(id) % 99_999) / 100,
    coupon: id % 5 === 0 ? 'SPRING' : null,
    createdAt: new Date(1.7e12 + scattered(id)),
    shippedAt: id % 3 === 1 ? new Date(1.71e12 + scattered(id)) : null,
    lines: Array.from({ length: 1 + (id % 3) }, (_, line) => ({
      sku: `SKU-${scattered(id + line) % 9_999}`,
      quantity: 1 + line,
      price: (scattered(id + line) % 9_999) / 100,
    })),
  }));

const eventFields = ['user', 'path', 'referrer', 'durationMs', 'region', 'plan', 'error', 'retries'];

/** In 256 shapes, since each of eight properties may be absent. */
const events = (count: number): object[] =>
  Array.from({ length: count }, (_, id) => {
    const event: Record<string, unknown> = { type: ['click', 'view', 'buy'][id % 3], at: 1.7e12 + id };
    const present = scattered(id) >>> 9;
    for (const [bit, name] of eventFields.entries())
      if ((present >> bit) % 2 === 1) event[name] = bit % 2 === 1 ? id * bit : `${name}-${id % 50}`;
    return event;
  });

const productsBySku = (count: number): object =>
  Object.fromEntries(
    Array.from({ length: count }, (_, id) => [`SKU-${id}`, { name: `Product number ${id}`, cents: id }]),
  );

const text = 'lorem ipsum '.repeat(42_000);

/** Each call gets fresh objects, as from a real handler. */
const answers = {
  tiny: () => 1,
  'list 2 kB': () => products(20),
  'list 100 kB': () => products(900),
  'list 900 kB': () => products(7_500),
  'events 100 kB': () => events(900),
  'rows with dates 100 kB': () => customerRows(750),
  'orders 100 kB': () => ({ total: 250, items: orders(250) }),
  // The worst case: only its last member shows that it cannot be packed.
  'unpackable 100 kB': () => ({ items: products(900), index: new Map([[1, 2]]) }),
  'dictionary 100 kB': () => productsBySku(1_900),
  'integers 100 kB': () => Array.from({ length: 15_000 }, (_, index) => 100_000 + 7 * index),
  'text 500 kB': () => text,
};

/** The answer to each is a number. */
const inputs = {
  'input of 2 kB': () => products(20),
  'input of 100 kB': () => products(900),
};

export function inputOf(shape: Shape): object[] | undefined {
  return shape in inputs ? inputs[shape as keyof typeof inputs]() : undefined;
}

/** The name of an answer, of an input, of a state that the call changes, or of what the systems of one part do. */
export type Shape =
  | keyof typeof answers
  | keyof typeof inputs
  | keyof typeof states
  | 'cart of 20'
  | 'steps'
  | 'words at once'
  | 'words one by one'
  | 'rows one by one'
  | 'pages of 10 kB';

class Counter {
  count = 0;

  change(): number {
    return (this.count += 1);
  }
}

class Cart {
  items = products(0);

  change(): number {
    if (this.items.length === 0) this.items = products(50);
    const [item = { cents: 0 }] = this.items;
    return (item.cents += 1);
  }
}

class BesideHistory extends Counter {
  history = products(0);

  override change(): number {
    if (this.count === 0) this.history = products(4_250); // 500 kB
    return super.change();
  }
}

export const largeStates = { counter: BesideHistory };
export const states = { counter: Counter, 'cart of 50': Cart };

export const isState = (shape: Shape): shape is keyof typeof states => shape in states;

/** A system without sessions gets the state from its caller, and returns it. */
export interface Request {
  readonly shape: Shape;
  readonly state?: object | undefined;
  readonly input?: readonly object[] | undefined;
}

export function answer({ shape, state, input }: Request): unknown {
  if (input !== undefined) return input.length;
  if (!isState(shape)) return answers[shape as keyof typeof answers]();
  change(shape, state);
  return state;
}

/** @param state as plain data */
export function change(shape: keyof typeof states, state: unknown): number {
  return states[shape].prototype.change.call(state);
}

/** @param count of steps, words or items */
export type Call = (shape: Shape, visitor: number, count: number) => Promise<unknown>;

/** The calls of a system without sessions. */
export function withStateAlong(call: (request: Request) => Promise<unknown>): Call {
  const held = new Map(Object.entries(states).map(([shape, State]) => [shape, new State()]));
  for (const state of held.values()) state.change();
  return (shape) => call({ shape, state: held.get(shape), input: inputOf(shape) });
}

/** A service that gives these answers, and how to call it. */
export interface System {
  /** A program that it needs, with its arguments except `--port`. */
  readonly daemon?: (host: string) => readonly string[];
  /** It needs what `installRivals` brings. */
  readonly isRival?: true;
  /** Ends the processes that `serve` has started. */
  stop?: () => Promise<void>;
  /** @param address of the daemon, or else a free one @returns where clients connect to */
  serve(address: string, clientHost: string): Promise<string>;
  connect(address: string): Promise<Call>;
}
