import type { Host } from '@rserpool/pool-engine';

/** The loop cannot have been idle for longer than the time that has passed, so a reading is used again for this long. */
const readingLifeMs = 0.25;

/** The event loop's clocks when a handler started. */
export interface LoopReading {
  readonly idleMs: number;
  readonly unassignedMs: number;
}

/**
 * Assigns the event loop's time to calls. What a handler does before its first wait is timed exactly. What it does later cannot be seen, so
 * each handler is charged at its end with the loop's work since the previous one ended. That is right on average, also if one read resumes
 * hundreds of them. Work from before the last two looks of the stall watch is charged to nobody, so that few calls do not pay for all
 * background work.
 */
export class LoopMeter {
  readonly #host: Host;
  #idleMs: number | undefined;
  #idleReadAtMs = -Infinity;
  /** The time in the starts of all handlers so far. */
  #startsMs = 0;
  /** Values of the clock that counts all other work. */
  #atLastEndMs = 0;
  #atLookMs = 0;
  #atEarlierLookMs = 0;

  constructor(host: Host) {
    this.#host = host;
  }

  /** @returns undefined if the host cannot tell when it is idle */
  read(nowMs: number): LoopReading | undefined {
    if (nowMs - this.#idleReadAtMs >= readingLifeMs) {
      this.#idleMs = this.#host.idleMs?.();
      this.#idleReadAtMs = nowMs;
    }
    const idleMs = this.#idleMs;
    return idleMs === undefined ? undefined : { idleMs, unassignedMs: nowMs - idleMs - this.#startsMs };
  }

  onLook(nowMs: number): void {
    this.#atEarlierLookMs = this.#atLookMs;
    this.#atLookMs = this.read(nowMs)?.unassignedMs ?? 0;
  }

  onStarted(tookMs: number): void {
    this.#startsMs += tookMs;
  }

  /** @returns the time that a handler which ends now has worked after its start */
  charge(atStart: LoopReading, atEnd: LoopReading): number {
    const fromMs = Math.max(atStart.unassignedMs, this.#atLastEndMs, this.#atEarlierLookMs);
    this.#atLastEndMs = atEnd.unassignedMs;
    return Math.max(0, atEnd.unassignedMs - fromMs);
  }
}
