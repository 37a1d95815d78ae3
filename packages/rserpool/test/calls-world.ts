import { onTestFinished } from 'vitest';
import { CallError, connect, serve, silent } from '../src/index.ts';
import type { ConnectOptions, Pool, PoolElement, ServeOptions } from '../src/index.ts';
import { startRegistrar } from '../../pool/test/world.ts';

type Options = ServeOptions<object, unknown>;

export interface ServedPool<H> {
  readonly pool: Pool<H>;
  readonly newClient: (options?: ConnectOptions) => Pool<H>;
  readonly addServer: (options?: Options) => Promise<PoolElement>;
  /** Aborts the oldest server. */
  readonly removeOldest: () => Promise<void>;
  /** Starts another server, and ends the oldest. */
  readonly replace: (how: 'abort' | 'drain', options?: Options) => Promise<void>;
}

/** A registrar, a server and a client, which the end of the test stops. */
export async function servedPool<H extends object>(
  handlers: H,
  options: Options = {},
): Promise<ServedPool<H>> {
  const shared = { registrars: [(await startRegistrar({ timers: {} })).asapAddress], log: silent };
  const servers: PoolElement[] = [];
  const addServer = async (more?: Options): Promise<PoolElement> => {
    const server = await serve<object>('Pool', handlers, { ...shared, ...options, ...more });
    servers.push(server);
    return server;
  };
  onTestFinished(async () => {
    await Promise.all(servers.map((server) => server.abort()));
  });
  const newClient = (more?: ConnectOptions): Pool<H> => {
    const client = connect<H>('Pool', { ...shared, ...more });
    onTestFinished(() => client.close());
    return client;
  };
  await addServer();
  const replace: ServedPool<H>['replace'] = async (how, more) => {
    await addServer(more);
    await servers.shift()?.[how]();
  };
  const removeOldest = async (): Promise<void> => servers.shift()?.abort();
  return { pool: newClient(), newClient, addServer, removeOldest, replace };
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
