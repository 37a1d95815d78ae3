import { Alarm } from './alarm.ts';
import type { ControlBlock } from './control-block.ts';
import type { Path } from './path.ts';

/**
 * Decides when an unanswering peer is lost.
 *
 * RFC 9260 section 8.1 adds up the timeouts of all paths. These run at the same time, so each further path makes the count reach its limit
 * sooner. With `giveUpBy: 'time'` the peer also gets the time that the count would take on one path alone. That time starts with the first
 * transmission that stays unanswered, not with the last answer: an idle peer had no reason to send anything in between.
 */
export class Patience {
  readonly #block: ControlBlock;
  /** When the paths that have timed out since the last answer would have given up, each on its own. */
  #deadlineMs = 0;
  #alarm: Alarm | undefined;

  constructor(block: ControlBlock) {
    this.#block = block;
  }

  /** With one path, the count already is a measure of time. */
  get isByTime(): boolean {
    return this.#block.parameters.giveUpBy === 'time' && this.#block.paths.all.length > 1;
  }

  /**
   * The association and the path have counted a timeout.
   * @param rtoMs the path's RTO before its backoff
   * @param leastWaitMs how long each repetition waits for its answer, if that is longer than the RTO
   */
  timedOut(path: Path, rtoMs: number, leastWaitMs: number): void {
    const { host, errorCount, events } = this.#block;
    if (errorCount === 1) this.#deadlineMs = 0;
    if (this.isByTime && (errorCount === 1 || path.errorCount === 1))
      this.#deadlineMs = Math.max(this.#deadlineMs, host.nowMs() + this.#repetitionsMs(rtoMs, leastWaitMs));
    if (!this.#isCountExceeded) return;
    const leftMs = this.#deadlineMs - host.nowMs();
    if (leftMs <= 0) events.peerIsLost();
    else (this.#alarm ??= new Alarm(host, () => this.#onDeadline())).set(leftMs);
  }

  end(): void {
    this.#alarm?.end();
  }

  /** An answer in the meantime has reset the count. */
  #onDeadline(): void {
    if (this.#isCountExceeded) this.#block.events.peerIsLost();
  }

  get #isCountExceeded(): boolean {
    return this.#block.errorCount > this.#block.parameters.associationMaxRetransmissions;
  }

  /** How long one path takes for all its retransmissions (section 6.3.3, E2). */
  #repetitionsMs(rtoMs: number, leastWaitMs: number): number {
    const { associationMaxRetransmissions, rtoMaxMs } = this.#block.parameters;
    let totalMs = 0;
    let count = 0;
    for (let waitMs = 2 * rtoMs; waitMs > 0 && waitMs < rtoMaxMs; waitMs *= 2) {
      if (count >= associationMaxRetransmissions) break;
      totalMs += Math.max(waitMs, leastWaitMs);
      count += 1;
    }
    return totalMs + (associationMaxRetransmissions - count) * Math.max(rtoMaxMs, leastWaitMs);
  }
}
