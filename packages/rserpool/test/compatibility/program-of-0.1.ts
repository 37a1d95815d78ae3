// One program that was written for 0.1. It reports what it sees, so that releases can be compared.
import { Readable } from 'node:stream';
import { onTestFinished } from 'vitest';
import type * as current from '../../src/index.ts';
import type { PoolElement, ServeOptions, ServerHook } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { all } from '../calls-world.ts';
import { startRegistrar } from '../../../pool/test/world.ts';

/** A release, and the options that all its parts get. */
export interface Side {
  readonly library: typeof current;
  readonly options: { readonly compatibility?: '0.1' };
}

/** As a JavaScript program sees a pool or a session. */
type Untyped<Name extends string> = Record<
  Name,
  (input?: unknown) => Promise<unknown> & AsyncIterable<unknown>
>;
type Remote<H> = H extends new () => infer S
  ? { session(): Untyped<keyof S & string> }
  : Untyped<keyof H & string>;

export async function poolOf<H extends object>(
  client: Side,
  server: Side,
  handlers: H,
  more: ServeOptions = {},
): Promise<{ pool: Remote<H>; replace: () => Promise<void> }> {
  const network = { registrars: [(await startRegistrar({ timers: {} })).asapAddress], log: () => undefined };
  const start = (): Promise<PoolElement> =>
    server.library.serve<object>('Pool', handlers, { ...network, ...server.options, ...more });
  let element = await start();
  const pool = client.library.connect('Pool', { ...network, ...client.options, around: (_, next) => next() });
  onTestFinished(() => pool.close().then(() => element.abort()));
  const replace = async (): Promise<void> => {
    const last = element;
    element = await start();
    await last.abort();
  };
  return { pool: pool as unknown as Remote<H>, replace };
}

export class Money {
  readonly cents: number;
  constructor(cents: number) {
    this.cents = cents;
  }
  toJSON(): string {
    return (this.cents / 100).toFixed(2);
  }
}

const home = { city: 'Oslo' };
/** What both releases can send, and 0.2 sends in another way. */
const values: Record<string, unknown> = {
  undefined: { name: undefined, list: [undefined, 1] },
  repeated: { billing: home, shipping: home },
  date: { at: new Date(0), never: new Date(NaN) },
  numbers: [NaN, -Infinity, -0],
  toJSON: { price: new Money(150), url: new URL('rserpool:pool') },
  bytes: Buffer.from('ab'),
  innerBytes: [Buffer.from('ab')],
};
/** What 0.1 loses, and a peer without the switch refuses to lose. */
export const lossyValues: Record<string, unknown> = {
  collections: [new Map([[1, 2]]), new Set([1]), Uint8Array.of(1)],
  behaviour: { run: () => 1, error: new TypeError('lost'), pattern: /a/ },
};

/** Shows what an equality of values would not. */
function describe(value: unknown): unknown {
  const { billing, shipping = 0 } = Object(value) as Record<string, unknown>;
  return { isShared: billing === shipping, isBuffer: Buffer.isBuffer(value), value: structuredClone(value) };
}

export async function seeValues(client: Side, server: Side, more = {}): Promise<Record<string, unknown>> {
  const table: typeof values = { ...values, ...more };
  const inputs: unknown[] = [];
  const { pool } = await poolOf(client, server, {
    take: (value: unknown) => void inputs.push(describe(value)),
    give: (name: string) => table[name],
    stream: (name: string) => Readable.from([table[name]]),
    fail(name: string) {
      throw new server.library.CallError('no', 'as told', { data: { value: table[name] } });
    },
  });
  const seen: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(table)) {
    await pool.take(value);
    seen[name] = {
      input: inputs.pop(),
      result: describe(await pool.give(name)),
      items: (await all(pool.stream(name))).map(describe),
      data: await pool.fail(name).catch((error: unknown) => (error as current.CallError).data),
    };
  }
  return seen;
}

export async function seeState(client: Side, server: Side): Promise<unknown[]> {
  class Store {
    note: string | undefined = 'default';
    kept: Record<string, unknown> = {};
    fill(): void {
      this.kept = { ...values, ...lossyValues, home, again: home };
      this.note = undefined;
    }
    look(): unknown {
      const kinds = Object.values(this.kept).map((value) =>
        Object.values(value as object).map((one) => typeof one),
      );
      return { note: this.note, kinds, isShared: this.kept['home'] === this.kept['again'] };
    }
    // oxlint-disable-next-line typescript/require-await -- a stream
    async *copy(): AsyncGenerator {
      yield this.look();
    }
  }
  const { pool, replace } = await poolOf(client, server, Store);
  const store = pool.session();
  await store.fill();
  const seen = [await store.look(), await all(store.copy()), await store.look()];
  await replace();
  return [...seen, await store.look()];
}

export async function seeStreams(client: Side, server: Side): Promise<Record<string, unknown>> {
  const [begun, gate] = [deferred(), deferred()];
  /* oxlint-disable typescript/require-await -- streams */
  class Inbox {
    mails = [4, 1, 3, 2];
    async *each(): AsyncGenerator {
      for (let at = 0; this.mails[at] !== undefined; at++) yield this.mails[at];
    }
    async *sorted(): AsyncGenerator {
      yield* this.mails.sort();
    }
    async *#take(): AsyncGenerator {
      while (this.mails.length > 1) yield this.mails.shift();
    }
    /** No generator itself, so it has the state to itself. */
    take(): AsyncGenerator {
      return this.#take();
    }
    async archiveSlowly(): Promise<void> {
      this.mails.pop();
      begun.resolve();
      await gate.promise;
    }
    archive(mail: number): number[] {
      return (this.mails = this.mails.filter((other) => other !== mail));
    }
  }
  /* oxlint-enable typescript/require-await */
  const { pool } = await poolOf(client, server, Inbox);
  const [read, sorted, taken, busy] = [pool.session(), pool.session(), pool.session(), pool.session()];
  const archived = [];
  for await (const mail of read.each()) archived.push(await read.archive(mail));
  const archiving = busy.archiveSlowly();
  await begun.promise;
  const besideCall = await all(busy.each());
  gate.resolve();
  await archiving;
  return {
    archived,
    besideCall,
    sorted: [await all(sorted.sorted()), await sorted.archive(0)],
    taken: await Promise.all([all(taken.take()), taken.archive(1)]),
  };
}

export async function seeHooks(client: Side, server: Side): Promise<Record<string, unknown>> {
  async function* doubled(items: unknown): AsyncGenerator {
    for await (const item of items as AsyncIterable<number>) yield 2 * item;
  }
  const double: ServerHook = async (_, next) => doubled(await next());
  const hooks: Record<string, ServerHook[]> = {
    helper: [double],
    bound: [double.bind(undefined), (call, next) => double(call, next)],
    ownObject: [async (_, next) => ((await next()) as Readable).drop(1)],
    collected: [async (_, next) => [await all((await next()) as Readable)]],
  };
  const around: ServerHook = (call, next) =>
    (hooks[call.method] ?? []).reduceRight<typeof next>(
      (inner, hook) => () => Promise.resolve(hook(call, inner)),
      next,
    )();
  const handlers = Object.fromEntries(Object.keys(hooks).map((name) => [name, () => Readable.from([1, 2])]));
  const { pool } = await poolOf(client, server, handlers, { around });
  const seen: Record<string, unknown> = {};
  for (const name of Object.keys(hooks)) seen[name] = await all(pool[name]?.() ?? Readable.from([]));
  return seen;
}
