import type { FailoverCompleted } from '@rserpool/pool-engine';
import type { PoolUser, PoolUserOptions } from '@rserpool/pool';
import { callback, milliseconds, poolName, poolUserChecks } from '@rserpool/pool/internal';
import type { Checks } from '@rserpool/pool/internal';
import { backgroundContext } from '../calls/background-context.ts';
import { checkEntryOptions } from '../calls/entry-options.ts';
import { hookOrList } from '../calls/hooks.ts';
import type { ClientHook } from '../calls/hooks.ts';
import { storeCheck } from '../named/store.ts';
import type { Store } from '../named/store.ts';
import { attemptLimit } from './call-options.ts';
import { CallingPool } from './calling-pool.ts';
import type { CallingPoolOptions } from './calling-pool.ts';
import type { Pool } from './client-types.ts';
import { outsideHooks } from './hooked-calls.ts';
import { remoteObject } from './remote-object.ts';
import { namedSessionOf, sessionOf } from './session-of.ts';
import type { NamedSessionOptions } from './session-of.ts';

/** Options of {@link connect}; all are optional. */
export interface ConnectOptions extends PoolUserOptions {
  /**
   * The timeout of calls that have no `timeoutMs` of their own. It includes waiting for a registrar and a server, and any failover, so keep
   * it above `silenceTimeoutMs`. It counts from the last recorded step, and does not apply to streams. Default: 10,000.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * If a server with pending calls sends nothing for this time, the calls fail over to another server. A server with a call that has lost
   * n servers gets n + 1 times as long, so the client's other calls there can time out first. A server
   * sends heartbeats during slow calls, unless a handler blocks its event loop. So keep this value above the longest such block, and
   * `timing.heartbeatTimeoutMs` at four times that block. Lower this value to detect a dead host sooner. Default: 5,000.
   */
  readonly silenceTimeoutMs?: number | undefined;
  /**
   * Called when a session has moved to another server, for logs and metrics. The event has `reason`, such as 'lost' or 'silent', the
   * servers `from` and `to`, and `tookMs`. Default: none.
   */
  readonly onFailover?: ((event: FailoverCompleted) => void) | undefined;
  /**
   * A hook `(call, next) => result` that runs around each call. `next()` makes the call, and the application gets what the hook returns. In
   * a list of hooks, the first is the outermost. The hook can add strings to `call.meta`, and `call` emits 'attempt' for each server that
   * gets the call and 'lost' if that server fails. To keep their order, a client with hooks sends the calls of a session one at a time.
   *
   * A hook that returns nothing passes on the error of `next`, and fails the call if it has dropped a result or never called `next`. It may
   * call `next` again only after that has failed. When it ends, a try that is still open is cancelled. The call's timeout and signal
   * include its hooks. Default: none.
   */
  readonly around?: ClientHook | readonly ClientHook[] | undefined;
  /**
   * A call fails with 'gave-up' when this many servers in a row have crashed, gone silent or lost their connection while they had it.
   * Retries by hooks count too; drains and rejections do not. From the second loss on, the call pauses and stays off one surviving server, so
   * it cannot empty a pool of three or more. A broken connection is taken back if its server has kept running and the call has made progress
   * there. A lower limit also fails innocent calls and subscriptions that have shared those servers. Default: 5.
   */
  readonly maxDeliveryAttempts?: number | undefined;
  /**
   * Keeps sessions in your database, so that any process can continue them. Each session then needs a name, as in `session({ id })`.
   * Default: none, and each session lives in this client.
   */
  readonly store?: Store | undefined;
}

const connectChecks: Checks<ConnectOptions> = {
  ...poolUserChecks,
  timeoutMs: milliseconds,
  silenceTimeoutMs: milliseconds,
  onFailover: callback,
  around: hookOrList,
  maxDeliveryAttempts: attemptLimit,
  store: storeCheck,
};

/**
 * Creates a typed RPC client for a pool whose servers run `serve`. The type argument is the served class or object, as in
 * `connect<typeof Cart>('carts')`, or the server that `serve` returned.
 *
 * It returns at once. Calls wait for a registrar and a server until their timeout, and the log says what is missing if that takes long.
 *
 * - If the pool serves a class, call its methods on a `session()`. Each call changes the session's state at most once.
 * - If it serves an object, call its methods on the client. The pool's policy balances the calls across the servers.
 *
 * If a server fails, its calls fail over to another one, so a handler can run twice. A failed call rejects with a `CallError`.
 * @throws RSerPoolError `invalid-argument` for an invalid pool name, or an invalid or unknown option
 * @example
 * ```ts
 * import { connect } from 'rserpool/rpc';
 *
 * // Usually an `import type` from the server's code.
 * declare const greeter: { hello(name: string): string };
 *
 * const client = connect<typeof greeter>('greeter');
 * console.log(await client.hello('Ada', { timeoutMs: 30_000 }));
 * await client.close();
 * ```
 */
export function connect<H extends object>(pool: string, given: ConnectOptions = {}): Pool<H> {
  const calling = callingPoolOf(pool, given, { needsState: true, sharedUser: undefined });
  const { holder } = calling;
  const openSession = (options?: object): object =>
    remoteObject(
      holder === undefined
        ? sessionOf(calling, options)
        : namedSessionOf(calling, holder, options as NamedSessionOptions),
    );
  // Only the caller can know what is served there.
  return remoteObject({ pool: calling, session: undefined, openSession }) as Pool<H>;
}

/**
 * The client of `rserpool call` and `rserpool gateway`. They do not know what a pool serves, so their sessions may also call an object.
 * @param sharedUser a gateway's view of the pool, which the client leaves open. Each cookie can then be handed out as a token.
 * @internal
 */
export function clientOf(pool: string, given: ConnectOptions, sharedUser?: PoolUser): CallingPool {
  return callingPoolOf(pool, given, { needsState: false, sharedUser });
}

function callingPoolOf(
  pool: string,
  given: ConnectOptions,
  use: Pick<CallingPoolOptions, 'needsState' | 'sharedUser'>,
): CallingPool {
  poolName(pool, 'pool');
  const {
    timeoutMs = 10_000,
    silenceTimeoutMs = 5_000,
    maxDeliveryAttempts,
    onFailover,
    around,
    store,
    ...user
  } = checkEntryOptions('connect', given, connectChecks);
  return new CallingPool(pool, {
    ...use,
    timeoutMs,
    silenceTimeoutMs,
    maxDeliveryAttempts,
    onFailover: onFailover && ((event) => outsideHooks(() => onFailover(event))),
    store,
    hooks: around && [around].flat(),
    user,
    background: backgroundContext(user),
  });
}
