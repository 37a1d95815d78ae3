import { lookIntervalMs, looksToCatchUp } from './stall-watch.ts';
import type { StallWatch } from './stall-watch.ts';

/** Samples count for one to two such periods, since clocks drift. */
const periodMs = 30_000;

/**
 * Converts a caller's clock into the server's. A busy server reads a call long after it was sent, and must not count its time from then.
 * The quickest recent message gives the offset, so the clocks need not agree, and an error only makes a deadline later.
 *
 * The calls of a client whose clock stood still while it slept look just as late. So a call has waited no longer than the server was kept
 * from reading, unless it is part of a backlog.
 */
export class CallerClock {
  readonly #stalls: StallWatch;
  #offsetMs = Infinity;
  #earlierOffsetMs = Infinity;
  #periodEndMs = -Infinity;
  /** The look of the stall watch until which calls may be piled up in the connection. */
  #backlogUntilLook = 0;

  constructor(stalls: StallWatch) {
    this.#stalls = stalls;
  }

  /** @returns when a message was sent that has been read now */
  sentAtMs(callerMs: number, nowMs: number): number {
    if (nowMs >= this.#periodEndMs) {
      this.#earlierOffsetMs = nowMs < this.#periodEndMs + periodMs ? this.#offsetMs : Infinity;
      this.#offsetMs = Infinity;
      this.#periodEndMs = nowMs + periodMs;
      this.#stalls.watchFor(this, this.#periodEndMs + periodMs);
    }
    const leastOffsetMs = nowMs - callerMs - this.#longestWaitMs(nowMs);
    this.#offsetMs = Math.max(leastOffsetMs, Math.min(this.#offsetMs, nowMs - callerMs));
    this.#earlierOffsetMs = Math.max(leastOffsetMs, this.#earlierOffsetMs);
    return callerMs + Math.min(this.#offsetMs, this.#earlierOffsetMs);
  }

  /** The server has held up a call of this connection for so long. If that is long, further ones may be piled up behind it. */
  onHeldUp(forMs: number): void {
    if (forMs > lookIntervalMs) this.#backlogUntilLook = this.#stalls.looks + looksToCatchUp;
  }

  /** The connection is down. */
  stop(): void {
    this.#stalls.leave(this);
  }

  #longestWaitMs(nowMs: number): number {
    const hasBacklog = this.#stalls.looks < this.#backlogUntilLook;
    const stalledMs = this.#stalls.stalledMs(nowMs);
    this.onHeldUp(stalledMs);
    return hasBacklog ? Infinity : stalledMs;
  }
}
