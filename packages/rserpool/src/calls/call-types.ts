import type { LaterCallMembers, NamedContext, PromisedStream } from '../compatibility/hand-made-types.ts';

/* eslint-disable @typescript-eslint/ban-ts-comment -- a program that declares its own `identity` causes further errors */
/**
 * What a handler may want to know of its call. Declare what your {@link ServerHook} adds: `declare module 'rserpool' { interface Call { … } }`.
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
   * Fires when nobody waits for the call any more: it timed out, was aborted, or its caller is gone. If a drain has moved the call,
   * `signal.reason.moved` is true.
   */
  readonly signal: AbortSignal;
  /**
   * Stays the same if the call runs again at another server. Give it to whatever must happen once only outside of the state, such as a
   * payment. Another input has another key.
   */
  readonly key: string;
  /** More than 1: another server got this call before, and may have run it. */
  readonly attempt: number;
  /** What the caller's {@link ClientHook} has added, such as a token. */
  readonly meta: Readonly<Record<string, string>>;
}

/** Options of a call. */
export interface CallOptions {
  /**
   * The call fails with 'timeout' after this time. Default: the `timeoutMs` of `connect`, which an upload counts from its last part, and a
   * call with steps from the last recorded one; a stream has no limit.
   */
  readonly timeoutMs?: number | undefined;
  /** Cancels the call, which then fails with 'aborted'. Default: none. */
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
  /** Texts that hooks and the handler get as `call.meta`, such as an access token. Default: none. */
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
