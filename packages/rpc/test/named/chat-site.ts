// Instances of a web app with a store, behind round robin and without sockets. A test can kill them, and cut their responses off.
import { randomUUID } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { deferred } from '@rserpool/pool/internal';
import { connect, type Methods, type NamedSession, type PageOptions, type Pool } from 'rserpool/rpc/browser';
import { type Call, CallError, handler, type HandlerOptions, type Store } from 'rserpool/rpc/handler';
import { onTestFinished } from 'vitest';
import { key, url } from '../web-app.ts';
import { MemoryStore } from './memory-store.ts';

interface StepRun {
  readonly name: string;
  readonly key: string;
  readonly signal: AbortSignal;
  readonly instance: number;
}

const never = new Promise<never>(() => undefined);

interface Instance {
  readonly instance: number;
  readonly runs: StepRun[];
  /** By the name of a step. Its function awaits this. */
  readonly during: Partial<Record<string, (run: StepRun) => unknown>>;
}

const act = (name: string, { step, context }: Call<Instance>): Promise<string> =>
  step(name, async (own) => {
    const run = { name, key: own.key, signal: own.signal, instance: context.instance };
    context.runs.push(run);
    await context.during[name]?.(run);
    return `${name}: ${randomUUID()}`;
  });

class Chat {
  turns: string[] = [];
  read(): string[] {
    return this.turns;
  }
  meta(_: undefined, call: Call<Instance>): unknown {
    return call.meta['session.id'];
  }
  add(text: string): number {
    return this.turns.push(text);
  }
  async addSlowly(text: string, { signal, context }: Call<Instance>): Promise<number> {
    await context.during['add']?.({ name: 'add', key: '', signal, instance: context.instance });
    return this.turns.push(text);
  }
  clear(): void {
    this.turns.length = 0;
  }
  async take(_: undefined, { signal, context }: Call<Instance>): Promise<string> {
    await context.during['take']?.({ name: 'take', key: '', signal, instance: context.instance });
    const turn = this.turns.pop();
    if (turn === undefined) throw new CallError('empty', 'There is nothing to take.');
    return turn;
  }
  async pay(text: string, call: Call<Instance>): Promise<number> {
    for (const name of ['quote', 'charge', 'mail']) await act(name, call);
    if (text === 'bad') throw new CallError('declined', 'The card was declined.');
    return this.turns.push(text);
  }
  /** No run of its source gives the same words. */
  async *ask(words: number, call: Call<Instance>): AsyncGenerator<string> {
    const model = call.stream('model', async function* ({ parts }) {
      for (let at = parts.length; at < words; at++) yield await setImmediate(randomUUID().slice(0, 6));
    });
    for await (const word of model) {
      this.turns.push(word);
      yield word;
    }
    const receipt = await act('refund', call);
    this.turns.push(receipt);
    yield receipt;
  }
  /** Its first step follows an item. */
  async *announce(_: undefined, call: Call<Instance>): AsyncGenerator<string> {
    yield 'about to refund';
    this.turns.push(await act('refund', call));
  }
  /** It has no steps, and waits after its items. */
  async *count(to: number, { signal, context }: Call<Instance>): AsyncGenerator<number> {
    for (let number = 1; number <= to; number++) yield this.turns.push(String(number));
    await context.during['count']?.({ name: 'count', key: '', signal, instance: context.instance });
  }
  /** Its items do not depend on the state. */
  async *countQuietly(to: number): AsyncGenerator<number> {
    for (let number = 1; number <= to; number++) yield await setImmediate(number);
    await sleep(20); // its items leave first
    this.turns.push('counted', 'quietly');
  }
  async *watch(_: undefined, { signal, context }: Call<Instance>): AsyncGenerator<string> {
    yield 'watching';
    await context.during['watch']?.({ name: 'watch', key: '', signal, instance: context.instance });
    yield 'over';
  }
  async *forever(_: undefined, call: Call<Instance>): AsyncGenerator<number> {
    await act('subscribe', call);
    for (;;) yield 0;
  }
}

interface ChatSite {
  readonly store: MemoryStore;
  readonly runs: readonly StepRun[];
  readonly logs: readonly string[];
  /** The bodies of all requests, and the text of all responses. */
  readonly traffic: { requests: string[]; received: string };
  readonly network: {
    /** The first response that has this text breaks off before it. */
    cutsAt?: RegExp | undefined;
    /** Takes the next request. It is given a function that passes the request to its instance, which never notices that the page has gone. */
    intercept?: ((deliver: () => Promise<Response>) => Promise<Response>) | undefined;
  };
  readonly pageOf: (user: string | undefined, options?: PageOptions) => Pool<typeof Chat>;
  /** Another device of the user, with the same session. */
  readonly open: (user?: string, options?: PageOptions) => Methods<Chat> & NamedSession;
  readonly kill: (instance: number) => void;
  readonly drain: (instance: number, timeoutMs: number) => Promise<void> | undefined;
  readonly steps: () => string[];
  readonly keysOf: (step: string) => number;
  /** The next run of the step throws. */
  readonly failOnce: (step: string) => void;
  /** The next run of the step waits until the test lets it end. */
  readonly hold: (step: string) => { started: Promise<StepRun>; end: () => void };
}

export function chatSite(count = 4, more: Partial<HandlerOptions<object, unknown>> = {}): ChatSite {
  const store = new MemoryStore();
  const runs: StepRun[] = [];
  const during: Instance['during'] = {};
  const logs: string[] = [];
  const traffic = { requests: [] as string[], received: '' };
  const network: ChatSite['network'] = {};

  const instances = Array.from({ length: count }, (_, instance) => {
    const death = new AbortController();
    setMaxListeners(0, death.signal);
    const own: Store = {
      get: (name) => (death.signal.aborted ? never : store.get(name)),
      set: (name, entry, tag) => (death.signal.aborted ? never : store.set(name, entry, tag)),
    };
    const route = handler(Chat as object, {
      pool: 'chats',
      key,
      methods: Object.getOwnPropertyNames(Chat.prototype).slice(1),
      store: own,
      owner: (call: Call) => call.meta['http.authorization'],
      context: { instance, runs, during },
      log: (level, event) => void logs.push(`${level} ${event}`),
      ...more,
    });
    onTestFinished(() => route.drain(0));
    return { route, death };
  });

  /** A killed instance does not notice that its connections end. */
  const fetch: PageOptions['fetch'] = async (to, init) => {
    const { route, death } = instances[traffic.requests.length % count] ?? {};
    traffic.requests.push(init.body as string);
    if (route === undefined || death?.signal.aborted !== false) throw new TypeError('connection refused');
    const { intercept } = network;
    network.intercept = undefined;
    if (intercept !== undefined) return intercept(() => route(new Request(to, { ...init, signal: null })));
    const response = await route(new Request(to, init));
    const tap = new TransformStream<Uint8Array, Uint8Array>({
      start: (controller) =>
        death.signal.addEventListener('abort', () => controller.error(new Error('reset'))),
      transform(chunk, controller) {
        const text = Buffer.from(chunk).toString();
        if (network.cutsAt?.test(text) === true) {
          network.cutsAt = undefined;
          throw new Error('reset');
        }
        traffic.received += text;
        controller.enqueue(chunk);
      },
    });
    return new Response(response.body?.pipeThrough(tap), response);
  };

  function pageOf(user: string | undefined, options: PageOptions = {}) {
    const headers = user === undefined ? {} : { authorization: user };
    const limits = { timeoutMs: Infinity, silenceTimeoutMs: Infinity };
    const page = connect<typeof Chat>(url, { ...limits, headers, fetch, ...options });
    onTestFinished(() => page.close());
    return page;
  }

  return {
    ...{ store, runs, logs, traffic, network, pageOf },
    open: (user = 'ann', options?: PageOptions) => pageOf(user, options).session({ id: 'c1' }),
    kill: (instance: number) => instances[instance]?.death.abort(),
    drain: (instance: number, timeoutMs: number) => instances[instance]?.route.drain(timeoutMs),
    steps: () => runs.map(({ name }) => name),
    keysOf: (step: string) => new Set(runs.filter(({ name }) => name === step).map((run) => run.key)).size,
    failOnce: (step: string) => {
      during[step] = () => {
        during[step] = undefined;
        throw new Error('the service is down');
      };
    },
    hold: (step: string) => {
      const [started, ended] = [deferred<StepRun>(), deferred<undefined>()];
      during[step] = (run) => {
        during[step] = undefined;
        started.resolve(run);
        return ended.promise;
      };
      return { started: started.promise, end: () => ended.resolve(undefined) };
    },
  };
}
