import { callFailures } from '@rserpool/core';
import type { FailoverCompleted } from '@rserpool/core';
import {
  callback,
  check,
  checkOptions,
  milliseconds,
  poolName,
  wrongArgument,
} from '../../options/check-options.ts';
import type { Checks } from '../../options/check-options.ts';
import { callRulesOf } from '../../compatibility/call-table.ts';
import type { AnyIfCompared, UnknownIfCompared } from '../../compatibility/hand-made-types.ts';
import { poolUserChecks } from '../../client/pool-user.ts';
import type { PoolUser, PoolUserOptions } from '../../client/pool-user.ts';
import { backgroundContext } from '../background-context.ts';
import { CallError } from '../call-error.ts';
import type { Methods } from '../call-types.ts';
import { CallingPool } from './calling-pool.ts';
import { outsideHooks } from './hooked-calls.ts';
import { hookOrList, nested } from '../hooks.ts';
import type { ClientHook } from '../hooks.ts';
import { remoteObject } from './remote-object.ts';
import type { RemoteParts } from './remote-object.ts';
import type { PoolServer } from '../server/serve-types.ts';
import { readToken } from './session-token.ts';

/** Options of {@link connect}; all are optional. */
export interface ConnectOptions extends PoolUserOptions {
  /**
   * The timeout of calls that have no `timeoutMs` of their own. It includes waiting for a registrar and a server, and any failover, so keep
   * it above `silenceTimeoutMs`. It counts from the last recorded step, and does not apply to streams. Default: 10,000.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * If a server owes answers and sends nothing for this time, its calls move to another server, which gets more time. A server with slow
   * calls tells the client that it is still working, unless a handler blocks its event loop. So raise this value only above the longest
   * such block, and lower it to leave a dead host sooner. Default: 5,000.
   */
  readonly silenceTimeoutMs?: number | undefined;
  /**
   * Called when a session has moved to another server, for logs and metrics. The event has `reason`, such as 'lost' or 'silent', the
   * servers `from` and `to`, and `tookMs`. Default: none.
   */
  readonly onFailover?: ((event: FailoverCompleted) => void) | undefined;
  /**
   * A hook `(call, next) => result` that runs around each call. `next()` makes the call, and the application gets what the hook returns. In
   * a list of hooks, the first is the outermost. The hook can add texts to `call.meta`, and `call` emits 'attempt' for each server that
   * gets the call and 'lost' if that server fails. To keep their order, a client with hooks sends the calls of a session one at a time.
   * Default: none.
   */
  readonly around?: ClientHook | readonly ClientHook[] | undefined;
}

/** What callers see of a pool: for a class its sessions, else the methods. H is the type of the handlers, or of their {@link PoolServer}. */
export type Pool<H> = Closable &
  (H extends new () => infer S
    ? Sessions<S>
    : H extends PoolServer<infer Api> | Promise<PoolServer<infer Api>>
      ? Api extends new () => infer S
        ? Sessions<S>
        : Methods<unknown extends Api ? H : Api>
      : Methods<H>);

/** A pool whose servers keep a state for each session. */
export interface Sessions<S> {
  /** Begins a session with a state of its own, or continues one that was saved. Its calls can be made at once. */
  session<Called extends true = true>(
    options?: ResumeOptions,
  ): AnyIfCompared<Called, Methods<S> & Closable & Save<S>>;
  /** The same. A pool that a test makes by hand is checked against this, so it may lack `save`. */
  session<Called extends true = true>(
    options?: ResumeOptions,
  ): Methods<S> & Closable & UnknownIfCompared<Called, Save<S>>;
  /** Does not exist. It keeps the compiler from taking one pool for another. */
  readonly [methodTypes]?: Methods<S>;
}

declare const methodTypes: unique symbol;
type Save<S> = Omit<Savable, keyof Methods<S>>;

/** Options of {@link Sessions.session}. */
export interface ResumeOptions {
  /**
   * A session token that {@link Savable.save} has returned. If the token is not genuine, calls fail with 'state-refused'. Default: a new
   * session.
   */
  readonly from?: string | null | undefined;
  /**
   * If the session token was saved longer ago, calls fail with 'token-expired'. This can shorten the servers' limit, but not extend it.
   * Default: the servers' `maxTokenAgeMs`.
   */
  readonly maxAgeMs?: number | undefined;
}

/** Options of {@link Savable.save}. */
export interface SaveOptions {
  /**
   * Begins a new history: calls from this token get idempotency keys that no earlier token gives. Use it after a final refusal, such as a
   * declined card, and for each person who gets a copy of a session. Default: false, so a repeated request repeats its keys.
   */
  readonly fresh?: boolean | undefined;
  /**
   * Gives up the session's unfinished call, so that others can change the state again, and begins a new history. What its steps have done
   * outside stays done. Default: false.
   */
  readonly abandon?: boolean | undefined;
}

/** A session whose class has a `save` of its own is saved with {@link saveSession}. */
export interface Savable {
  /**
   * Returns the state after all calls made so far, as an encrypted, URL-safe session token. Whoever has the token can continue from that
   * state, any number of times and in any process. If the class has a `save` of its own, use `saveSession(session)`.
   */
  // eslint-disable-next-line @typescript-eslint/unified-signatures -- programs pass `save` as a callback, whatever that gets
  save(options: SaveOptions): Promise<string>;
  /** The same, in the present history. */
  save(): Promise<string>;
}

/** `await using` closes it. */
export interface Closable extends AsyncDisposable {
  /** Ends the session, or the client with all its sessions. Calls that have no answer yet fail. `await using` calls it. */
  close(): Promise<void>;
}

const connectChecks: Checks<ConnectOptions> = {
  ...poolUserChecks,
  timeoutMs: milliseconds,
  silenceTimeoutMs: milliseconds,
  onFailover: callback,
  around: hookOrList,
};
const resumeChecks: Checks<ResumeOptions> = {
  from: check("a token from 'save'", (value) => typeof value === 'string' || value === null),
  maxAgeMs: milliseconds,
};

/**
 * Gives access to the methods that the servers of a pool {@link serve}. The type comes from there: `connect<typeof Order>('orders')`,
 * or `connect<typeof server>('orders')` with what `serve` has returned.
 * Calls can be made at once. They wait for a registrar and a server, and the console says what is missing if that takes long.
 *
 * - With a class: `session()` gives an object whose calls work on a state of their own. Each call changes it once or not at all.
 * - With an object: each call goes to the server that the pool's policy selects.
 * @throws RSerPoolError invalid-argument
 */
export function connect<H extends object>(pool: string, given: ConnectOptions = {}): Pool<H> {
  const { pool: calling, around } = clientOf(pool, given);
  const openSession = (resume?: ResumeOptions): object => remoteObject(sessionOf(calling, around, resume));
  // Only the caller can know what is served there.
  return remoteObject({ pool: calling, session: undefined, around, openSession }) as Pool<H>;
}

/**
 * @param sharedUser that of a gateway, which hands out each cookie as a token. Calls share its view of the pool, and leave it open.
 * @internal
 */
export function clientOf(pool: string, given: ConnectOptions, sharedUser?: PoolUser): RemoteParts {
  poolName(pool, 'pool');
  const {
    timeoutMs = 10_000,
    silenceTimeoutMs = 5_000,
    onFailover,
    around,
    ...user
  } = checkOptions('connect', given, connectChecks);
  const rules = callRulesOf(user);
  const calling = new CallingPool(pool, {
    timeoutMs,
    silenceTimeoutMs,
    onFailover: onFailover && ((event) => outsideHooks(() => onFailover(event))),
    user,
    sharedUser,
    rules,
    background: backgroundContext(user),
  });
  return { pool: calling, session: undefined, around: around && nested(around) };
}

/** @internal */
export function sessionOf(
  pool: CallingPool,
  around: ClientHook | undefined,
  given: ResumeOptions | undefined,
): RemoteParts {
  // Whoever passes a token or a visitor's name expects to get that session back.
  if (typeof given === 'string') throw wrongArgument('session', 'nothing, or { from: token }', 'a text');
  // A front end does this for each request, so the usual form skips the general check.
  const isUsual = typeof given?.from === 'string' && Object.keys(given).length === 1;
  const { from, maxAgeMs = Infinity } = isUsual
    ? given
    : checkOptions<ResumeOptions>('session', { ...given }, resumeChecks);
  if (typeof from !== 'string') return { pool, around, session: pool.client.session() };
  const { cookie, since, journal } = readToken(from) ?? {};
  const limitMs = maxAgeMs < Number.MAX_SAFE_INTEGER ? Math.floor(maxAgeMs) : undefined;
  const session = pool.client.session(cookie && { cookie, since, journal, maxAgeMs: limitMs });
  const refusal = cookie
    ? undefined
    : new CallError(
        callFailures.stateRefused,
        "from: the session token is malformed. Pass the unchanged result of 'save()', or start a new session.",
      );
  return { pool, around, session, refusal };
}
