import type { HandlespaceLimits } from '../handlespace/admission.ts';

/**
 * Every limit of a registrar. Unless its comment says otherwise, a request above a limit gets "lack of resources" (cause 6) and is counted,
 * and existing registrations stay. One IP address can fill at most 91 % of `asapChannels` and `ownElements`.
 */
export interface RegistrarLimits extends HandlespaceLimits {
  /**
   * The encoded size of a registration without its labels: about 70 bytes, 20 more for each address, and what an application adds to its
   * policy or transport. The limit makes sure that a list of servers fits into a message.
   */
  readonly maxElementBytes: number;
  /**
   * The number of connections from servers and clients. When one more arrives, the IP address with the most idle connections loses its
   * oldest; if no connection is idle, the new connection is aborted.
   */
  readonly asapChannels: number;
  /** The number of servers that are registered at this registrar, not counting those of its peers. */
  readonly ownElements: number;
  /** The number of servers that are registered through one connection. */
  readonly elementsPerChannel: number;
  /** The average rate of registrations and load reports on one connection. */
  readonly registrationsPerSecond: number;
  /** The number of registrations that one connection may send at once, above its average rate. */
  readonly registrationsBurst: number;
  /** The average rate of resolutions on one connection. */
  readonly resolutionsPerSecond: number;
  /** The number of resolutions that one connection may send at once, above its average rate. */
  readonly resolutionsBurst: number;
  /** The average rate at which one connection may report unreachable servers. Further reports are ignored and counted. */
  readonly failureReportsPerSecond: number;
  /** The number of such reports that one connection may send at once, above its average rate. */
  readonly failureReportsBurst: number;
  /**
   * The number of servers in the answer to a resolution. Of a larger pool, the client gets those that the policy selects first. Unless you
   * set this limit, clients that follow a whole pool, such as `watch` and the proxy, get up to 1,024.
   */
  readonly resolutionItems: number;
  /** The number of pools to which one connection may subscribe. A request for one more pool is answered, but no updates follow. */
  readonly subscriptionsPerChannel: number;
  /** The number of requests that may wait while the registrar starts. A connection that sends one more is aborted. */
  readonly heldRequests: number;
  /**
   * The rate of keep-alives to all servers of this registrar together. With the defaults, a registrar with more than 250 servers asks each
   * server less often than every 5 seconds. Raise it if such a registrar must find silent servers as soon as a small one does.
   */
  readonly keepAlivesPerSecond: number;
  /** The shortest time between two keep-alives to the same server that the reports of clients cause. */
  readonly reportedProbeIntervalMs: number;
  /**
   * The number of its peers' servers that the registrar checks at the same time because clients have reported them; further reports are
   * ignored. As many again are checked because another host registers their identifiers; further such registrations are refused.
   */
  readonly foreignProbes: number;
  /**
   * The number of a dead peer's servers that get a keep-alive at the same time during a takeover. The other servers wait until some have
   * answered.
   */
  readonly adoptionsAtOnce: number;
  /** The number of servers that the registrar processes in one turn of the event loop. The rest follow in later turns. */
  readonly elementsPerSlice: number;
  /**
   * The number of servers in one message when a peer loads the pools (ENRP_HANDLE_TABLE_RESPONSE). There are fewer if that many of
   * `maxElementBytes` might not fit.
   */
  readonly elementsPerTablePage: number;
  /** The number of known peers. The connection of one more registrar is aborted, unless the option `peers` names it. */
  readonly peers: number;
  /** The number of connections to and from peers. One more is aborted, and no single IP address can have them all. */
  readonly enrpChannels: number;
  /** The number of peers that load the pools from this registrar at the same time. The request of one more peer is rejected. */
  readonly downloadSessions: number;
  /** The size of the messages that one client or peer has not read, with a small overhead for each. Above it, the connection is aborted. */
  readonly maxBufferedBytes: number;
  /**
   * The size of the messages that all clients and peers together have not read. Above it, the connections with the most unread data are
   * aborted until a quarter is free. Lower it for a process with less than 512 MiB of memory.
   */
  readonly maxUnreadBytes: number;
  /**
   * The time that a client or peer has to read what it was sent, before its connection is aborted. If you set `timing.heartbeatTimeoutMs`,
   * at least twice that time applies.
   */
  readonly unreadTimeoutMs: number;
  /**
   * A client or peer with more unread bytes than this gets no further lists of servers or peers until it has read. Its requests for them
   * are refused.
   */
  readonly unreadBytesToAnswer: number;
}

export const defaultRegistrarLimits: RegistrarLimits = {
  maxPools: 100_000,
  maxElementsPerPool: 200_000,
  maxPoolHandleBytes: 256,
  maxAddressesPerElement: 8,
  maxElementBytes: 512,
  asapChannels: 50_000,
  ownElements: 200_000,
  elementsPerChannel: 10_000,
  registrationsPerSecond: 20_000,
  registrationsBurst: 20_000,
  resolutionsPerSecond: 20_000,
  resolutionsBurst: 20_000,
  failureReportsPerSecond: 20,
  failureReportsBurst: 100,
  resolutionItems: 128,
  subscriptionsPerChannel: 64,
  heldRequests: 10_000,
  keepAlivesPerSecond: 50,
  reportedProbeIntervalMs: 1_000,
  foreignProbes: 64,
  adoptionsAtOnce: 1_000,
  elementsPerSlice: 1_000,
  elementsPerTablePage: 128,
  peers: 128,
  enrpChannels: 512,
  downloadSessions: 32,
  maxBufferedBytes: 16 * 1024 * 1024,
  maxUnreadBytes: 256 * 1024 * 1024,
  unreadTimeoutMs: 15_000,
  unreadBytesToAnswer: 1024 * 1024,
};
