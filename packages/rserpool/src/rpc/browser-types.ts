// The types of `rserpool/rpc/browser` that differ from those of `rserpool/browser`.
import type {
  Closable,
  Methods,
  PageOptions as ReleasedPageOptions,
  Savable,
  SessionStore,
} from '../browser/types.ts';
import type { ApiTag } from '../calls/api-tag.ts';

/** Options of `connect`; all are optional. */
export interface PageOptions extends Omit<ReleasedPageOptions, 'maxResendBytes'> {
  /**
   * Behind a load balancer, a call with steps searches for the instance that runs it. Up to this size of input, token and journal, it is
   * resent to any instance instead. That saves requests, but replays the handler and runs its `catch` blocks although nothing has failed.
   * Default 0.
   */
  readonly maxResendBytes?: number | undefined;
}

/** A session that is persisted in the browser. */
export interface StoredSessionOptions {
  /**
   * Where the session is persisted, usually `localStorage`. All tabs and components that open the same entry share the session, and
   * removing the entry ends it. `sessionStorage` is rejected, because a duplicated tab would copy the session's idempotency keys.
   */
  readonly storage?: SessionStore | undefined;
  /** The name of the session's entry in `storage`. Default: the URL given to `connect`. */
  readonly name?: string | undefined;
}

/** A session that lives only as long as the page. */
export interface TokenSessionOptions {
  /** A session token from `save`, of this client or the Node client. It cannot be combined with `storage`. Default: a new session. */
  readonly from?: string | null | undefined;
}

/** Options of {@link Sessions.session}: a storage or a token, but not both. */
export type SessionOptions =
  | (StoredSessionOptions & Partial<Record<keyof TokenSessionOptions, undefined>>)
  | (TokenSessionOptions & Partial<Record<keyof StoredSessionOptions, undefined>>);

/**
 * The client that `connect` returns. It has `session()` if the service is a class, and otherwise the object's methods. H is the type of
 * the handlers, or of what `handler` or `serve` returns.
 */
export type Pool<H> = Closable &
  (ApiOf<Awaited<H>> extends new () => infer S ? Sessions<S> : Methods<ApiOf<Awaited<H>>>);

type ApiOf<H> = '~api' extends keyof H
  ? NonNullable<H['~api']> extends ApiTag<infer Api>
    ? unknown extends Api
      ? H
      : Api
    : H
  : H;

/** A pool whose servers keep a state for each session. */
export interface Sessions<S> {
  /**
   * Starts a session, or resumes the one in `storage` or `from`. It returns at once. The session's calls run in order, and each changes
   * the state at most once. With `storage`, the session survives a reload; if its methods have steps, check `unfinished` when the page
   * loads.
   *
   * A bad token does not throw here. The session's calls fail with 'state-refused' or 'token-expired'.
   * @throws CallError `invalid-argument` for an invalid or unknown option
   * @example
   * ```ts
   * import { connect } from 'rserpool/rpc/browser';
   *
   * declare class Cart {
   *   add(sku: string): number;
   * }
   *
   * const cart = connect<typeof Cart>('/api/carts').session({ storage: localStorage });
   * await cart.add('tea');
   * ```
   */
  session(options?: SessionOptions): Methods<S> & Closable & Omit<Savable, keyof Methods<S>>;
}
