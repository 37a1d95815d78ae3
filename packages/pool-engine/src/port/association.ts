import type { IpAddress, MessageTransport } from '@rserpool/wire';
import type { DownReason } from './channel.ts';
import { TransportError } from './transport-error.ts';

/** SCTP payload protocol identifiers (RFC 5352 section 8.3, RFC 5353 section 5.4). */
export const PayloadProtocol = { unspecified: 0, asap: 11, enrp: 12 } as const;

/** A user message. Message boundaries are preserved, as in SCTP. */
export interface Message {
  /** Payload protocol identifier, unsigned 32 bit. */
  readonly payloadProtocolId: number;
  /** Messages of one stream arrive in order. */
  readonly streamId: number;
  readonly data: Uint8Array;
  /**
   * Lets the sender reuse the memory of `data`. Called at most once, when the peer has acknowledged the message, and only by transports that
   * give the peer a copy of the bytes: TCP and TLS.
   * @internal
   */
  readonly onReleased?: ((data: Uint8Array) => void) | undefined;
}

/**
 * Checks what every transport can carry: at least one byte, a 16-bit stream and a 32-bit payload protocol identifier.
 * @throws TransportError message-size or invalid-argument; the mistake is the caller's, never a peer's
 */
export function checkMessage({ data, streamId, payloadProtocolId }: Message, maxMessageBytes: number): void {
  if (data.length < 1 || data.length > maxMessageBytes) {
    const text = `message: expected 1 to ${maxMessageBytes} bytes, got ${data.length}`;
    throw new TransportError('message-size', text);
  }
  if (streamId >>> 0 !== streamId || streamId > 0xffff) {
    const text = `streamId: expected an unsigned 16-bit integer, got ${streamId}`;
    throw new TransportError('invalid-argument', text);
  }
  if (payloadProtocolId >>> 0 !== payloadProtocolId) {
    const text = `payloadProtocolId: expected an unsigned 32-bit integer, got ${payloadProtocolId}`;
    throw new TransportError('invalid-argument', text);
  }
}

/** What Node needs for a message that waits for its peer, beside its bytes (measured): many small ones count too. */
export const messageOverheadBytes = 320;

/** The way to one address of an SCTP peer. */
export interface NetworkPath {
  readonly localAddress: IpAddress;
  readonly remoteAddress: IpAddress;
  /** 'unconfirmed' until the peer has answered there; 'potentially-failed' after one timeout (RFC 7829), 'inactive' after several. */
  readonly state: 'unconfirmed' | 'active' | 'potentially-failed' | 'inactive';
  readonly isBackup: boolean;
  /** Undefined until it is measured. */
  readonly roundTripTimeMs: number | undefined;
  /** User data, with retransmissions. */
  readonly sentBytes: number;
  readonly receivedBytes: number;
}

/** A connection that carries messages: an SCTP association, or a TCP or TLS connection with our framing. */
export interface Association {
  /** The peer's port and all addresses where it has answered. For an accepted association it starts with the source address. */
  readonly remote: MessageTransport;
  /** Further addresses that the peer has named, until it answers there. Only SCTP has them (RFC 9260 section 5.4). */
  readonly unconfirmedAddresses?: readonly IpAddress[];
  /**
   * True if the association could not be set up because no process on the peer's machine has the port. Not every
   * transport can tell.
   */
  readonly wasRefused?: boolean;
  /** True once the peer's machine has accepted the connection, which for TCP is before the peer's process has noticed it. */
  readonly isConnected?: boolean;
  /** True if it was lost because the peer's machine ended it, as for a killed process, and not by a timeout. Known once it is down. */
  readonly wasReset?: boolean;
  /** The name that the peer has proved by TLS: that in its certificate, or of the pre-shared key. Known once it is up. */
  readonly identity?: string | undefined;
  /** The alternative names in that certificate, as `URI:…` and `DNS:…`. */
  readonly names?: readonly string[] | undefined;
  /** Why that certificate is not a valid X509-SVID. Undefined if it is one, or if there is no certificate. */
  readonly svidProblem?: string | undefined;
  /** Whether the certificate that the peer has shown has expired since. Only TLS has it. */
  hasPeerExpired?(): boolean;
  /** When that certificate expires, in milliseconds since 1970. @internal */
  readonly peerExpiresAtMs?: number | undefined;
  /** Why TLS failed, which may be no more than a crash of the peer. Known once it is down. */
  readonly tlsFailure?: string | undefined;
  /** Why one side has refused the other's certificate or key, or denied it access. Known once it is down. */
  readonly denial?: string | undefined;
  /** Aborts, and tells the peer why. Only transports that know identities have it. @param text begins with 'access denied' */
  deny?(text: string): void;
  readonly local: MessageTransport;
  /**
   * Queues a message, even before the association is up. The message is dropped if the association is down, closed or
   * aborted. Do not change its bytes afterwards: they may be sent later. Throws a TransportError for a message that no
   * peer could accept, empty or above the size limit.
   * @returns false if the sender should wait for onWritable before it sends more (backpressure); this message is queued
   * anyway
   */
  send(message: Message): boolean;
  /**
   * Holds back the messages that are sent from now on, until the peer has acknowledged all earlier ones. They then arrive after those,
   * whatever their streams. Transports that keep the order across streams do not have it.
   */
  fence?(): void;
  /** Memory used by messages that the peer has not acknowledged: their bytes, and {@link messageOverheadBytes} for each. */
  readonly unreadBytes: number;
  /** Smoothed round-trip time; undefined until it is measured. */
  roundTripTimeMs(): number | undefined;
  /** Only our own SCTP reports them. */
  paths?(): readonly NetworkPath[];
  /** The peer has missed a heartbeat, but is not yet lost. Not every transport can tell. */
  readonly isPeerOverdue?: boolean;
  /** The time since anything, even a heartbeat, last came from the peer's process. Not every transport can tell. */
  readonly peerSilenceMs?: number;
  /**
   * Our own SCTP probes its peers to notice a killed process. With many peers, or after a long pause, it does so less often while
   * `isIdle` says that nobody waits for this one. It asks again after each message.
   */
  setIdleCheck?(isIdle: () => boolean): void;
  /**
   * Stops `onMessage` until `resume`, so that a slow application slows its peer (backpressure inward). It stops nothing else:
   *
   * - Acknowledgements pass, so `onWritable` comes. An application may pause until it has room. If both sides do, each must
   *   let the waiting messages in before it sends more.
   * - Heartbeats pass, so neither side takes the other for dead, and a dead peer is noticed.
   * - The transport keeps a bounded amount of messages, and then the peer has to wait.
   *
   * Messages that the transport has acknowledged come before `onDown`. If the association ends while the application waits
   * for room, they come in spite of the pause, since there will be no room. docs/operations/transports.md says where the kernel's
   * SCTP falls short.
   */
  pause(): void;
  resume(): void;
  /** Delivers queued messages, then closes gracefully. */
  close(): void;
  /** Ends the association at once. onDown returns the unacknowledged messages. */
  abort(): void;
}

export type ProgressDirection = 'in' | 'out';

/** Callbacks of an association. They are never called inside a call of the association's own methods. */
export interface AssociationHandler {
  /** An opened association is up. Not called for accepted associations, which are up from the start. */
  onUp(): void;
  /**
   * The peer's machine refuses the connection, so the peer is probably dead. It may also be just starting, so the attempt goes on, and `onUp` or
   * `onDown` follows. Only our own SCTP reports this; other transports end the association at once.
   */
  onConnectRefused?(): void;
  onMessage(message: Message): void;
  /** There is room again after `send` returned false. */
  onWritable(): void;
  /**
   * Bytes are moving, which on a slow line is the only sign of life for a long time. Heartbeats do not count. It comes before
   * an `onWritable` with the same cause.
   * @param direction 'in': a part of a message has arrived; 'out': the peer has got more of what was sent
   */
  onProgress?(direction: ProgressDirection): void;
  /** The association has ended, but `onDown` waits behind messages until the application resumes. Only our own SCTP reports this. */
  onEndPending?(): void;
  /**
   * The last callback.
   * @param undelivered messages that the peer's transport has not acknowledged, oldest first
   */
  onDown(reason: DownReason, undelivered: readonly Message[]): void;
}

/** A bound endpoint that accepts associations. */
export interface Endpoint {
  /** The address with the port that was actually bound. */
  readonly local: MessageTransport;
  /** Opens an association from this endpoint. With one-to-many protocols (SCTP) it uses the endpoint's own port. */
  connect(remote: MessageTransport, handler: AssociationHandler): Association;
  /**
   * Also accepts associations to a port that NAT forwards to this endpoint. Only SCTP in UDP needs this: NAT rewrites the UDP port,
   * but not the SCTP port inside.
   */
  acceptForwarded?(port: number): void;
  /** Stops accepting, and aborts every association that the endpoint accepted or opened: in SCTP they share its socket. */
  close(): void;
}

/** The interface of all transports: one-to-many endpoints, associations, and notifications by callback. */
export interface TransportPort {
  connect(remote: MessageTransport, handler: AssociationHandler): Association;
  /** Binds and listens; port 0 picks a free one. Rejects with a TransportError on failure. */
  listen(
    local: MessageTransport,
    accept: (association: Association) => AssociationHandler,
  ): Promise<Endpoint>;
}

/** The cause and the remedy, for a TCP path that is known to carry small messages and no large ones. @internal */
export const largePacketsLostText =
  "small messages pass, but large ones stall, as in a tunnel that has a smaller MTU than the hosts and drops ICMP; set 'sysctl net.ipv4.tcp_mtu_probing=2' on both hosts, or clamp TCP's MSS at the tunnel";
