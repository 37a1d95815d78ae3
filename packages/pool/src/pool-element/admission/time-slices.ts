import type { Host } from '@rserpool/pool-engine';
import { movingAverage } from '@rserpool/pool-engine/internal';
import { nextTick, queueMicrotask, setImmediate } from '@rserpool/runtime';

/** How long a server's loops may take messages before the event loop gets a turn. */
const sliceMs = 10;

/** A session whose next message waits for a time slice. */
export interface SliceWaiter {
  onSlice(): void;
}

/**
 * Lets the event loop run between the messages of a server. A `serve` with synchronous work would otherwise block it for the backlog of all
 * sessions. Neither commits nor heartbeats would leave, and requests would grow old in the kernel's buffers, where nobody can refuse them.
 */
export class TimeSlices {
  readonly #host: Host;
  /** Oldest first, with the time at which each began to wait. */
  readonly #waiting = new Map<SliceWaiter, number>();
  #sliceEndsAtMs = -Infinity;
  /** The moving average of the time for which a waiter has blocked the event loop. */
  #blockingMs = 0;
  #isScheduled = false;

  constructor(host: Host) {
    this.#host = host;
  }

  isOpen(nowMs: number): boolean {
    return nowMs < this.#sliceEndsAtMs;
  }

  /** How long a new waiter would wait. */
  get expectedWaitMs(): number {
    return this.#waiting.size * this.#blockingMs;
  }

  longestWaitMs(nowMs: number): number {
    const [oldestSinceMs = nowMs] = this.#waiting.values();
    return nowMs - oldestSinceMs;
  }

  add(waiter: SliceWaiter, nowMs: number): void {
    this.#waiting.set(waiter, nowMs);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(this.#beginSlice);
  }

  remove(waiter: SliceWaiter): void {
    this.#waiting.delete(waiter);
  }

  readonly #beginSlice = (): void => {
    const nowMs = this.#host.nowMs();
    this.#sliceEndsAtMs = nowMs + sliceMs;
    this.#wakeNext(nowMs);
  };

  #wakeNext(nowMs: number): void {
    const [waiter] = this.#waiting.keys();
    if (waiter === undefined) this.#isScheduled = false;
    else if (!this.isOpen(nowMs)) setImmediate(this.#beginSlice);
    else {
      this.#waiting.delete(waiter);
      // A tick that a microtask has queued runs after all microtasks, and so after the synchronous work on the message.
      queueMicrotask(() => nextTick(() => this.#onWaiterDone(nowMs)));
      waiter.onSlice();
    }
  }

  #onWaiterDone(wokenAtMs: number): void {
    const nowMs = this.#host.nowMs();
    this.#blockingMs = movingAverage(this.#blockingMs, nowMs - wokenAtMs);
    this.#wakeNext(nowMs);
  }
}
