import type { LaterCallMembers, NamedContext, PromisedStream } from '../compatibility/hand-made-types.ts';

/* eslint-disable @typescript-eslint/ban-ts-comment -- a program that declares its own `identity` causes further errors */
/**
 * The second parameter of a handler: the call's metadata, its cancellation signal and its steps. To type the properties that your
 * {@link ServerHook} adds, use `declare module 'rserpool' { interface Call { … } }`.
 * @example
 * ```ts
 * import type { Call } from 'rserpool/rpc';
 *
 * export const greeter = {
 *   hello(name: string, call: Call) {
 *     return call.meta['language'] === 'de' ? `Hallo, ${name}` : `Hello, ${name}`;
 *   },
 * };
 * ```
 */
/*!
 * @ts-ignore A base may be a type parameter, and what an application declares replaces an inherited member. */
export interface Call<Context = unknown, Named extends object = NamedContext<Context>>
  extends Named, LaterCallMembers<Context> {
  /* eslint-enable @typescript-eslint/ban-ts-comment */
  /** The pool's name. */
  readonly pool: string;
  /** The method's name. */
  readonly method: string;
  /**
   * Fires when the caller aborts the call, times out or disconnects. It also fires when a drain moves the call to another server, and
   * `signal.reason.moved` is then true. Cancellation is cooperative, so pass the signal to whatever the handler awaits. Inside a step,
   * use the step's own `signal`.
   * @example
   * ```ts
   * import type { Call } from 'rserpool/rpc';
   *
   * declare function search(text: string, signal: AbortSignal): Promise<string[]>;
   *
   * export const catalogue = {
   *   find: (text: string, call: Call) => search(text, call.signal),
   * };
   * ```
   */
  readonly signal: AbortSignal;
  /**
   * The call's idempotency key. Handlers run at least once, and the key is the same in every run, so pass it to a service that must
   * deduplicate a side effect. A different input gives a different key. Inside a step, use the step's own `key`.
   * @example
   * ```ts
   * import type { Call } from 'rserpool/rpc';
   *
   * declare function enqueue(address: string, options: { idempotencyKey: string }): Promise<void>;
   *
   * export const mailer = {
   *   welcome: (address: string, call: Call) => enqueue(address, { idempotencyKey: call.key }),
   * };
   * ```
   */
  readonly key: string;
  /** The number of this attempt, from 1. If it is higher, another server got this call before, and may have run it. */
  readonly attempt: number;
  /**
   * Metadata from the call's option `meta` or a {@link ClientHook}, such as an access token. Forwarded HTTP headers appear as
   * `http.NAME`. Callers can send any value, so verify it.
   */
  readonly meta: Readonly<Record<string, string>>;
}

/** Options of a call. */
export interface CallOptions {
  /**
   * The time limit for the whole call, after which it fails with 'timeout'. Default: the `timeoutMs` of `connect`, which restarts with
   * each uploaded part and each recorded step; a stream has no limit.
   */
  readonly timeoutMs?: number | undefined;
  /** Aborts the call, which then fails with 'aborted'. Default: none. */
  readonly signal?: AbortSignal | undefined;
  /**
   * For a call that a handler makes: its `step`, or its `call` if it has no steps.
   * The inner call then has the same idempotency key in each run of the handler,
   * and shares its deadline and cancellation. Default: none.
   */
  readonly parent?: Call | undefined;
  /**
   * An idempotency key of your choice, such as the number of an order. Calls with the same `key`, pool, method and input get the same
   * `call.key` at the server. Default: the library makes an idempotency key that stays the same across failovers.
   */
  readonly key?: string | undefined;
  /** Metadata that hooks and the handler get as `call.meta`, such as an access token. Default: none. */
  readonly meta?: Readonly<Record<string, string>> | undefined;
}

/** The methods of an object or of a class's instances, as callers see them. */
export type Methods<H> = {
  readonly [K in keyof H as H[K] extends AnyFunction ? K : never]: CallerMethod<H[K]>;
};

type AnyFunction = (...args: never) => unknown;
type CallerMethod<F> = F extends (...args: infer A) => infer R
  ? { plain: Caller<A, R>; [other: number]: PromisedStream<Parameters<Caller<A, R>>, Awaited<R>> }[Style<R>]
  : never;
type Caller<A extends unknown[], R> = A extends []
  ? (input?: undefined, options?: CallOptions) => Answer<R>
  : undefined extends A[0]
    ? (input?: A[0], options?: CallOptions) => Answer<R>
    : (input: A[0], options?: CallOptions) => Answer<R>;
/** Promises of `any` and `never` pass for a promise of anything, also of a symbol. */
type Style<R> = [R] extends [PromiseLike<AsyncIterable<unknown>>]
  ? [R] extends [PromiseLike<symbol>]
    ? 'plain'
    : // eslint-disable-next-line @typescript-eslint/no-explicit-any -- while R is generic the compiler ignores such a branch, so the method counts as plain
      any
  : 'plain';
type Answer<R> = R extends AsyncIterable<infer T> ? AsyncIterable<T> : Promise<Awaited<R>>;
