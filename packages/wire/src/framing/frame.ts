/*
 * The framing that carries messages over TCP and TLS. All numbers are in network byte order. docs/reference/formats/tcp.md tells what
 * it takes from draft-ietf-rserpool-tcpmapping, what it adds, and how the two sides use the frames.
 *
 * Each side opens with a HELLO:
 *
 *    0                   1                   2                   3
 *    0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   |     0xD2      |   0x53 'S'    |   0x50 'P'    |   0x46 'F'    |
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   |  Version = 1  |     Flags     |    Length of the hello = 16   |
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   |      Maximum message size that its sender takes, bytes        |
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   |  Heartbeat timeout of its sender, milliseconds; 0 for none    |
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *
 * Flag 0x01: its sender reads control frames while its application has paused. Flag 0x02: it understands HANDSHAKE.
 * A longer hello (up to 256 bytes) is accepted and what is added is ignored. After it, frames back to back:
 *
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   |     Type      |     Flags     |       Stream identifier       |
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   |              Length of what follows, bytes                    |
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   :                                                               :
 *
 *   type  name           what follows the header
 *   1     DATA           payload protocol identifier (4), message (1 to the maximum size); flag 0x01: acknowledge at once
 *   2     ACK            count (4)
 *   3     HEARTBEAT      count (4), token (4)
 *   4     HEARTBEAT_ACK  count (4), the token of the HEARTBEAT that it answers (4)
 *   5     CLOSE          count (4); no DATA of its sender follows
 *   6     ABORT          UTF-8 text for the log of the peer (0 to 255)
 *   7     HANDSHAKE      TLS records (0 to 16,384); the stream identifier is the round
 *
 * `count` is the number of DATA frames that its sender has taken for its application, modulo 2^32. Only DATA has
 * a stream identifier; flags and stream identifiers that are not used are sent as 0 and ignored.
 */

export const framingMagic = [0xd2, 0x53, 0x50, 0x46] as const;
export const framingVersion = 1;
export const helloSizeBytes = 16;
/** Size of a hello; a longer one is refused. */
export const maxHelloSizeBytes = 256;
export const frameHeaderSizeBytes = 8;
/** The frame header and the payload protocol identifier. */
export const dataHeaderSizeBytes = 12;
/** Length of the text of an ABORT. A longer one is cut off when sent, and a violation when received. */
export const maxAbortTextBytes = 255;

/** Length of the body of a HANDSHAKE. */
export const maxHandshakeBytes = 16_384;

export const FrameType = {
  data: 1,
  ack: 2,
  heartbeat: 3,
  heartbeatAck: 4,
  close: 5,
  abort: 6,
  handshake: 7,
} as const;
/** Flag of DATA: the sender is waiting for room, so acknowledge at once (compare the I bit of RFC 7053). */
export const ackNowFlag = 0x01;
/** Flag of a hello, see {@link HelloFrame.readsWhilePaused}. */
export const readsWhilePausedFlag = 0x01;
/** Flag of a hello, see {@link HelloFrame.repeatsHandshake}. */
export const repeatsHandshakeFlag = 0x02;

/** The user message of a DATA frame; the shape of the transport port's Message. */
export interface FramedMessage {
  /** Payload protocol identifier, unsigned 32 bit. */
  readonly payloadProtocolId: number;
  /** Unsigned 16 bit. */
  readonly streamId: number;
  /** At least one byte, as in SCTP. */
  readonly data: Uint8Array;
}

/** The first frame in both directions. */
export interface HelloFrame {
  readonly type: 'hello';
  /** The largest message that the sender accepts. */
  readonly maxMessageBytes: number;
  /** After this time without a frame, the sender considers the peer dead; 0 if it does not check. */
  readonly heartbeatTimeoutMs: number;
  /** The sender reads acknowledgements and heartbeats while its application has paused. */
  readonly readsWhilePaused?: true;
  /** The sender understands HANDSHAKE. */
  readonly repeatsHandshake?: true;
}

export interface DataFrame {
  readonly type: 'data';
  readonly ackNow: boolean;
  readonly message: FramedMessage;
}

export interface AckFrame {
  readonly type: 'ack';
  /** DATA frames received so far, modulo 2^32. */
  readonly count: number;
}

export interface HeartbeatFrame {
  readonly type: 'heartbeat' | 'heartbeat-ack';
  readonly count: number;
  /** Opaque to the peer, which sends it back. */
  readonly token: number;
}

export interface CloseFrame {
  readonly type: 'close';
  readonly count: number;
}

export interface AbortFrame {
  readonly type: 'abort';
  /** The reason, for the peer's log; truncated to 255 bytes. */
  readonly text: string;
}

/** A piece of a TLS handshake inside the connection, by which its two sides show each other new certificates. */
export interface HandshakeFrame {
  readonly type: 'handshake';
  /** Unsigned 16 bit. The side that has connected counts its handshakes. */
  readonly round: number;
  /** TLS records. Empty: the side that has accepted asks for a handshake. */
  readonly data: Uint8Array;
}

/** All frames except DATA. They are small and rare. */
export type ControlFrame = HelloFrame | AckFrame | HeartbeatFrame | CloseFrame | AbortFrame | HandshakeFrame;

/** The peer has sent ASAP messages without framing (RFC 5352 section 2.1, pool user over TCP). Takes the place of the hello. */
export interface BareAsapFrame {
  readonly type: 'bare-asap';
}

/** Why bytes are not valid framing. */
export type FramingErrorCode =
  /** An HTTP request. */
  | 'http'
  /** TLS on a connection without TLS. */
  | 'tls'
  /** Neither HTTP, TLS nor our framing. */
  | 'stranger'
  /** Our framing in an unknown version. */
  | 'version'
  /** An unknown frame type. */
  | 'unknown-type'
  /** A length that is not allowed for the frame's type. */
  | 'length'
  /** A message above the maximum size. */
  | 'oversized';

/** The bytes are not valid framing, so the connection cannot continue. */
export interface MalformedFrame {
  readonly type: 'malformed';
  readonly code: FramingErrorCode;
  /** What was expected and what was received. */
  readonly text: string;
}

/** Everything that the decoder can return. */
export type DecodedFrame = ControlFrame | DataFrame | BareAsapFrame | MalformedFrame;
