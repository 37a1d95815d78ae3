import { minHeartbeatIntervalMs } from '../limits.ts';
import { clearInterval, performance, setInterval } from '../real-time.ts';

export interface HeartbeatOptions {
  /** Time between two heartbeats. */
  readonly intervalMs: number;
  /** The peer counts as dead after this long without any data; 0 disables this check. */
  readonly timeoutMs: number;
  /** The peer considers this side dead after this long without any data; 0 if it does not check. */
  readonly peerTimeoutMs: number;
  /** False while this side does not read, and so cannot notice data. */
  isReading(): boolean;
  sendHeartbeat(token: number): void;
  onSilence(): void;
}

/**
 * Sends heartbeats, measures the round-trip time with their answers, and detects a dead peer.
 *
 * Any data proves that the peer is alive, because a peer with a slow application does not read and answer heartbeats, but still sends its own.
 * Silence is measured in intervals and not by the clock. So if this event loop was blocked for a long time, that counts as one interval, and
 * not as a dead peer.
 */
export class Heartbeat {
  readonly #roundTripTime = new RoundTripTime();
  #timer: NodeJS.Timeout | undefined;
  #intervalMs = 0;
  #silentIntervals = 0;
  #token = 0;
  #sentAtMs: number | undefined;

  get roundTripTimeMs(): number | undefined {
    return this.#roundTripTime.smoothedMs;
  }

  /** Nothing has arrived for a whole interval after a heartbeat. */
  get isOverdue(): boolean {
    return this.#silentIntervals > 1;
  }

  start(options: HeartbeatOptions): void {
    const forPeerMs = options.peerTimeoutMs > 0 ? Math.floor(options.peerTimeoutMs / 3) : options.intervalMs;
    this.#intervalMs = Math.max(Math.min(options.intervalMs, forPeerMs), minHeartbeatIntervalMs);
    this.#timer = setInterval(() => this.#tick(options), this.#intervalMs);
    this.#send(options);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Call this for any data from the peer. */
  received(): void {
    this.#silentIntervals = 0;
  }

  /** Only the answer to the latest heartbeat counts, because an older one was delayed behind other data (compare RFC 6298 section 3). */
  answered(token: number): void {
    if (this.#sentAtMs === undefined || token !== this.#token) return;
    this.#roundTripTime.add(performance.now() - this.#sentAtMs);
    this.#sentAtMs = undefined;
  }

  #tick(options: HeartbeatOptions): void {
    if (options.isReading()) this.#silentIntervals += 1;
    else this.#silentIntervals = 0;
    // The last data arrived at some time during the first of these intervals, so that one does not count.
    const silentMs = (this.#silentIntervals - 1) * this.#intervalMs;
    if (options.timeoutMs > 0 && silentMs >= options.timeoutMs) options.onSilence();
    else this.#send(options);
  }

  #send(options: HeartbeatOptions): void {
    this.#token = (this.#token + 1) >>> 0;
    this.#sentAtMs = performance.now();
    options.sendHeartbeat(this.#token);
  }
}

/** The weight of a new sample (RFC 6298 section 2.3, alpha). */
const sampleWeight = 1 / 8;

/** Smoothed round-trip time (RFC 6298 section 2): it starts with the first sample, and each further one has the weight 1/8. */
export class RoundTripTime {
  /** Undefined until the first sample. */
  smoothedMs: number | undefined;

  add(sampleMs: number): void {
    this.smoothedMs =
      this.smoothedMs === undefined
        ? sampleMs
        : this.smoothedMs + sampleWeight * (sampleMs - this.smoothedMs);
  }
}
