/**
 * Limits on the resources that peers can use at an endpoint. One of them bounds everything that a peer can make grow
 * (RFC 9260 section 12.2.4.3).
 */
export interface EndpointLimits {
  /** Associations, opened and accepted. One more INIT gets an ABORT (out of resource). */
  readonly maxAssociations: number;
  /** Addresses of a peer that are used as paths; more are ignored. */
  readonly maxPeerAddresses: number;
  /** Streams in each direction of an association. A peer that offers or asks for more gets this many. */
  readonly maxStreams: number;
  /** Size of a received message; a larger one aborts its association. */
  readonly maxReceivedMessageBytes: number;
  /** Size of a sent message; `send` throws for a larger one. */
  readonly maxSentMessageBytes: number;
  /**
   * Receive window of an association: data that waits for missing fragments, for its turn or for the application. Above it the peer has
   * to wait, and only data that fills gaps is accepted, up to twice this. At least 1,500.
   */
  readonly receiveWindowBytes: number;
  /**
   * The receive window grows up to this where the path needs it, and as much sent data does not count for the water marks. Default: 8 MiB, or no
   * growth if `receiveWindowBytes` or `highWaterBytes` is given.
   */
  readonly maxWindowBytes?: number;
  /** The receive window in chunks, so that many small ones are limited too. */
  readonly maxHeldChunks: number;
  /** Unacknowledged and waiting bytes above which `send` asks to wait. */
  readonly highWaterBytes: number;
  /** `send` may continue when they have fallen to this. */
  readonly lowWaterBytes: number;
  /**
   * Unacknowledged and waiting bytes of an application that does not wait. Above this its association is aborted, and gets its messages
   * back.
   */
  readonly maxSendBufferBytes: number;
  /**
   * INITs and packets of no association that are answered in a second, half of them from one network (/24, or /48 of IPv6). More are
   * dropped unread. Nothing is stored for them.
   */
  readonly maxStatelessAnswersPerSecond: number;
  /**
   * HEARTBEATs of all associations together while all is well. With more peers than this allows, each gets fewer than one every
   * HB.Interval, and learns that it may send fewer too.
   */
  readonly heartbeatsPerSecond: number;
}

/** A budget for the received bytes that many associations hold, of several endpoints if you like. */
export interface HeldBytes {
  /** Why a peer's associations may hold no more now; undefined when they may. */
  refusalOf(address: string): string | undefined;
  /** @param changeBytes negative: given back */
  take(address: string, changeBytes: number): void;
}

export const defaultEndpointLimits: EndpointLimits = {
  maxAssociations: 10_000,
  maxPeerAddresses: 16,
  maxStreams: 1_024,
  maxReceivedMessageBytes: 1_048_576,
  maxSentMessageBytes: 1_048_576,
  receiveWindowBytes: 1_048_576,
  maxWindowBytes: 8_388_608,
  maxHeldChunks: 32_768,
  highWaterBytes: 1_048_576,
  lowWaterBytes: 262_144,
  maxSendBufferBytes: 67_108_864,
  maxStatelessAnswersPerSecond: 2_000,
  heartbeatsPerSecond: 100,
};
