import { randomUUID } from 'node:crypto';
import { onTestFinished } from 'vitest';
import { CallError, connect, serve, silent } from '../src/rpc/index.ts';
import type { PoolElement } from '../src/index.ts';
import type { Closable, ConnectOptions, Log, Pool, ServeOptions } from '../src/rpc/index.ts';
import { startRegistrar } from '../../pool/test/world.ts';

export const key = 'ab'.repeat(32);

export type ServerOptions = Partial<ServeOptions<object, unknown>>;

interface Network {
  readonly registrars: string[];
  readonly log: Log;
}

export interface RunningPool<Client, OfServer, OfClient> {
  readonly pool: Client;
  readonly newClient: (options?: OfClient) => Client;
  readonly addServer: (options?: OfServer) => Promise<PoolElement>;
  /** Aborts the oldest server. */
  readonly removeOldest: () => Promise<void>;
  /** Starts another server, and ends the oldest. */
  readonly replace: (how: 'abort' | 'drain', options?: OfServer) => Promise<void>;
}

export type ServedPool<H> = RunningPool<Pool<H>, ServerOptions, ConnectOptions>;

/** A registrar, a server and a client of `rserpool/rpc`, which the end of the test stops. By default, all methods are served. */
export function servedPool<H extends object>(
  handlers: H,
  options: ServerOptions = {},
): Promise<ServedPool<H>> {
  return startPool(
    (network, more) => serveAll(handlers, { ...network, ...options, ...more }),
    (network, more) => connect<H>('Pool', { ...network, ...more }),
  );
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

/** The part of `servedPool` that is the same for every entry point. */
export async function startPool<Client extends Closable, OfServer, OfClient>(
  startServer: (network: Network, options?: OfServer) => Promise<PoolElement>,
  startClient: (network: Network, options?: OfClient) => Client,
): Promise<RunningPool<Client, OfServer, OfClient>> {
  const network = { registrars: [(await startRegistrar({ timers: {} })).asapAddress], log: silent };
  const servers: PoolElement[] = [];
  const addServer = async (options?: OfServer): Promise<PoolElement> => {
    const server = await startServer(network, options);
    servers.push(server);
    return server;
  };
  onTestFinished(async () => {
    await Promise.all(servers.map((server) => server.abort()));
  });
  const newClient = (options?: OfClient): Client => {
    const client = startClient(network, options);
    onTestFinished(() => client.close());
    return client;
  };
  await addServer();
  const replace = async (how: 'abort' | 'drain', options?: OfServer): Promise<void> => {
    await addServer(options);
    await servers.shift()?.[how]();
  };
  const removeOldest = async (): Promise<void> => servers.shift()?.abort();
  return { pool: newClient(), newClient, addServer, removeOldest, replace };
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
