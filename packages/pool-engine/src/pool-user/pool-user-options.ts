import type { PolicyRegistry } from '../policies/policy-registry.ts';
import { registrarHuntDefaults } from '../registrar-hunt/registrar-hunt-options.ts';
import type { RegistrarHuntOptions, RegistrarUserHost } from '../registrar-hunt/registrar-hunt-options.ts';
import type { ErrorCause, LabelSelector, MessageTransport, PoolHandle } from '@rserpool/wire';

/** The host of a pool user. */
export type PoolUserHost = RegistrarUserHost;

/** All times in milliseconds. */
export interface PoolUserEngineOptions extends RegistrarHuntOptions {
  /**
   * The time that a registrar has to answer a resolution (T1-ENRPrequest of RFC 5352). After it, the client repeats the request and also
   * looks for another registrar. Default: 2,000, which the library sets in place of the RFC's 15,000.
   */
  readonly requestTimeoutMs?: number;
  /** How often an unanswered resolution is repeated before it fails (MAX-REQUEST-RETRANSMIT of RFC 5352). Default: 2. */
  readonly maxRequestRetransmissions?: number;
  /**
   * How long the client selects from a registrar's last list of servers before it asks again (stale_cache_value of RFC 5352). A longer time
   * spares the registrars, but the client learns of new servers and changed loads later. Default: 1,000 for `connect`, and 0 for a
   * `PoolUser`.
   */
  readonly staleCacheMs?: number;
  /** The same for selections in a pool whose policy is not in `policies`. From the cache, its elements only take turns. */
  readonly unknownPolicyCacheMs?: number;
  /**
   * How long registrars may leave a request unanswered before the cached elements are used, however old; the request continues. After
   * that, further requests do not wait until a registrar answers again.
   */
  readonly staleFallbackMs?: number;
  /** How many servers to ask a registrar for; Infinity for as many as it gives. Default: the registrar's `defaultResolutionItems`. */
  readonly items?: number;
  /**
   * Asks the registrar to send every change of a pool that the client has resolved (the S bit of RFC 5352 section 2.2.5). While the
   * subscription lasts, the client need not ask again. Default: false.
   */
  readonly subscribe?: boolean;
  /** The labels that elements must or should have. Default: any element. */
  readonly selector?: LabelSelector;
  /**
   * Asks registrars to include each server's labels, which `resolve` and `watch` of a `PoolUser` then give as `description.labels`. A client
   * of `connect` has neither method, and selects by label without this option. Default: false.
   */
  readonly withLabels?: boolean;
  /** For selection among what was resolved. Default {@link standardPolicies}. */
  readonly policies?: PolicyRegistry;
  /**
   * An element that the registrars have lost remains a last resort without an open connection, until `forgetLost`. It is for users that
   * follow a whole pool, with `items: Infinity` and regular refreshes, and that test such elements. Default: false.
   */
  readonly keepsLost?: boolean;
  /** Pools in the cache. For one more, the pool that was resolved longest ago is forgotten. */
  readonly maxCachedPools?: number;
  /** Elements of a pool in the cache; more in a response are ignored. */
  readonly maxElementsPerPool?: number;
  /** Pools that are being resolved at the same time; one more fails at once. */
  readonly maxOutstandingRequests?: number;
  /** Reported elements that are remembered, so that none is reported twice; the oldest are forgotten. */
  readonly maxFailureReports?: number;
}

export const poolUserDefaults = {
  ...registrarHuntDefaults,
  requestTimeoutMs: 15_000,
  maxRequestRetransmissions: 2,
  staleCacheMs: 0,
  unknownPolicyCacheMs: 0,
  staleFallbackMs: 1_000,
  subscribe: false,
  keepsLost: false,
  maxCachedPools: 1_024,
  maxElementsPerPool: 1_024,
  maxOutstandingRequests: 1_024,
  maxFailureReports: 1_024,
} as const;

/** Options with all defaults filled in. */
export type PoolUserSettings = PoolUserEngineOptions &
  Required<Omit<PoolUserEngineOptions, 'items' | 'scope' | 'selector' | 'withLabels'>>;

/** What happens between a pool user and its registrar. */
export type PoolUserEvent =
  /** A registrar was found, or replaced the previous one. */
  | { readonly type: 'home-found'; readonly registrar: MessageTransport }
  /** The registrar is lost. The search for another one has begun. */
  | { readonly type: 'home-lost' }
  /** A subscribed pool has changed, and the cache with it. */
  | { readonly type: 'pool-changed'; readonly poolHandle: PoolHandle }
  /** The home registrar sent an ASAP_ERROR (RFC 5352 section 2.2.14). */
  | { readonly type: 'error-message'; readonly causes: readonly ErrorCause[] };
