// Two versions of a cart that charges money in every way that a handler can, and a local object to compare a pool of them with.
import { randomInt, randomUUID } from 'node:crypto';
import { CallError } from '../../src/index.ts';
import type { Call, CallOptions, Step } from '../../src/index.ts';

/** All that a handler does outside of its state. `place` tells the test which charge of the call is meant, and is no part of any key. */
export interface Outside {
  /** Takes its key from the step, or else from the call. */
  charge(call: ShopCall, input: object, place: string, step?: Step): Promise<void>;
  /** Calls another pool, without an effect. */
  quote(call: ShopCall): Promise<void>;
  readKey(call: ShopCall): void;
  /** The server may die here. */
  hazard(call: ShopCall): Promise<void>;
}
export type ShopCall = Call<Outside>;

export interface StreamPlan {
  /** With steps, its items are random. Without, a second run repeats them. */
  readonly hasSteps: boolean;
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
    for (let done = 0; done < steps; done++) {
      await call.step(`step ${done}`, (step) =>
        call.context.charge(call, { cents: this.price }, `step ${done}`, step),
      );
      this.stepsDone++;
      if (call.meta['failsAt'] === String(done)) throw new CallError('no', 'as generated');
    }
  }

  async *words(
    { hasSteps, items, change, charges, hasFee }: StreamPlan,
    call: ShopCall,
  ): AsyncGenerator<string> {
    const { context } = call;
    const pay = (place: string, step?: Step): Promise<void> =>
      context.charge(call, { to: this.id, place }, place, step);
    const make = (item: number, step?: Step): Promise<void> =>
      charges ? pay(`item ${item}`, step) : context.hazard(call);
    if (hasFee) await (hasSteps ? call.step('fee', (step) => pay('fee', step)) : pay('fee'));
    for (let item = 0; item < items; item++) {
      const word = await (hasSteps
        ? call.step(`item ${item}`, (step) => make(item, step).then(() => `${item}<${randomInt(1e9)}>`))
        : make(item).then(() => String(item)));
      if (change === 'appends') this.text += word;
      if (change === 'overwrites') this.last = item;
      yield word;
      if (change === 'appendsAfterYield') this.text += word;
    }
  }

  /** It does not use the state, so it may run ahead of its reader. */
  async *rows({ items }: { items: number }, call: ShopCall): AsyncGenerator<string> {
    for (let item = 0; item < items; item++) {
      await call.context.charge(call, { item }, `item ${item}`);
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
  #hasOpenSteps = false;

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  /** Yields the items of a stream, or else the result. */
  async *run(method: Method, input: object | undefined, meta: Meta): AsyncGenerator {
    if (this.#hasOpenSteps && method === 'raise') throw new CallError('unfinished', 'the state is read-only');
    const cart = this.#cart;
    const key = JSON.stringify([this.#history, method, textOf(input)]);
    const enter = (place: string, inner?: object): void => {
      effects++;
      this.#ledger.enter(`${meta['name']} ${place}`, `${key} ${place} ${textOf(inner)}`);
    };
    const before = structuredClone(cart);
    let [effects, items, steps, hasFailed] = [0, 0, 0, false];
    let isLeft = method === 'words';
    const context: Outside = {
      charge: (_, inner, place) => Promise.resolve().then(() => enter(place, inner)),
      quote: () => Promise.resolve(),
      readKey: () => enter('key'),
      hazard: () => Promise.resolve(),
    };
    const step = (_: string, run: () => unknown): unknown => {
      steps++;
      this.#hasOpenSteps = true;
      return run();
    };
    const call = { context, step, meta: { failsAt: meta['failsAt'] } };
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
      Object.assign(cart, before);
      throw thrown;
    } finally {
      if (steps > 0) this.#hasOpenSteps = false;
      // Only `raise` changes the price, also while a stream is open.
      const hasChanged =
        method === 'raise' ||
        textOf(before) !== textOf(Object.assign(structuredClone(cart), { price: before.price }));
      // A call with steps enters the history with its outcome and its number of items, even if its reader left at the last one.
      const ending = steps > 0 ? { hasFailed } : { hasFailed, isLeft };
      if (hasChanged || effects + steps > 0) this.#history.push([method, textOf(input), items, ending]);
    }
  }
}
