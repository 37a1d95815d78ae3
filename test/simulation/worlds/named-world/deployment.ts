import type { VirtualProcess } from '../virtual-processes.ts';
import type { Books } from './books.ts';
import type { FaultyStore } from './faulty-store.ts';
import type { ClientKind } from './job.ts';
import { handler, node, page } from './library.ts';
import type { Call, CallOptions } from './library.ts';
import { fetchOf } from './virtual-http.ts';
import type { Instance } from './virtual-http.ts';

export const processOptions = { transport: 'tcp', environment: false } as const;
export const pool = 'ledgers';
const url = 'https://app.example/rpc';
const stateKeys = ['ab'.repeat(32), 'cd'.repeat(32)];
/** The manual allows a second between any two holders. */
const maxClockSkewMs = 450;

export type Answer = Promise<unknown> & AsyncIterable<unknown>;

/** The code of a world's servers. */
export interface Application {
  newClass(process: VirtualProcess, isNewer: boolean): object;
  readonly options: {
    readonly methods: readonly string[];
    readonly owner: (call: Call) => string | undefined;
    readonly around?: (call: Call, next: () => Promise<unknown>) => Promise<unknown>;
  };
  /** What a `handler` has instead, or in addition. */
  readonly forPages: { readonly methods?: readonly string[]; readonly abandonable: readonly string[] };
}

export interface FoundCall {
  readonly method: string;
  readonly input: unknown;
  readonly isRunning: boolean;
  readonly isStopped: boolean;
  resume(options?: CallOptions): Answer;
  abandon(): Promise<unknown>;
}

/** A session in one Node process or one page. */
export interface Client {
  readonly kind: ClientKind;
  call(method: string, input: unknown, options?: CallOptions): Answer;
  unfinished(): Promise<FoundCall | undefined>;
  abandon(): Promise<void>;
  /** Only in Node. */
  readonly reseal?: () => Promise<unknown>;
}

/** A process that can be told to shut down. */
export interface Service {
  readonly process: VirtualProcess;
  drain(timeoutMs: number): Promise<unknown>;
}

/** A Node process or a page. */
export interface Device extends Service {
  readonly user: string;
  session(id: string): Client;
  /** Only in Node. */
  readonly sweep?: () => Promise<{ readonly failed: readonly { readonly error: Error }[] }>;
}

type Methods = Record<string, (input: unknown, options?: CallOptions) => Answer>;

/** Starts the processes of an application through the public API, on the library's defaults. */
export class Deployment {
  /** Behind the load balancer. */
  readonly instances: Instance[] = [];
  readonly #books: Books;
  readonly #store: FaultyStore;
  readonly #application: Application;
  readonly #registrars: readonly string[];
  /** Its servers disagree on which key seals, or on a field, so that reads write too. */
  readonly #isRotating: boolean;
  readonly #isUpgrading: boolean;
  readonly #stickiness: number;

  constructor(books: Books, store: FaultyStore, application: Application, registrar: string) {
    this.#application = application;
    this.#books = books;
    this.#store = store;
    this.#registrars = [registrar];
    this.#isRotating = books.draw.chance(0.25);
    this.#isUpgrading = books.draw.chance(0.25);
    this.#stickiness = books.draw.oneOf(0, 0.9);
  }

  newProcess(): VirtualProcess {
    const process = this.#books.processes.spawn();
    process.clockSkewMs = this.#books.draw.integer(-maxClockSkewMs, maxClockSkewMs);
    return process;
  }

  /** This and the following methods must be called in the given process. */
  async startServer(process: VirtualProcess): Promise<Service> {
    const options = { ...processOptions, ...this.#serviceOptions(process), registrars: this.#registrars };
    const server = await node.serve(pool, this.#newClass(process), {
      ...options,
      insecure: true,
      listen: `${process.address}:7000`,
    });
    return { process, drain: (timeoutMs) => server.drain(timeoutMs) };
  }

  startInstance(process: VirtualProcess, servesStrangers = false): Service & Instance {
    const store = this.#store.connect(process, servesStrangers);
    const options = { ...this.#serviceOptions(process), ...this.#application.forPages, pool, store };
    const route = handler(this.#newClass(process), options);
    return { process, route, drain: (timeoutMs) => route.drain(timeoutMs) };
  }

  connectNode(process: VirtualProcess, user: string, isStranger = false): Device {
    const client = node.connect<new () => object>(pool, {
      ...processOptions,
      registrars: this.#registrars,
      log: this.#books.logOf(process.address),
      store: this.#store.connect(process, isStranger),
    });
    return nodeDevice(client, user, { process, drain: () => client.close() });
  }

  /** Server code beside a `handler` that no page reaches. */
  connectRoute(process: VirtualProcess, user: string): Device {
    const store = this.#store.connect(process, false);
    const route = handler(this.#newClass(process), { ...this.#serviceOptions(process), pool, store });
    return nodeDevice(route, user, { process, drain: (timeoutMs) => route.drain(timeoutMs) });
  }

  /** @param only the instance that gets all its requests */
  connectPage(process: VirtualProcess, user: string, only?: Instance): Device {
    const { draw } = this.#books;
    let slot = 0;
    const choose = (): Instance => {
      if (!draw.chance(this.#stickiness)) slot = draw.integer(0, this.instances.length - 1);
      const instance = only ?? this.instances[slot];
      if (instance === undefined) throw new RangeError('no instance has started');
      return instance;
    };
    const fetch = fetchOf(this.#books, process, choose);
    const client = page.connect<new () => object>(url, { fetch, headers: { authorization: user } });
    const session = (id: string): Client => {
      const remote = client.session({ id });
      return {
        kind: 'page',
        call: (method, input, options) => callOf(remote as unknown as Methods, method, input, options),
        unfinished: () => page.unfinished(remote),
        abandon: () => page.abandon(remote),
      };
    };
    return { process, user, session, drain: () => client.close() };
  }

  #newClass(process: VirtualProcess): object {
    return this.#application.newClass(process, this.#isUpgrading && this.#books.draw.chance(0.5));
  }

  #serviceOptions({ address }: VirtualProcess) {
    const books = this.#books;
    const keys = this.#isRotating && books.draw.chance(0.5) ? stateKeys.toReversed() : stateKeys;
    const log = books.logOf(address);
    return {
      ...this.#application.options,
      key: keys.join(),
      environment: false,
      signals: false,
      log,
    } as const;
  }
}

function nodeDevice(
  holder: { session(options: { id: string }): object },
  user: string,
  service: Service,
): Device {
  const meta = { user, holder: service.process.address };
  const session = (id: string): Client => {
    const remote = holder.session({ id }) as Methods;
    return {
      kind: 'node',
      call: (method, input, options) => callOf(remote, method, input, { ...options, meta }),
      unfinished: () => node.unfinished(remote, { meta }),
      abandon: () => node.abandon(remote, { meta }),
      reseal: () => node.resealSession(remote),
    };
  };
  return { ...service, user, session, sweep: () => node.sweep(holder, { meta, timeoutMs: 90_000 }) };
}

function callOf(session: Methods, method: string, input: unknown, options: CallOptions | undefined): Answer {
  const answer = session[method]?.(input, options);
  if (answer === undefined) throw new TypeError(`the session has no method '${method}'`);
  return answer;
}
