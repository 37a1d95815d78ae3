import type { PolicyRegistry } from '../policies/policy-registry.ts';
import { registrarHuntDefaults } from '../registrar-hunt/registrar-hunt-options.ts';
import type { RegistrarHuntOptions } from '../registrar-hunt/registrar-hunt-options.ts';
import type { ErrorCause, LabelSelector, MessageTransport, PoolHandle } from '@rserpool/wire';

/** All times in milliseconds. */
export interface PoolUserEngineOptions extends RegistrarHuntOptions {
  /**
   * T1-ENRPrequest (RFC 5352 section 7.1): time that a registrar has to answer a resolution; then it is repeated, and the user also looks
   * for another registrar. `rserpool` uses 2 s.
   */
  readonly requestTimeoutMs?: number;
  /** MAX-REQUEST-RETRANSMIT (RFC 5352 section 7.3): how often an unanswered resolution is repeated before it fails. */
  readonly maxRequestRetransmissions?: number;
  /** stale_cache_value (RFC 5352 section 7.2): how long the result of a resolution is used without asking again. */
  readonly staleCacheMs?: number;
  /** The same for selections in a pool whose policy is not in `policies`. From the cache, its elements only take turns. */
  readonly unknownPolicyCacheMs?: number;
  /**
   * How long registrars may leave a request unanswered before the cached elements are used, however old; the request continues. After
   * that, further requests do not wait until a registrar answers again.
   */
  readonly staleFallbackMs?: number;
  /** Number of elements to ask for; Infinity for all. Default: the registrar decides. */
  readonly items?: number;
  /** Have registrars report every change of a resolved pool (S bit, RFC 5352 section 2.2.5). Default false. */
  readonly subscribe?: boolean;
  /** The labels that elements must or should have. Default: any element. */
  readonly selector?: LabelSelector;
  /** Have registrars list elements with their descriptions. Default false. */
  readonly withLabels?: boolean;
  /** For selection among what was resolved. Default {@link standardPolicies}. */
  readonly policies?: PolicyRegistry;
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
