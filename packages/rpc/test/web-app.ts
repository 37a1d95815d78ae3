// Instances of a web app behind a balancer, without sockets.
import { randomUUID } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { type PageOptions, connect, type Pool } from 'rserpool/rpc/browser';
import { type Call, CallError, handler, type HandlerOptions } from 'rserpool/rpc/handler';
import { onTestFinished } from 'vitest';

export const key = 'ab'.repeat(32);
export const url = 'http://localhost/api/app';

/** What lies outside of the state. Nothing in it ever repeats itself. */
export class World {
  /** By idempotency key. */
  readonly ledger = new Map<string, unknown>();
  acts = 0;
  sources = 0;
  isDown = false;

  get effects(): unknown[] {
    return [...this.ledger.values()];
  }

  act(name: string, what: unknown): void {
    if (this.isDown) throw new Error('password=1');
    this.acts++;
    if (!this.ledger.has(name)) this.ledger.set(name, what);
  }

  async *words(count: number, parts: readonly unknown[]): AsyncGenerator<string> {
    this.sources++;
    if (parts.length > 0) yield 'reset';
    for (let at = 0; at < count; at++) yield await setImmediate(randomUUID().slice(0, 6));
  }
}

export class App {
  items: string[] = [];
  said: string[] = [];
  notes = '';

  view(): { items: string[]; said: string[]; noteLength: number } {
    return { items: this.items, said: this.said, noteLength: this.notes.length };
  }
  add(item: string): number {
    return this.items.push(item);
  }
  note(text: string): void {
    this.notes = text;
  }
  keyOf(_: undefined, call: Call<World>): string {
    return call.key;
  }
  async checkOut(card: string, { step, context }: Call<World>): Promise<string> {
    const price = await step('quote', () => randomUUID());
    await step('charge', (own) => context.act(own.key, price));
    if (card === 'bad') throw new CallError('declined', 'declined');
    this.items = [];
    return price;
  }
  async *ask(count: number, { step, stream, context }: Call<World>): AsyncGenerator<string> {
    const said: string[] = [];
    try {
      for await (const word of stream('answer', ({ parts }) => context.words(count, parts))) {
        said.push(word);
        yield word;
      }
      const tool = `tool ${said.at(-1)}`;
      await step(tool, (own) => context.act(own.key, tool));
      said.push(tool);
      yield tool;
    } finally {
      await step('bill', (own) => context.act(own.key, said.length));
      this.said.push(...said);
    }
  }
  /** Its steps start while its source and another step run. */
  async *meter(count: number, { step, stream, context }: Call<World>): AsyncGenerator<string> {
    const slow = step('slow', async (own) => {
      context.act(own.key, 'slow');
      for (let turn = 0; turn < 200; turn++) await setImmediate();
    });
    for await (const word of stream('answer', ({ parts }) => context.words(count, parts))) {
      await step(word, (own) => context.act(own.key, word));
      yield word;
    }
    await slow;
  }
}
export const methods = ['view', 'add', 'note', 'keyOf', 'checkOut', 'ask', 'meter'] as const;

export class Store extends Map<string, string> {
  writtenLength = 0;
  /** Writes that succeed before it is full. */
  room = Infinity;

  getItem(name: string): string | null {
    return this.get(name) ?? null;
  }
  setItem(name: string, value: string): void {
    if (this.room-- <= 0) throw new Error('quota exceeded');
    this.writtenLength += value.length;
    this.set(name, value);
  }
  removeItem(name: string): void {
    this.delete(name);
  }
}

export type Send = NonNullable<PageOptions['fetch']>;

interface WebApp<Client> {
  readonly world: World;
  readonly send: Send;
  readonly open: (options?: PageOptions) => Client;
  readonly storage: Store;
}

type Route = (request: Request) => Promise<Response>;

/**
 * An app of `rserpool/rpc/handler`, with pages of `rserpool/rpc/browser`.
 * @param instances they take turns; Infinity for a new one with each request
 */
export function appOf<H extends object = typeof App>(
  instances = 2,
  more: Partial<HandlerOptions<object, unknown>> = {},
  service: object = App,
): WebApp<Pool<H>> {
  const world = new World();
  const defaults = { pool: 'app', key, methods, context: world, log: () => undefined };
  const routes: Route[] = [];
  let requests = 0;
  const send: Send = (to, init) =>
    (routes[requests++ % instances] ??= handler(service, { ...defaults, ...more }))(new Request(to, init));
  const open = (options: PageOptions = {}): Pool<H> => {
    const page = connect<H>(url, {
      timeoutMs: Infinity,
      silenceTimeoutMs: Infinity,
      fetch: send,
      ...options,
    });
    onTestFinished(() => page.close());
    return page;
  };
  return { world, send, open, storage: new Store() };
}

export async function itemsOf<T>(stream: AsyncIterable<T>, limit = Infinity): Promise<T[]> {
  const items: T[] = [];
  for await (const item of stream) if (items.push(item) >= limit) break;
  return items;
}

/** What a program decides by when a call has failed. */
export async function failureOf(
  call: Promise<unknown>,
): Promise<{ code: string; done: boolean | undefined; unfinished: boolean | undefined }> {
  const { code, done, unfinished } = await call.then(
    (result) => Promise.reject(new Error(`the call has returned ${JSON.stringify(result)}`)),
    (error: unknown) => error as CallError,
  );
  return { code, done: await done, unfinished };
}
