import { SharedPlaces, TransportError } from '@rserpool/pool-engine';

/** Limits how much memory a peer or a careless application can make this process use. */
export interface TransportLimits {
  /** Size of a message. `send` throws for a larger one; a larger one from a peer aborts the association before it is stored. */
  readonly maxMessageBytes: number;
  /**
   * Unacknowledged messages above which `send` asks the caller to wait. Each counts `messageOverheadBytes` more than its size. This also limits
   * the throughput: at most this much is sent in a round-trip time.
   */
  readonly highWaterBytes: number;
  /** When the unacknowledged messages have fallen to this, the caller of `send` can continue. */
  readonly lowWaterBytes: number;
  /** Unacknowledged messages of an application that does not wait. Above this, its association is aborted, and the messages are handed back. */
  readonly maxBufferedBytes: number;
  /**
   * Accepted associations of an endpoint, including connections without a hello. More are refused and logged. With TCP, a single peer address
   * cannot use them all.
   */
  readonly maxAssociationsPerEndpoint: number;
  /**
   * Received bytes of incomplete messages, of all associations together. With SCTP, messages that wait for earlier ones or for the application
   * count too. A single peer address cannot use them all: above its share, its associations are aborted, or wait for the application. The
   * kernel's SCTP has its own limit.
   */
  readonly maxUnfinishedBytes: number;
}

export const defaultTransportLimits: TransportLimits = {
  maxMessageBytes: 1024 * 1024,
  highWaterBytes: 1024 * 1024,
  lowWaterBytes: 256 * 1024,
  maxBufferedBytes: 16 * 1024 * 1024,
  maxAssociationsPerEndpoint: 10_000,
  maxUnfinishedBytes: 256 * 1024 * 1024,
};

/** The budget that all associations of a transport share. */
export function unfinishedBytes({ maxUnfinishedBytes }: TransportLimits): SharedPlaces {
  return new SharedPlaces(maxUnfinishedBytes, 'bytes of unfinished messages');
}

/** Timeouts and intervals in milliseconds. */
export interface TransportTiming {
  /** The time to open a connection, including the TLS handshake. After it, the peer counts as unreachable. */
  readonly connectTimeoutMs: number;
  /** The time that an accepted TCP connection has to send its first frame. A TLS handshake may take the same time again. */
  readonly handshakeTimeoutMs: number;
  /**
   * The time between two heartbeats. Lower it together with `heartbeatTimeoutMs`. Over TCP, heartbeats are sent more often if the peer's
   * timeout needs that.
   */
  readonly heartbeatIntervalMs: number;
  /**
   * A peer that is silent for this long counts as lost, which is noticed at most two heartbeat intervals later. SCTP with data under way
   * needs only a third to a half of it. To find a dead host within three seconds, set this to 2,000 and `heartbeatIntervalMs` to 500. The time
   * must be longer than any peer blocks its event loop, or a busy peer counts as dead. 0 turns the check off.
   */
  readonly heartbeatTimeoutMs: number;
  /** The longest time that a received message waits for its acknowledgement. */
  readonly acknowledgeDelayMs: number;
  /**
   * A graceful close is given up if the peer accepts no further data for this long. The connection then counts as lost. Raise it if the peer
   * may need longer for one message.
   */
  readonly closeTimeoutMs: number;
}

export const defaultTransportTiming: TransportTiming = {
  connectTimeoutMs: 10_000,
  handshakeTimeoutMs: 5_000,
  heartbeatIntervalMs: 2_000,
  heartbeatTimeoutMs: 10_000,
  acknowledgeDelayMs: 50,
  closeTimeoutMs: 5_000,
};

/** A receiver acknowledges at once after this many messages. */
export const acknowledgeEveryMessages = 256;
/** A receiver acknowledges at once after this many bytes. */
export const acknowledgeEveryBytes = 256 * 1024;
/** Shortest interval between heartbeats, whatever the peer asks for. */
export const minHeartbeatIntervalMs = 20;
/** Log entries per second for each level. More are only counted, except the first of each event, so that nobody can fill the disk. */
export const maxLogEntriesPerSecond = 20;

const maxTimerMs = 2 ** 31 - 1;

/** Adds the defaults, and checks all values. @throws TransportError invalid-argument */
export function transportLimits(given: Partial<TransportLimits> = {}): TransportLimits {
  const limits = { ...defaultTransportLimits, ...given };
  for (const [name, value] of Object.entries(limits)) checkInteger(name, value, 1, Number.MAX_SAFE_INTEGER);
  checkInteger('maxMessageBytes', limits.maxMessageBytes, 1, 2 ** 31);
  checkInteger('lowWaterBytes', limits.lowWaterBytes, 1, limits.highWaterBytes);
  const least = limits.highWaterBytes + limits.maxMessageBytes;
  checkInteger('maxBufferedBytes', limits.maxBufferedBytes, least, Number.MAX_SAFE_INTEGER);
  return limits;
}

/** Adds the defaults, and checks all values. @throws TransportError invalid-argument */
export function transportTiming(given: Partial<TransportTiming> = {}): TransportTiming {
  const timing = { ...defaultTransportTiming, ...given };
  for (const [name, value] of Object.entries(timing)) {
    checkInteger(name, value, name === 'heartbeatTimeoutMs' ? 0 : 1, maxTimerMs);
  }
  return timing;
}

function checkInteger(name: string, value: number, least: number, most: number): void {
  if (Number.isInteger(value) && value >= least && value <= most) return;
  throw new TransportError(
    'invalid-argument',
    `${name}: expected an integer from ${least} to ${most}, got ${value}`,
  );
}
