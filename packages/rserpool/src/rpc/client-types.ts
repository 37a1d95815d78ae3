// What the compiler makes of `connect`. Unlike the released types, these take only a step as `parent`.
import type { CallOptions as ReleasedCallOptions } from '../calls/call-types.ts';
import type { Closable, ResumeOptions, Savable } from '../calls/client/connect.ts';
import type { PoolServer } from '../calls/server/serve-types.ts';
import type { Step } from '../calls/server/steps/step-types.ts';

/** Options of a call. */
export interface CallOptions extends Omit<ReleasedCallOptions, 'timeoutMs' | 'parent'> {
  /**
   * The time limit for the whole call, including its hooks and their retries. The call then fails with 'timeout'. Default: the `timeoutMs`
   * of `connect`, which restarts with each uploaded part, each recorded step and each try of a hook; a stream has no limit.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * For a call that a step makes: that step. The inner call then has the same idempotency key in each attempt, whatever its input, and
   * shares the step's deadline and cancellation. Default: none.
   */
  readonly parent?: Step | undefined;
  /** How many servers this call may cost before it fails with 'gave-up'. Default: the `maxDeliveryAttempts` of `connect`. */
  readonly maxDeliveryAttempts?: number | undefined;
}

/**
 * The client that `connect` returns. It has `session()` if the pool serves a class, and otherwise the object's methods. H is the type of
 * the handlers, or of their {@link PoolServer}.
 */
export type Pool<H> = Closable &
  (ApiOf<Awaited<H>> extends new () => infer S ? Sessions<S> : Methods<ApiOf<Awaited<H>>>);

type ApiOf<H> = H extends PoolServer<infer Api> ? (unknown extends Api ? H : Api) : H;

/** A pool whose servers keep a state for each session. */
export interface Sessions<S> {
  /**
   * Starts a session with its own state, or resumes one from a session token. It returns at once. The session's calls run in order, and
   * each changes the state at most once. The client holds the state, so the session survives the failure of its server.
   *
   * A bad token does not throw here. The session's calls fail with 'state-refused' or 'token-expired'.
   * @throws RSerPoolError `invalid-argument` for an invalid or unknown option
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
  session(options?: ResumeOptions): Methods<S> & Closable & Omit<Savable, keyof Methods<S>>;
}

/** The methods of an object or of a class's instances, as callers see them. */
export type Methods<H> = {
  readonly [K in keyof H as H[K] extends AnyFunction ? K : never]: CallerMethod<H[K]>;
};

type AnyFunction = (...args: never) => unknown;
type CallerMethod<F> = F extends (...args: infer A) => infer R
  ? undefined extends A[0]
    ? (input?: A[0], options?: CallOptions) => Answer<R>
    : (input: A[0], options?: CallOptions) => Answer<R>
  : never;
/** The first two branches are for `any` and `never`, which would pass for a stream. */
type Answer<R> = 0 extends 1 & Awaited<R>
  ? Promise<Awaited<R>>
  : [Awaited<R>] extends [never]
    ? Promise<never>
    : [Awaited<R>] extends [AsyncIterable<infer Item>]
      ? AsyncIterable<Item> & (R extends PromiseLike<unknown> ? Promise<AsyncIterable<Item>> : unknown)
      : Promise<Awaited<R>>;
