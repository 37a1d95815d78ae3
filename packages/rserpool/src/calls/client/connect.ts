import { callFailures } from '@rserpool/call-engine';
import type { FailoverCompleted } from '@rserpool/core';
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import type { PoolUser, PoolUserOptions } from '@rserpool/pool';
import {
  callback,
  check,
  checkOptions,
  flag,
  milliseconds,
  poolName,
  poolUserChecks,
} from '@rserpool/pool/internal';
import type { Checks, Given } from '@rserpool/pool/internal';
import { callRulesOf } from '../../compatibility/call-table.ts';
import type { AnyIfCompared, UnknownIfCompared } from '../../compatibility/hand-made-types.ts';
import { backgroundContext } from '../background-context.ts';
import { CallError } from '../call-error.ts';
import type { CallRules } from '../call-rules.ts';
import type { Methods } from '../call-types.ts';
import type { RequestOptions } from './call-request.ts';
import { CallingPool } from './calling-pool.ts';
import { outsideHooks } from './hooked-calls.ts';
import { lenientChain, strictChain } from './hook-chain.ts';
import type { HookChain } from './hook-chain.ts';
import { hookOrList } from '../hooks.ts';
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
   * If a server with pending calls sends nothing for this time, the calls fail over to another server, which gets more time. A server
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
   * Default: none.
   */
  readonly around?: ClientHook | readonly ClientHook[] | undefined;
  /**
   * When an `around` hook ends, its open tries are cancelled, and a later `next()` is not sent. A stream fails if a hook has skipped it, cut
   * it short or caught its error. Recommended, unless a hook refreshes a cache in the background or shares `next()` among callers.
   * Default: false.
   */
  readonly strictHooks?: boolean | undefined;
}

/**
 * The client that {@link connect} returns. It has `session()` if the pool serves a class, and otherwise the object's methods. H is the
 * type of the handlers, or of their {@link PoolServer}.
 */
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
  /**
   * Starts a session with its own state, or resumes one from a session token. It returns at once. The session's calls run in order, and
   * each changes the state at most once. The client holds the state, so the session survives the failure of its server.
   *
   * A bad token does not throw here. The session's calls fail with 'state-refused' or 'token-expired'.
   * @throws RSerPoolError `invalid-argument` for an invalid option
   * @example
   * ```ts
   * import { connect } from 'rserpool/rpc';
   *
   * declare class Cart {
   *   add(sku: string): number;
   * }
   *
   * const carts = connect<typeof Cart>('carts');
   * const cart = carts.session();
   * await cart.add('tea');
   * await cart.add('milk'); // sees the tea, even on another server
   * ```
   */
  session<Called extends true = true>(
    options?: ResumeOptions,
  ): AnyIfCompared<Called, Methods<S> & Closable & Save<S>>;
  /** Starts or resumes a session. This overload exists so that a mock of a pool may omit `save`. */
  session<Called extends true = true>(
    options?: ResumeOptions,
  ): Methods<S> & Closable & UnknownIfCompared<Called, Save<S>>;
  /** Exists only in the type, to keep pools of different classes from being assignable to each other. */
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
   * Returns a token with the same state but new idempotency keys (a new history). Use it after a final rejection, such as a declined
   * card, and for each person who gets a copy of a session. The session itself continues with the keys of the returned token.
   * Default: false, so a repeated request repeats its keys.
   */
  readonly fresh?: boolean | undefined;
  /**
   * Abandons the session's unfinished call, so that other calls can change the state again, and implies `fresh`. The side effects of its
   * steps are not undone. Default: false.
   */
  readonly abandon?: boolean | undefined;
}

/** A session whose class has a `save` of its own is saved with {@link saveSession}. */
export interface Savable {
  /**
   * With `fresh` or `abandon`, returns a session token whose calls get new idempotency keys.
   * @throws CallError as for any call, or `unfinished` if you abandon a stream that is still open
   * @example
   * ```ts
   * import type { Savable } from 'rserpool/rpc';
   *
   * declare const cart: Savable;
   *
   * export const tokenToShare = await cart.save({ fresh: true });
   * // The session now has the shared token's keys, so it needs new ones too.
   * export const ownToken = await cart.save({ fresh: true });
   * ```
   */
  // eslint-disable-next-line @typescript-eslint/unified-signatures -- programs pass `save` as a callback, whatever that gets
  save(options: SaveOptions): Promise<string>;
  /**
   * `save()` returns the state after all calls made so far, as an encrypted, URL-safe session token. It does not wait for open streams.
   * A token is a copy: whoever has it can resume from that state, any number of times and in any process. If the class has a `save` of
   * its own, use `saveSession(session)`.
   * @throws CallError as for any call, or `no-state` if the pool serves an object
   * @example
   * ```ts
   * import { connect } from 'rserpool/rpc';
   *
   * declare class Cart {
   *   add(sku: string): number;
   * }
   * const carts = connect<typeof Cart>('carts');
   *
   * export async function addToCart(token: string | undefined, sku: string): Promise<string> {
   *   const cart = carts.session({ from: token }); // undefined starts a new session
   *   await cart.add(sku);
   *   return cart.save();
   * }
   * ```
   */
  save(): Promise<string>;
}

/** A client or a session. `await using` closes it. */
export interface Closable extends AsyncDisposable {
  /** Closes the session, or the client with all its sessions. Pending calls fail with 'closed'. `await using` calls this method. */
  close(): Promise<void>;
}

/** @internal */
export const connectChecks: Checks<ConnectOptions> = {
  ...poolUserChecks,
  timeoutMs: milliseconds,
  silenceTimeoutMs: milliseconds,
  onFailover: callback,
  around: hookOrList,
  strictHooks: flag,
};
/** @internal */
export const resumeChecks: Checks<ResumeOptions> = {
  from: check("a token from 'save'", (value) => typeof value === 'string' || value === null),
  maxAgeMs: milliseconds,
};

/**
 * Creates a typed RPC client for a pool, by the rules of release 0.5.
 * @deprecated Import `connect` from 'rserpool/rpc', which rejects mistakes that this one accepts. This function keeps working;
 * docs/reference/older-entry-points.md has its rules and the migration.
 * @throws RSerPoolError `invalid-argument` for an invalid pool name or option
 */
export function connect<H extends object>(pool: string, given: ConnectOptions = {}): Pool<H> {
  // Only the caller can know what is served there.
  return releasedClient(pool, given) as Pool<H>;
}

/** @internal */
export function releasedClient(pool: string, given: ConnectOptions): object {
  const { pool: calling, around } = clientOf(pool, given);
  const openSession = (resume?: ResumeOptions): object => remoteObject(sessionOf(calling, around, resume));
  return remoteObject({ pool: calling, session: undefined, around, openSession });
}

/** What a gateway adds to the options of its client. */
interface GatewayParts {
  /** Calls share this user's view of the pool, and leave it open. Each cookie can then be handed out as a token. */
  readonly user: PoolUser;
  readonly maxDeliveryAttempts: number | undefined;
}

/** @internal */
export function clientOf(pool: string, given: ConnectOptions, gateway?: GatewayParts): RemoteParts {
  poolName(pool, 'pool');
  const { around, strictHooks = false, ...options } = checkOptions('connect', given, connectChecks);
  const { user, maxDeliveryAttempts } = gateway ?? {};
  const calling = callingPoolOf(pool, { ...options, maxDeliveryAttempts }, callRulesOf(options), user);
  const chainOf = strictHooks ? strictChain : lenientChain;
  return { pool: calling, session: undefined, around: around && chainOf(around) };
}

/** @internal */
export function callingPoolOf(
  pool: string,
  options: Omit<Given<ConnectOptions>, 'around' | 'strictHooks'> &
    Pick<RequestOptions, 'maxDeliveryAttempts'>,
  rules: CallRules,
  sharedUser?: PoolUser,
): CallingPool {
  const { timeoutMs = 10_000, silenceTimeoutMs = 5_000, maxDeliveryAttempts, onFailover, ...user } = options;
  return new CallingPool(pool, {
    timeoutMs,
    silenceTimeoutMs,
    maxDeliveryAttempts,
    onFailover: onFailover && ((event) => outsideHooks(() => onFailover(event))),
    user,
    sharedUser,
    rules,
    background: backgroundContext(user),
  });
}

/** @internal */
export function sessionOf(
  pool: CallingPool,
  around: HookChain | undefined,
  given: ResumeOptions | undefined,
): RemoteParts {
  // Whoever passes a token or a visitor's name expects to get that session back.
  if (typeof given === 'string')
    throw new RSerPoolError(
      ErrorCode.invalidArgument,
      'session: expected nothing, or { from: token }, got a string',
    );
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
