import type { ProtocolParameters } from '../port/protocol-parameters.ts';
import { CubicCurve } from './cubic-curve.ts';

/** With the tuning 'internet', an idle window halves at this interval. RFC 7661 lets a sender that paces keep it for up to five minutes. */
const idleHalfLifeMs = 10_000;

/** Congestion control of a path (RFC 9260 section 7.2). Bytes are those of DATA chunks, with header and padding. */
export class CongestionWindow {
  tuning: ProtocolParameters['tuning'];
  #maxDataBytes: number;
  #windowBytes: number;
  #slowStartThresholdBytes = 0xffff_ffff;
  #partialBytesAcked = 0;
  /** The most that was in flight since everything was last acknowledged. */
  #peakFlightBytes = 0;
  /** Since the last reduction, with the tuning 'internet'. */
  #curve: CubicCurve | undefined;

  /**
   * @param maxDataBytes PMDCS: how many bytes of DATA chunks one packet carries
   * @param isIpv6 the initial window is a little smaller then
   */
  constructor(maxDataBytes: number, isIpv6: boolean, tuning?: ProtocolParameters['tuning']) {
    this.tuning = tuning;
    this.#maxDataBytes = maxDataBytes;
    this.#windowBytes = Math.min(4 * maxDataBytes, Math.max(2 * maxDataBytes, isIpv6 ? 4_344 : 4_404));
  }

  /**
   * Widens the initial window. A path that begins with the retransmissions of a failed one keeps it small, because only a timeout would repair
   * an overflow there.
   */
  beginWithNewData(): void {
    if (this.tuning === 'internet') this.#windowBytes = this.#restartBytes;
  }

  get windowBytes(): number {
    return this.#windowBytes;
  }

  get slowStartThresholdBytes(): number {
    return this.#slowStartThresholdBytes;
  }

  /**
   * Sections 7.2.1 and 7.2.2.
   * @param flightBytes what was outstanding before the SACK chunk came
   * @param share of the usual growth, for windows that are coupled
   */
  acknowledged(ackedBytes: number, flightBytes: number, inFastRecovery: boolean, share = 1): void {
    this.#peakFlightBytes = Math.max(this.#peakFlightBytes, flightBytes);
    // The end of a message drains the flight, but its acknowledgements still show that the path has carried a whole window (RFC 7661).
    const isFull = (this.tuning === 'internet' ? this.#peakFlightBytes : flightBytes) >= this.#windowBytes;
    if (this.#windowBytes <= this.#slowStartThresholdBytes) {
      if (inFastRecovery) return;
      if (this.tuning === 'internet') this.#growByBytes(share * ackedBytes);
      else if (isFull) this.#windowBytes += share * Math.min(ackedBytes, this.#maxDataBytes);
      return;
    }
    this.#partialBytesAcked += ackedBytes;
    if (this.#partialBytesAcked < this.#windowBytes) return;
    if (!isFull) {
      this.#partialBytesAcked = this.#windowBytes;
    } else if (!inFastRecovery) {
      this.#partialBytesAcked -= this.#windowBytes;
      this.#windowBytes += share * this.#maxDataBytes;
    }
  }

  /** In congestion avoidance, the window keeps up with CUBIC where that is faster than one packet in each round trip. */
  followCurve(ackedBytes: number, roundTripMs: number): void {
    const windowBytes = this.#windowBytes;
    if (this.#curve === undefined || windowBytes <= this.#slowStartThresholdBytes) return;
    if (this.#peakFlightBytes < windowBytes) return;
    const countedBytes = Math.min(ackedBytes, windowBytes);
    const targetBytes = this.#curve.advance((roundTripMs * countedBytes) / windowBytes);
    this.#windowBytes = Math.max(windowBytes, Math.min(targetBytes, windowBytes + countedBytes / 2));
  }

  resize(maxDataBytes: number): void {
    this.#maxDataBytes = maxDataBytes;
  }

  allAcknowledged(): void {
    this.#peakFlightBytes = 0;
    if (this.tuning !== 'internet') this.#partialBytesAcked = 0;
  }

  /** @returns a function that undoes the reductions from now on */
  checkpoint(): () => void {
    const [windowBytes, thresholdBytes, curve] = [
      this.#windowBytes,
      this.#slowStartThresholdBytes,
      this.#curve,
    ];
    return () => {
      this.#curve = curve;
      this.#windowBytes = Math.max(this.#windowBytes, windowBytes);
      this.#slowStartThresholdBytes = Math.max(this.#slowStartThresholdBytes, thresholdBytes);
    };
  }

  /** Section 7.2.3: SACK chunks have reported a loss. @param cutBytes default: half of the window */
  lossReported(cutBytes?: number): void {
    this.#reduce(cutBytes);
    this.#windowBytes = this.#slowStartThresholdBytes;
  }

  /** Section 7.2.3, T3-rtx. @param keepsThreshold an earlier timeout has lowered it for the same cause (RFC 5681 section 3.1) */
  timedOut(keepsThreshold = false): void {
    if (!keepsThreshold) this.#reduce();
    this.#windowBytes = this.#maxDataBytes;
  }

  /**
   * Section 7.2.1: the window of an idle path shrinks, once for each RTO. As in TCP (RFC 5681 section 4.1), ssthresh never falls here. Otherwise one small
   * message and a pause would end slow start without any loss.
   */
  idle(idleMs: number, timeoutMs: number): void {
    const floorBytes = this.#restartBytes;
    const halfLifeMs = this.tuning === 'internet' ? idleHalfLifeMs : timeoutMs;
    for (let times = Math.floor(idleMs / halfLifeMs); times > 0; times -= 1) {
      if (this.#windowBytes <= floorBytes) return;
      this.#slowStartThresholdBytes = Math.max(this.#slowStartThresholdBytes, this.#windowBytes);
      this.#windowBytes = Math.max(this.#windowBytes / 2, floorBytes);
    }
  }

  /** The least window after a pause. With the tuning 'internet' it is TCP's initial window: ten segments of Ethernet (RFC 6928). */
  get #restartBytes(): number {
    return Math.max(4 * this.#maxDataBytes, this.tuning === 'internet' ? 14_600 : 0);
  }

  /** Slow start as in RFC 9002 section 7.3.1, which doubles the window in each round trip, as far as it was used. */
  #growByBytes(ackedBytes: number): void {
    const mostBytes = Math.min(2 * this.#peakFlightBytes, this.#slowStartThresholdBytes + this.#maxDataBytes);
    this.#windowBytes = Math.max(this.#windowBytes, Math.min(this.#windowBytes + ackedBytes, mostBytes));
  }

  #reduce(cutBytes = this.#windowBytes / 2): void {
    this.#slowStartThresholdBytes = Math.max(this.#windowBytes - cutBytes, 4 * this.#maxDataBytes);
    if (this.tuning === 'internet')
      this.#curve = new CubicCurve(this.#windowBytes, this.#slowStartThresholdBytes, this.#maxDataBytes);
    this.#partialBytesAcked = 0;
  }
}
