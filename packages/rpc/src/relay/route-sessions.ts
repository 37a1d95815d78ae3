import { clearTimeout, setImmediate, setTimeout } from '@rserpool/runtime';
import { CallError } from '../calls/call-error.ts';
import { invalid } from '../calls/entry-options.ts';
import type { CalledPool } from '../client/call-request.ts';
import type { Closable, Methods } from '../client/client-types.ts';
import { remoteObject } from '../client/remote-object.ts';
import { type NamedSessionOptions, namedSessionOf } from '../client/session-of.ts';

/** The further method of a `handler` with a `store`. */
export interface RouteSessions<Api = unknown> {
  /**
   * Opens a named session for server code, such as a webhook. It works like a Node client's, and needs no registrar. Its calls pass the
   * route's hooks and `owner` with the `meta` that you give them. A drain does not reject them; it waits for them, up to its limit.
   * @throws RSerPoolError `invalid-argument` for an invalid id
   * @example
   * ```ts
   * import type { RouteSessions } from 'rserpool/rpc/handler';
   *
   * declare const wallets: RouteSessions<new () => { credit(cents: number): void }>;
   * await wallets.session({ id: 'ada' }).credit(500, { key: 'event-17', meta: { service: 'payments' } });
   * ```
   */
  session(options: NamedSessionOptions): (Api extends new () => infer S ? Methods<S> : unknown) & Closable;
}

export function routeSessions(
  parts: Pick<CalledPool, 'name' | 'host' | 'client' | 'store' | 'holder'>,
  missingKeyAdvice: string | undefined,
): RouteSessions['session'] {
  const pool: CalledPool = {
    ...parts,
    timeoutMs: 10_000,
    timers: { setTimeout, clearTimeout, setImmediate },
    waitingHooks: new Set(),
    obstacleOf: ({ obstacle }) => obstacle ?? 'the method has not answered',
  };
  const refusal = missingKeyAdvice ? new CallError('no-key', `no state key. ${missingKeyAdvice}`) : undefined;
  return (options) => {
    if (pool.holder === undefined) throw invalid("session: the handler needs the option 'store'");
    return remoteObject({ ...namedSessionOf(pool, pool.holder, options), refusal }) as Closable;
  };
}
