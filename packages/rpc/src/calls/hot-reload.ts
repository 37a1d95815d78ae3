// Ends what a module has left behind when a development server evaluates it again. docs/rpc/frameworks.md states the rules.
import { AsyncLocalStorage } from 'node:async_hooks';
import type { PoolElement } from '@rserpool/pool';
import { warnOnce } from '@rserpool/pool/internal';
import type { Origin } from './call-origin.ts';

interface Server {
  readonly pool: string;
  readonly origin: Origin;
  /** Resolves when it has left its pool. */
  readonly drain: () => Promise<void>;
}

/** A client that holds sockets. */
export interface RestingClient {
  readonly name: string;
  /** Gives them up until its next call, unless it is busy. */
  rest(): void;
}

interface Shared {
  readonly servers: Set<Server>;
  readonly clients: Set<RestingClient>;
  /** The servers that the running code has started so far. They tell the next round of a loop from a new evaluation of its module. */
  readonly started: AsyncLocalStorage<readonly Server[] | undefined>;
}

/** A reload may evaluate this package again too. Another form of the value needs another key. */
const key = Symbol.for('rserpool.hot-reload.1');
const { servers, clients, started } = ((globalThis as Record<symbol, Shared | undefined>)[key] ??= {
  servers: new Set(),
  clients: new Set(),
  started: new AsyncLocalStorage(),
});

/** Starts a server, after those of the same pool have drained that an earlier evaluation of the same module has started. */
export function replacingReloaded(
  pool: string,
  origin: Origin,
  drainTimeoutMs: number,
  start: () => Promise<PoolElement>,
): Promise<PoolElement> {
  const own = started.getStore() ?? [];
  const others = [...servers].filter((other) => other.pool === pool && !own.includes(other));
  const old = others.filter((other) => origin.module !== undefined && other.origin.module === origin.module);
  if (others.some((other) => !old.includes(other) && mayBeReload(other.origin, origin)))
    warnOnce(
      `${origin.file} serves pool '${pool}' again. If it was reloaded, its old code still gets calls: drain the old server first`,
    );
  // The old ones go first, since they may hold the port, or have another policy.
  const starting = old.length === 0 ? start() : Promise.all(old.map(({ drain }) => drain())).then(start);
  let drained: Promise<void> | undefined;
  const server: Server = {
    pool,
    origin,
    drain: () => (drained ??= starting.then((element) => element.drain(drainTimeoutMs), forget).then(forget)),
  };
  function forget(): void {
    servers.delete(server);
  }
  servers.add(server);
  if (origin.module !== undefined) started.enterWith([...own, server]);
  starting.then(({ signal }) => {
    // One that is being replaced stays known until it has drained, so that all new ones wait for it.
    signal.addEventListener('abort', () => {
      if (drained === undefined) forget();
    });
  }, forget);
  return starting;
}

function mayBeReload(before: Origin, now: Origin): boolean {
  if (now.file === '' || before.file !== now.file) return false;
  return now.isInDevServer ? now.module === undefined : before.version !== now.version;
}

/**
 * A new client lets the others of its pool rest. They are not closed, because code that was not reloaded may still use them.
 * @param isNew false after a rest, or two clients would keep putting each other to rest
 */
export function addClient(client: RestingClient, isNew: boolean): void {
  if (isNew) for (const other of clients) if (other.name === client.name) other.rest();
  clients.add(client);
}

export function removeClient(client: RestingClient): void {
  clients.delete(client);
}
