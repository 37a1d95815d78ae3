import { maxWholePoolElements } from '@rserpool/wire';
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
  /**
   * The time between two heartbeats to all peers, varied by ±12.5 % (PEER-HEARTBEAT-CYCLE of RFC 5353). Keep it well below the peers'
   * `maxTimeLastHeardMs`.
   */
  readonly heartbeatCycleMs: number;
  /** After this much silence, a peer is asked whether it is alive (MAX-TIME-LAST-HEARD of RFC 5353). Lower it for a faster takeover. */
  readonly maxTimeLastHeardMs: number;
  /**
   * The time that a peer has for any answer (MAX-TIME-NO-RESPONSE of RFC 5353). A peer that does not confirm within this time that it is
   * alive counts as dead, and its servers are taken over. Raise it if living registrars are taken over on a slow network.
   */
  readonly maxTimeNoResponseMs: number;
  /** With multicast: how long a starting registrar waits to hear a peer from which it can load the pools (its mentor). */
  readonly mentorDiscoveryMs: number;
  /**
   * After this time a starting registrar serves alone, unless it is loading the pools from a peer. Raise it if peers take longer to reach.
   */
  readonly initializationLimitMs: number;
  /**
   * The time until a registrar repeats its announcement of a takeover (ENRP_INIT_TAKEOVER) to peers that have not acknowledged it. The
   * announcement is sent three times in all.
   */
  readonly takeoverRetryMs: number;
  /** The time that another registrar has to take over a dead peer before this registrar checks that peer again. */
  readonly takeoverWatchMs: number;
  /**
   * The time between two keep-alives to each server that is registered here, varied by ±50 % (RFC 5352 section 3.5). Lower it to remove
   * silent servers sooner. The time grows where the limit `keepAlivesPerSecond` requires that.
   */
  readonly keepAliveIntervalMs: number;
  /** The time that a server has to answer a keep-alive before it is removed. Raise it if servers block their event loops for longer. */
  readonly keepAliveTimeoutMs: number;
  /** The time that a server has to come back after its connection broke, before it is removed. Raise it on a network with short outages. */
  readonly lostElementGraceMs: number;
  /** Replaces `lostElementGraceMs` if the server's host says that the port is closed, as it does after a crash of the process. */
  readonly refusedElementGraceMs: number;
  /**
   * When a second connection registers the identifier of a known server, the first connection has this time to prove that the server is
   * still alive.
   */
  readonly ownershipChallengeMs: number;
  /**
   * If two registrars claim the same server within this time, the claims count as simultaneous. The time must exceed the round trip between
   * the registrars.
   */
  readonly crossingClaimsMs: number;
  /** The time between two multicast announcements, multiplied by the number of registrars (T6-Serverannounce of RFC 5352). */
  readonly serverAnnounceMs: number;
  /**
   * The shortest time between two updates about a pool to a client that subscribes to it. Raise it if many clients follow pools that change
   * all the time.
   */
  readonly subscriptionIntervalMs: number;
  /** The first pause before the registrar connects to a peer again. The pause doubles after each failure. */
  readonly reconnectMinMs: number;
  /** The longest pause before the registrar connects to a peer again. */
  readonly reconnectMaxMs: number;
  /** How often the registrar asks a random peer for its list of peers, so that all registrars come to know each other. */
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
  /** Whether one of `peers` that does not answer over TCP is also tried over SCTP, at the same port. Default false. */
  readonly triesPeersOverSctp?: boolean;
  /** Default: all of RFC 5356 and RSPLIB. */
  readonly policies?: PolicyRegistry;
  /**
   * How soon the registrar notices dead servers and dead registrars, among other times. The export `rfcTimers` has the slower values of the
   * RFCs. Default: see each timer.
   */
  readonly timers?: Partial<RegistrarTimers>;
  /** How many pools, servers, connections and requests the registrar accepts. Default: see each limit. */
  readonly limits?: Partial<RegistrarLimits>;
  /** The host hears the ENRP server channel: wait for a mentor there. Default false. */
  readonly multicast?: boolean;
  /**
   * A server may register only IP addresses that its own connection uses (RFC 5352 section 2.2.1), and only connections from those
   * addresses may change its registration. Turn this off only behind address translation. Default: true.
   */
  readonly checkAddresses?: boolean;
  /**
   * How many servers a client gets if it does not ask for a number. RSPLIB's registrars give 3. Default: all, up to the limit
   * `resolutionItems`.
   */
  readonly defaultResolutionItems?: number;
  /**
   * Measured network delays are rounded to a multiple of this time, for the policies whose names end in `-dpf`. Lower it if your sites are
   * closer to each other than one step. Default: 50.
   */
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
  /**
   * Spreads the monitoring of servers evenly: a registrar offers a new server to the peer that the server's identifier points to, and
   * accepts such offers (draft-dreibholz-rserpool-enrp-takeover). Default: false.
   */
  readonly takeoverSuggestions?: boolean;
  /** Name of the operation scope. Components that name another one are refused, and so are servers and registrars that name none. Default: none. */
  readonly scope?: string | undefined;
  /** Told of everything that happens; must not call the engine. */
  readonly onEvent?: (event: RegistrarEvent) => void;
}

/** Options with every default filled in. */
export interface RegistrarSettings extends Required<RegistrarEngineOptions> {
  readonly timers: RegistrarTimers;
  readonly limits: RegistrarLimits;
  /** Stands in for `limits.resolutionItems` if a client asks for a whole pool. */
  readonly wholePoolItems: number;
}

/** @throws RangeError for an identifier that is not an unsigned 32-bit integer above 0 */
export function registrarSettings(options: RegistrarEngineOptions): RegistrarSettings {
  const { registrarId } = options;
  if (!Number.isInteger(registrarId) || registrarId <= 0 || registrarId > 0xffffffff) {
    throw new RangeError(`registrar: the identifier must be from 1 to 4294967295, got ${registrarId}`);
  }
  return {
    isIdentifierDrawn: false,
    triesPeersOverSctp: false,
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
    wholePoolItems: Math.min(options.limits?.resolutionItems ?? Infinity, maxWholePoolElements),
  };
}
