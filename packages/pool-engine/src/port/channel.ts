import type { IpAddress, MessageTransport, Profile } from '@rserpool/wire';

/** Why a connection ended. Only 'closed' is a graceful end. */
export type DownReason =
  /** Either side closed it gracefully. */
  | 'closed'
  /** It could not be set up: refused, no route, timeout. */
  | 'unreachable'
  /** It was up and the peer is gone: reset, heartbeats or retransmissions unanswered. */
  | 'lost'
  /** Either side aborted it. */
  | 'aborted';

/**
 * An association as engines see it, with typed messages of one protocol (ASAP or ENRP). In production and byte-exact
 * tests there is a codec and an {@link Association} below it; the simulator passes the messages directly.
 */
export interface Channel<Outgoing> {
  /** Where the peer has answered. For an accepted channel it starts with the source address. */
  readonly remote: MessageTransport;
  /** See {@link Association.unconfirmedAddresses}. */
  readonly unconfirmedAddresses?: readonly IpAddress[];
  /** See {@link Association.wasRefused}. */
  readonly wasRefused?: boolean;
  /** See {@link Association.isConnected}. */
  readonly isConnected?: boolean;
  /** See {@link Association.identity}. */
  readonly identity?: string | undefined;
  /** See {@link Association.names}. */
  readonly names?: readonly string[] | undefined;
  /** See {@link Association.svidProblem}. */
  readonly svidProblem?: string | undefined;
  /** See {@link Association.peerExpiresAtMs}. @internal */
  readonly peerExpiresAtMs?: number | undefined;
  /** See {@link Association.tlsFailure}. */
  readonly tlsFailure?: string | undefined;
  /** See {@link Association.denial}. */
  readonly denial?: string | undefined;
  /** This side's port, and the addresses from which it reaches the peer. Known once the channel is up. */
  readonly local: MessageTransport;
  /**
   * The peer's message format. It may change with each of its messages. Undefined until the peer has shown it, and in
   * the simulator.
   */
  readonly profile?: Profile | undefined;
  /** Sends a message, or drops it silently if the channel is down, which onDown reports. */
  send(message: Outgoing): void;
  /** Bytes that the peer has not read, as far as this side knows. */
  readonly unreadBytes: number;
  /** Smoothed round-trip time; undefined until it is measured. */
  roundTripTimeMs(): number | undefined;
  /** See {@link Association.setIdleCheck}. @internal */
  setIdleCheck?(isIdle: () => boolean): void;
  /** Delivers queued messages, then closes gracefully. onDown follows. */
  close(): void;
  /** Ends the channel at once. onDown follows. */
  abort(): void;
}

/** Callbacks of a channel. They are never called inside a call of the channel's own methods. */
export interface ChannelHandler<Incoming> {
  /** A channel that was opened with `connect` is up. Not called for accepted channels, which are up from the start. */
  onUp(): void;
  onMessage(message: Incoming): void;
  /** The last callback. */
  onDown(reason: DownReason): void;
}

/** Opens a channel to a peer. Messages sent before it is up are queued. */
export type ChannelConnector<Outgoing, Incoming> = (
  remote: MessageTransport,
  handler: ChannelHandler<Incoming>,
) => Channel<Outgoing>;

/** Accepts a channel that a peer has opened. */
export type ChannelAcceptor<Outgoing, Incoming> = (channel: Channel<Outgoing>) => ChannelHandler<Incoming>;
