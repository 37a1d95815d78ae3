import type { AsapMessage, EnrpMessage, MessageTransport, Presence, ServerAnnounce } from '@rserpool/wire';
import type { PolicyRegistry } from '../policies/policy-registry.ts';
import type { NamingHost, Place } from '../names/looked-up-name.ts';
import { standardPolicies } from '../policies/standard-policies.ts';
import { defaultRegistrarLimits } from './registrar-limits.ts';
import type { RegistrarLimits } from './registrar-limits.ts';
import type { RegistrarEvent } from './registrar-event.ts';
import type { ChannelConnector } from '../port/channel.ts';
import type { AddressedHost } from '../port/addresses.ts';

/**
 * What a registrar needs from its host in addition to a clock: connections to pool elements and peers, and multicast
 * groups.
 */
export interface RegistrarHost extends AddressedHost, NamingHost {
  /** Connects to pool elements, after a takeover or when an association was lost. */
  readonly connectAsap: ChannelConnector<AsapMessage, AsapMessage>;
  /** Connects to peers. */
  readonly connectEnrp: ChannelConnector<EnrpMessage, EnrpMessage>;
  /** Sends to the ASAP announcement group. Does nothing without multicast. */
  announceAsap(message: ServerAnnounce): void;
  /** Sends to the ENRP server channel (RFC 5353 section 3.1). Does nothing without multicast. */
  announceEnrp(message: Presence): void;
}

/** All intervals of a registrar, in milliseconds. */
export interface RegistrarTimers {
  /** PEER-HEARTBEAT-CYCLE (RFC 5353 section 4.2): time between two presences to all peers, varied by ±12.5 %. */
  readonly heartbeatCycleMs: number;
  /** MAX-TIME-LAST-HEARD (RFC 5353 section 4.2): time after which a silent peer is asked whether it is alive. */
  readonly maxTimeLastHeardMs: number;
  /**
   * MAX-TIME-NO-RESPONSE (RFC 5353 section 4.2): time that a peer has for any answer. A peer that does not say that it is alive is dead.
   */
  readonly maxTimeNoResponseMs: number;
  /** With multicast: how long a starting registrar waits for a mentor to announce itself. */
  readonly mentorDiscoveryMs: number;
  /** Time after which a starting registrar continues alone, unless it is downloading a handle table. */
  readonly initializationLimitMs: number;
  /** Time until ENRP_INIT_TAKEOVER is repeated to peers that have not acknowledged it, three times in all (not in the RFC). */
  readonly takeoverRetryMs: number;
  /** Time that another registrar has to take over a peer before this one checks the peer again (not in the RFC). */
  readonly takeoverWatchMs: number;
  /**
   * Time between two keep-alives to an own element, varied by ±50 % (RFC 5352 section 3.5); longer if `keepAlivesPerSecond` does not
   * allow it.
   */
  readonly keepAliveIntervalMs: number;
  /** Time that an element has to acknowledge a keep-alive; then it is removed. */
  readonly keepAliveTimeoutMs: number;
  /** Time that an element has to come back after its association was lost; then it is removed. */
  readonly lostElementGraceMs: number;
  /** The same if the element's machine refuses the registrar's call, because no process has the port. */
  readonly refusedElementGraceMs: number;
  /** Time that the association of an element has to prove that the element is alive, when another association claims it. */
  readonly ownershipChallengeMs: number;
  /**
   * Two registrars that claim the same element within this time may have done so simultaneously. Must exceed the round trip between them.
   */
  readonly crossingClaimsMs: number;
  /** T6-Serverannounce (RFC 5352 section 3.6): time between two multicast announces, multiplied by the number of registrars. */
  readonly serverAnnounceMs: number;
  /** Minimum time between two dynamic updates about a pool to a client (RFC 5352 section 2.2.5 names none). */
  readonly subscriptionIntervalMs: number;
  /** First pause before the registrar connects to a peer again; it doubles after each failure. */
  readonly reconnectMinMs: number;
  /** Longest pause before the registrar connects to a peer again. */
  readonly reconnectMaxMs: number;
  /** How often the registrar asks one peer, chosen at random, for its list of peers. */
  readonly listExchangeMs: number;
}

/**
 * Defaults: a dead registrar is noticed after 2.5 s when its associations break, else after 7.5 s; a dead element after 0.5 s when its
 * machine says so, after 2.5 s when only its association breaks, else after 12.5 s. They also suit peers that run RSPLIB.
 */
export const defaultTimers: RegistrarTimers = {
  heartbeatCycleMs: 2_000,
  maxTimeLastHeardMs: 5_000,
  maxTimeNoResponseMs: 2_500,
  mentorDiscoveryMs: 3_000,
  initializationLimitMs: 5_000,
  takeoverRetryMs: 2_500,
  takeoverWatchMs: 10_000,
  keepAliveIntervalMs: 5_000,
  keepAliveTimeoutMs: 5_000,
  lostElementGraceMs: 2_500,
  refusedElementGraceMs: 500,
  ownershipChallengeMs: 1_000,
  crossingClaimsMs: 1_000,
  serverAnnounceMs: 1_000,
  subscriptionIntervalMs: 200,
  reconnectMinMs: 500,
  reconnectMaxMs: 5_000,
  listExchangeMs: 30_000,
};

/** The defaults of the RFCs where they name one (RFC 5353 section 4.2). */
export const rfcTimers: RegistrarTimers = {
  ...defaultTimers,
  heartbeatCycleMs: 30_000,
  maxTimeLastHeardMs: 61_000,
  maxTimeNoResponseMs: 5_000,
};

export interface RegistrarEngineOptions {
  /** Not 0. Chosen at random, unique among the registrars (RFC 5353 section 3.2.1). */
  readonly registrarId: number;
  /** The identifier was drawn for this start, so no other registrar has it: who claims it is not believed. Default false. */
  readonly isIdentifierDrawn?: boolean;
  /** Where pool elements and users reach this registrar, for ASAP_SERVER_ANNOUNCE. */
  readonly asapTransports: readonly MessageTransport[];
  /** Where peers reach this registrar, for its server information, which has one of them: that of the association's protocol, or the first. */
  readonly enrpTransports: readonly [MessageTransport, ...MessageTransport[]];
  /**
   * Peers known from the start: possible mentors, and connected to again and again. Names are looked up before. This registrar's
   * own transport is skipped.
   */
  readonly peers: readonly Place[];
  /** Default: all of RFC 5356 and RSPLIB. */
  readonly policies?: PolicyRegistry;
  /** How fast the registrar notices failures, among other times. Default: see each timer. */
  readonly timers?: Partial<RegistrarTimers>;
  /** How many pools, servers, connections and requests the registrar accepts. Default: see each limit. */
  readonly limits?: Partial<RegistrarLimits>;
  /** The host hears the ENRP server channel: wait for a mentor there. Default false. */
  readonly multicast?: boolean;
  /**
   * An element's addresses must belong to its association (RFC 5352 section 2.2.1), and only associations from one of these
   * addresses may change the element. Switch this off only behind address translation. Default true.
   */
  readonly checkAddresses?: boolean;
  /** Elements in a resolution without an item count; RFC 5352 section 3.3: all, which is the default; RSPLIB: 3. */
  readonly defaultResolutionItems?: number;
  /** DistanceStep: to what distances are rounded for policies that regard delay. Default 50. */
  readonly distanceStepMs?: number;
  /**
   * What removes an element that users report as unreachable (MAX-BAD-PE-REPORT, RFC 5352 section 7.2). `ask`, the default: it does not answer a
   * keep-alive. A number: that many reports, whether it is alive or not, as RSPLIB's registrars do; anybody can then remove any element, so this is for
   * simulations.
   */
  readonly reportsUntilRemoval?: 'ask' | number;
  /**
   * Each element gets its keep-alives exactly at the interval, however often it registers in between. For simulations. Default false: the interval is
   * varied, and starts anew with each registration.
   */
  readonly hasSteadyKeepAlives?: boolean;
  /** Suggest and accept takeovers of single elements (draft-dreibholz-rserpool-enrp-takeover). Default false. */
  readonly takeoverSuggestions?: boolean;
  /** Name of the operation scope. Components that name another one are refused. Default: none. */
  readonly scope?: string | undefined;
  /** Told of everything that happens; must not call the engine. */
  readonly onEvent?: (event: RegistrarEvent) => void;
}

/** Options with every default filled in. */
export interface RegistrarSettings extends Required<RegistrarEngineOptions> {
  readonly timers: RegistrarTimers;
  readonly limits: RegistrarLimits;
}

/** @throws RangeError for an identifier that is not an unsigned 32-bit integer above 0 */
export function registrarSettings(options: RegistrarEngineOptions): RegistrarSettings {
  const { registrarId } = options;
  if (!Number.isInteger(registrarId) || registrarId <= 0 || registrarId > 0xffffffff) {
    throw new RangeError(`registrar: the identifier must be from 1 to 4294967295, got ${registrarId}`);
  }
  return {
    isIdentifierDrawn: false,
    scope: undefined,
    policies: standardPolicies(),
    multicast: false,
    checkAddresses: true,
    defaultResolutionItems: Infinity,
    distanceStepMs: 50,
    reportsUntilRemoval: 'ask',
    hasSteadyKeepAlives: false,
    takeoverSuggestions: false,
    onEvent: () => undefined,
    ...options,
    timers: { ...defaultTimers, ...options.timers },
    limits: { ...defaultRegistrarLimits, ...options.limits },
  };
}
