import type { HolderParts } from '@rserpool/rpc-engine';
import { CallError } from '../calls/call-error.ts';
import { invalid } from '../calls/entry-options.ts';
import { defaultTimeoutMs, realTimers } from '../client/called-pool.ts';
import type { CalledPool } from '../client/called-pool.ts';
import type { Closable, Methods } from '../client/client-types.ts';
import { poolKey, remoteObject } from '../client/remote-object.ts';
import { namedSessionOf } from '../client/session-of.ts';
import type { NamedSessionOptions } from '../client/session-of.ts';

/** What a `handler` with a `store` has besides. */
export interface RouteSessions<Api = unknown> {
  /**
   * Opens a named session for server code, such as a webhook. It works like a Node client's, and needs no registrar. Its calls pass the
   * route's hooks and `owner` with the `meta` that you give them. A drain does not reject them; it waits for them, up to its limit.
   * @throws RSerPoolError `invalid-argument` for an invalid id, or without a `store`
   * @example
   * ```ts
   * import { type Call, handler, type Store } from 'rserpool/rpc/handler';
   *
   * declare const store: Store;
   * declare const owner: (call: Call) => string | undefined;
   * declare class Wallet {
   *   credit(cents: number): void;
   * }
   *
   * // Pages cannot reach a route that is not mounted.
   * const wallets = handler(Wallet, { pool: 'wallets', methods: ['credit'], store, owner });
   * await wallets.session({ id: 'ada' }).credit(500, { key: 'event-17', meta: { service: 'payments' } });
   * ```
   */
  session(options: NamedSessionOptions): (Api extends new () => infer S ? Methods<S> : unknown) & Closable;
}

/** @param missingKeyAdvice undefined if the handler has a state key */
export function routeSessions(
  parts: Pick<CalledPool, 'name' | 'host' | 'client' | 'store'>,
  holder: HolderParts | undefined,
  missingKeyAdvice: string | undefined,
): RouteSessions {
  const pool: CalledPool = {
    ...parts,
    timeoutMs: defaultTimeoutMs,
    timers: realTimers,
    waitingHooks: new Set(),
    obstacleOf: ({ obstacle }) => obstacle ?? 'the method has not answered',
  };
  const refusal =
    missingKeyAdvice === undefined
      ? undefined
      : new CallError('no-key', `the handler has no state key. ${missingKeyAdvice}`);
  const session = (options: NamedSessionOptions): Closable => {
    if (holder === undefined) throw invalid("session: the handler needs the option 'store'");
    return remoteObject({ ...namedSessionOf(pool, holder, options), refusal }) as Closable;
  };
  return { session, ...{ [poolKey]: pool } };
}
