import { defaultFailoverMarginMs } from '../port/protocol-parameters.ts';
import type { ProtocolParameters } from '../port/protocol-parameters.ts';

/** Rule G1 of section 6.3.1: the clock granularity. */
const clockGranularityMs = 1;

/** Round-trip time and retransmission timeout of a path (RFC 9260 section 6.3.1). */
export class RetransmissionTimeout {
  #smoothedMs: number | undefined;
  /** Without queues and delayed acknowledgements. The handshake gives the first value. */
  leastRoundTripTimeMs: number | undefined;
  #variationMs = 0;
  #latestMs: number | undefined;
  #timeoutMs: number;
  /** 'doubted' after a timeout of DATA, and 'checking' once a HEARTBEAT has been sent to measure the path again. */
  estimate: 'trusted' | 'doubted' | 'checking' = 'trusted';

  constructor(parameters: ProtocolParameters) {
    this.#timeoutMs = parameters.rtoInitialMs;
  }

  get smoothedRoundTripTimeMs(): number | undefined {
    return this.#smoothedMs;
  }

  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  /** How long an answer may take according to the measurements: the timeout without its bounds. 0 before the first measurement. */
  get expectedMs(): number {
    return (this.#smoothedMs ?? 0) + 4 * this.#variationMs;
  }

  /** The timeout where a false alarm costs little, because another path takes over. A backoff holds all the same. */
  failoverMs(parameters: ProtocolParameters): number {
    if (this.#timeoutMs > this.#computed(parameters)) return this.#timeoutMs;
    const expectedMs = this.expectedMs || (this.leastRoundTripTimeMs ?? Infinity);
    return Math.min(this.#timeoutMs, expectedMs + (parameters.failoverMarginMs ?? defaultFailoverMarginMs));
  }

  /** Rules C1 to C7. A clock that does not advance between sending and receipt gives 0: still a measurement. */
  measured(roundTripTimeMs: number, parameters: ProtocolParameters): void {
    const { rtoAlpha, rtoBeta } = parameters;
    this.#latestMs = roundTripTimeMs;
    this.estimate = 'trusted';
    this.leastRoundTripTimeMs = Math.min(this.leastRoundTripTimeMs ?? Infinity, roundTripTimeMs);
    if (this.#smoothedMs === undefined) {
      this.#smoothedMs = roundTripTimeMs;
      this.#variationMs = roundTripTimeMs / 2;
    } else {
      const difference = Math.abs(this.#smoothedMs - roundTripTimeMs);
      this.#variationMs = (1 - rtoBeta) * this.#variationMs + rtoBeta * difference;
      this.#smoothedMs = (1 - rtoAlpha) * this.#smoothedMs + rtoAlpha * roundTripTimeMs;
    }
    this.#variationMs = Math.max(this.#variationMs, clockGranularityMs);
    this.#timeoutMs = this.#computed(parameters);
  }

  /** Rule E2 of section 6.3.3. RTO.Max holds here with any tuning, so a long path delays the detection of a dead peer only once. */
  backOff(parameters: ProtocolParameters): void {
    this.#timeoutMs = bounded(2 * this.#timeoutMs, parameters);
  }

  /** The path answers, so the timeout must cover its round trip. A backoff stays until the next measurement (Karn's algorithm). */
  answered(parameters: ProtocolParameters): void {
    this.#timeoutMs = Math.max(this.#timeoutMs, this.#neededMs(parameters));
  }

  /** Undoes a backoff, and applies changed bounds. */
  rebound(parameters: ProtocolParameters): void {
    this.#timeoutMs = this.#computed(parameters);
  }

  #computed(parameters: ProtocolParameters): number {
    const estimateMs = this.#smoothedMs === undefined ? parameters.rtoInitialMs : this.expectedMs;
    return Math.max(bounded(estimateMs, parameters), this.#neededMs(parameters));
  }

  /**
   * With the tuning 'internet': the time for a round trip and a delayed acknowledgement (RFC 9002 section 6.2.1), even beyond RTO.Max. A process
   * that was blocked inflates the estimate for long, so only the latest measurement can justify that excess.
   */
  #neededMs({ tuning, sackDelayMs, rtoMaxMs, associationMaxRetransmissions }: ProtocolParameters): number {
    if (tuning !== 'internet') return 0;
    const justifiedMs = 2 * (this.#latestMs ?? this.leastRoundTripTimeMs ?? 0);
    const longestMs = Math.max(rtoMaxMs, Math.min(justifiedMs, associationMaxRetransmissions * rtoMaxMs));
    return Math.min((this.expectedMs || justifiedMs) + sackDelayMs, longestMs);
  }
}

function bounded(timeoutMs: number, { rtoMinMs, rtoMaxMs }: ProtocolParameters): number {
  return Math.min(Math.max(timeoutMs, rtoMinMs), rtoMaxMs);
}
