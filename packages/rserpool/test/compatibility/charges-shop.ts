// Two versions of a cart that charges money in every way that a handler can, and a local object to compare a pool of them with.
import { randomInt, randomUUID } from 'node:crypto';
import { CallError } from '../../src/index.ts';
import type { Call, CallOptions } from '../../src/index.ts';

/** All that a handler does outside of its state. `place` tells the test which charge of the call is meant, and is no part of any key. */
export interface Outside {
  charge(call: ShopCall, input: object, place: string): Promise<void>;
  /** Calls another pool, without an effect. */
  quote(call: ShopCall): Promise<void>;
  readKey(call: ShopCall): void;
  /** The server may die here. */
  hazard(call: ShopCall): Promise<void>;
}
export type ShopCall = Call<Outside>;

export interface StreamPlan {
  /** What a second run does. A number: it has a checkpoint after every so many items. */
  readonly style: 'repeats' | 'continues' | 1 | 2 | 3;
  readonly items: number;
  readonly change: 'none' | 'appends' | 'appendsAfterYield' | 'overwrites';
  readonly charges: boolean;
  readonly hasFee: boolean;
}

abstract class Cart {
  abstract cents: number;
  id: string = randomUUID();
  price = 1;
  text = '';
  last = -1;
  stepsDone = 0;

  view(): object {
    const { cents, price, text, last, stepsDone } = this;
    return { cents, price, text, last, stepsDone };
  }

  async quote(_: undefined, call: ShopCall): Promise<void> {
    await call.context.quote(call);
  }

  add({ cents }: { cents: number }): number {
    return (this.cents += cents);
  }

  raise(): number {
    return ++this.price;
  }

  mail(_: object, call: ShopCall): void {
    call.context.readKey(call);
  }

  async pay(input: object, call: ShopCall): Promise<void> {
    await call.context.charge(call, { ...input, id: this.id }, 'all');
    if (call.meta['retriedBy'] !== undefined) throw new CallError('busy', 'try again');
    if (call.meta['failsAt'] === '0') throw new CallError('no', 'as generated');
  }

  async work({ steps }: { steps: number }, call: ShopCall): Promise<void> {
    await call.context.quote(call);
    await call.checkpoint();
    while (this.stepsDone < steps) {
      await call.context.charge(call, { cents: this.price }, `step ${this.stepsDone}`);
      if (call.meta['failsAt'] === String(this.stepsDone++)) throw new CallError('no', 'as generated');
      await call.checkpoint();
    }
    this.stepsDone = 0;
  }

  async *words(
    { style, items, change, charges, hasFee }: StreamPlan,
    call: ShopCall,
  ): AsyncGenerator<string> {
    const first = style === 'repeats' ? 0 : call.received;
    if (typeof style === 'number') await call.checkpoint();
    else if (hasFee) await call.context.charge(call, { fee: this.id }, 'fee');
    for (let item = first; item < items; item++) {
      if (charges) await call.context.charge(call, { cents: this.price }, `item ${item} at ${this.price}`);
      else await call.context.hazard(call);
      const word = style === 1 ? `${item}<${randomInt(1e9)}>` : String(item);
      if (change === 'appends') this.text += word;
      if (change === 'overwrites') this.last = item;
      yield word;
      if (change === 'appendsAfterYield') this.text += word;
      if (typeof style === 'number' && (item + 1) % style === 0) await call.checkpoint();
    }
  }

  /** It does not use the state, so it runs ahead of its reader. */
  async *rows({ items }: { items: number }, call: ShopCall): AsyncGenerator<string> {
    for (let item = call.received; item < items; item++) {
      await call.context.charge(call, { cents: 1 }, `item ${item}`);
      yield String(item);
    }
  }
}

export class FirstCart extends Cart {
  cents = 0;
}

/** The stored field `cents` has become a getter, and there is a random field that old states lack. */
export class SecondCart extends Cart {
  money = { cents: 0 };
  trace: string = randomUUID();

  get cents(): number {
    return this.money.cents;
  }

  set cents(cents: number) {
    this.money = { cents };
  }
}

export function migrate(state: Record<string, unknown>, stored: Record<string, unknown>): void {
  if (!('money' in stored)) state['money'] = { cents: stored['cents'] };
}

export type Meta = NonNullable<CallOptions['meta']>;
export type Method = Exclude<keyof Cart, 'cents' | 'id' | 'price' | 'text' | 'last' | 'stepsDone'>;

const byName = ([one]: [string, unknown], [other]: [string, unknown]): number => (one < other ? -1 : 1);

/** By the name that the test gives a charge, each key under which it was made. */
export class Ledger extends Map<string, Set<string>> {
  enter(name: string, key: string): void {
    this.set(name, (this.get(name) ?? new Set<string>()).add(key));
  }

  /** Two ledgers give the same if they have the same charges, and the same of those share a key. */
  numbered(): Record<string, number[]> {
    const entries = [...this].sort(byName);
    const keys = [...new Set(entries.flatMap(([, known]) => [...known]))];
    return Object.fromEntries(
      entries.map(([name, known]) => [name, [...known].map((key) => keys.indexOf(key))]),
    );
  }
}

/** The same for each order of the properties. */
export function textOf(input: object | undefined): string {
  return JSON.stringify(Object.entries(input ?? {}).sort(byName));
}

/** A cart in this process. Its history is a list, and a key is that list with the call. */
export class LocalCart {
  readonly #cart = Object.assign(new FirstCart(), { id: 'the same for all holders' });
  readonly #history: unknown[] = [];
  readonly #ledger: Ledger;

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  /** Yields the items of a stream, or else the result. */
  async *run(method: Method, input: object | undefined, meta: Meta): AsyncGenerator {
    const cart = this.#cart;
    const key = JSON.stringify([this.#history, method, textOf(input)]);
    const enter = (place: string, inner?: object): void => {
      effects++;
      this.#ledger.enter(`${meta['name']} ${place}`, `${key} ${place} ${textOf(inner)}`);
    };
    const before = structuredClone(cart);
    let committed = before;
    let [effects, items, checkpoints, hasFailed] = [0, 0, 0, false];
    let isLeft = method === 'words';
    const context: Outside = {
      charge: (_, inner, place) => Promise.resolve().then(() => enter(place, inner)),
      quote: () => Promise.resolve(),
      readKey: () => enter('key'),
      hazard: () => Promise.resolve(),
    };
    const checkpoint = (): void => {
      checkpoints++;
      committed = structuredClone(cart);
    };
    const call = { context, checkpoint, received: 0, meta: { failsAt: meta['failsAt'] } };
    const result: unknown = Reflect.apply(Reflect.get(cart, method), cart, [input, call]);
    try {
      if (method !== 'words' && method !== 'rows') yield await result;
      else
        for await (const item of result as AsyncIterable<string>) {
          items++;
          yield item;
        }
      isLeft = false;
    } catch (thrown) {
      [isLeft, hasFailed] = [false, true];
      Object.assign(cart, committed);
      throw thrown;
    } finally {
      // Only `raise` changes the price, also while a stream is open.
      const hasChanged =
        method === 'raise' ||
        textOf(before) !== textOf(Object.assign(structuredClone(cart), { price: before.price }));
      if (hasChanged || effects + checkpoints > 0)
        this.#history.push([method, textOf(input), items, isLeft, hasFailed && checkpoints]);
    }
  }
}
