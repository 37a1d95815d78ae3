import { randomUUID } from 'node:crypto';
import { onTestFinished } from 'vitest';
import { CallError, connect, serve, silent } from '../src/index.ts';
import type { PoolElement } from '@rserpool/pool';
import type { ConnectOptions, Log, Pool, ServeOptions } from '../src/index.ts';
import { startRegistrar } from '../../pool/test/world.ts';

export const key = 'ab'.repeat(32);

export type ServerOptions = Partial<ServeOptions<object, unknown>>;

type Fields = Readonly<Record<string, unknown>>;

export interface ServedPool<H> {
  readonly pool: Pool<H>;
  readonly registrars: string[];
  /** The servers' log entries with this event, unless they were given a `log`. */
  readonly logged: (event: string) => Fields[];
  readonly newClient: (options?: ConnectOptions) => Pool<H>;
  readonly addServer: (options?: ServerOptions) => Promise<PoolElement>;
  /** Aborts the oldest server. */
  readonly removeOldest: () => Promise<void>;
  /** Starts another server, and ends the oldest. */
  readonly replace: (how: 'abort' | 'drain', options?: ServerOptions) => Promise<void>;
  /** Starts a server of these handlers, and aborts the oldest. Later servers have these handlers too. */
  readonly deploy: (handlers: object) => Promise<void>;
}

/** A busy machine must not fail a call. */
const patient = { timeoutMs: 60_000, silenceTimeoutMs: 60_000 };

/** A registrar, a server and a client, which the end of the test stops. By default, all methods are served. */
export async function servedPool<H extends object>(
  handlers: H,
  options: ServerOptions = {},
): Promise<ServedPool<H>> {
  const registrars = [(await startRegistrar({ timers: {} })).asapAddress];
  const { log, logged } = recordingLog();
  const servers: PoolElement[] = [];
  let deployed: object = handlers;
  onTestFinished(async () => {
    await Promise.all(servers.map((server) => server.abort()));
  });
  const addServer = async (more?: ServerOptions): Promise<PoolElement> => {
    const server = await serveAll(deployed, { registrars, log, ...options, ...more });
    servers.push(server);
    return server;
  };
  const removeOldest = async (): Promise<void> => servers.shift()?.abort();
  const replace = async (how: 'abort' | 'drain', more?: ServerOptions): Promise<void> => {
    await addServer(more);
    await servers.shift()?.[how]();
  };
  const deploy = (next: object): Promise<void> => {
    deployed = next;
    return replace('abort');
  };
  const newClient = (more?: ConnectOptions): Pool<H> => {
    const client = connect<H>('Pool', { registrars, log: silent, ...patient, ...more });
    onTestFinished(() => client.close());
    return client;
  };
  await addServer();
  return { pool: newClient(), registrars, logged, newClient, addServer, removeOldest, replace, deploy };
}

/** Serves the pool 'Pool' with all methods and the tests' state key, unless the options say otherwise. */
export function serveAll(handlers: object, options: ServerOptions): Promise<PoolElement> {
  return serve<object>('Pool', handlers, { methods: methodsOf(handlers), key, ...options });
}

/** The own and inherited methods of a class or an object. */
function methodsOf(handlers: object | null): string[] {
  if (typeof handlers === 'function') return methodsOf(handlers.prototype as object);
  if (handlers === null || handlers === Object.prototype) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(handlers))
    .filter(([name, { value }]) => name !== 'constructor' && typeof value === 'function')
    .map(([name]) => name);
  return [...new Set([...own, ...methodsOf(Reflect.getPrototypeOf(handlers))])];
}

export function recordingLog(): { log: Log; logged: (event: string) => Fields[] } {
  const entries: Fields[] = [];
  return {
    log: (level, event, fields) => void entries.push({ ...fields, level, event }),
    logged: (event) => entries.filter((entry) => entry['event'] === event),
  };
}

/** Options of a call with a new key. Without a session, a call with steps needs one. */
export function withNewKey(): { key: string } {
  return { key: randomUUID() };
}

export async function all<T>(items: AsyncIterable<T>, onItem?: (count: number) => unknown): Promise<T[]> {
  const taken: T[] = [];
  for await (const item of items) {
    taken.push(item);
    await onItem?.(taken.length);
  }
  return taken;
}

/** The code of a call that must fail, and its `done`. */
export async function failureOf(call: Promise<unknown>): Promise<[string, boolean | undefined]> {
  const error = await call.catch((thrown: unknown) => thrown);
  if (error instanceof CallError) return [error.code, await error.done];
  throw new Error(`expected a CallError, got ${String(error)}`);
}
