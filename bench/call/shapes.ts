// What the calls of the benchmark carry.
const products = (count: number) =>
  Array.from({ length: count }, (_, id) => ({
    id,
    sku: `SKU-${id}`,
    name: `Product number ${id}`,
    cents: 100 + id,
    tags: ['new', 'sale'],
    stock: { shop: id % 7, depot: id % 91 },
  }));

const answers = {
  tiny: 1,
  'list 2 kB': products(20),
  'list 100 kB': products(900),
  'text 500 kB': 'lorem ipsum '.repeat(42_000),
};

/** The name of an answer, or of a state that the call changes. */
export type Shape = keyof typeof answers | keyof typeof states;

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

export const states = { counter: Counter, 'cart of 50': Cart };

export const isState = (shape: Shape): shape is keyof typeof states => shape in states;

/** A system without sessions gets the state from its caller, and returns it. */
export interface Request {
  readonly shape: Shape;
  readonly state?: object | undefined;
}

export function answer({ shape, state }: Request): unknown {
  if (!isState(shape)) return answers[shape];
  change(shape, state);
  return state;
}

/** @param state as plain data */
export function change(shape: keyof typeof states, state: unknown): number {
  return states[shape].prototype.change.call(state);
}

export type Call = (shape: Shape, visitor: number) => Promise<unknown>;

/** The calls of a system without sessions. */
export function withStateAlong(call: (request: Request) => Promise<unknown>): Call {
  const held = new Map(Object.entries(states).map(([shape, State]) => [shape, new State()]));
  for (const state of held.values()) state.change();
  return (shape) => call({ shape, state: held.get(shape) });
}

/** A service that gives these answers, and how to call it. */
export interface System {
  /** A program that it needs, with its arguments except `--port`. */
  readonly daemon?: readonly string[];
  /** @param address of the daemon, or else a free one @returns where clients connect to */
  serve(address: string): Promise<string>;
  connect(address: string): Promise<Call>;
}
