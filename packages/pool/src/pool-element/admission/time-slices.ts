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
  /** Whether the event loop has had no turn since the slice began. Sessions wait only while this holds. */
  #awaitsTurn = false;

  constructor(host: Host) {
    this.#host = host;
  }

  /** @returns false if a loop must wait before it takes a message */
  enter(nowMs: number): boolean {
    if (nowMs < this.#sliceEndsAtMs) return true;
    if (this.#awaitsTurn) return false;
    this.#beginSlice(nowMs);
    return true;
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
  }

  remove(waiter: SliceWaiter): void {
    this.#waiting.delete(waiter);
  }

  #beginSlice(nowMs: number): void {
    this.#sliceEndsAtMs = nowMs + sliceMs;
    this.#awaitsTurn = true;
    setImmediate(this.#onTurn);
  }

  readonly #onTurn = (): void => {
    this.#awaitsTurn = false;
    if (this.#waiting.size === 0) return;
    const nowMs = this.#host.nowMs();
    this.#beginSlice(nowMs);
    this.#wakeNext(nowMs);
  };

  #wakeNext(nowMs: number): void {
    const [waiter] = this.#waiting.keys();
    if (waiter === undefined || nowMs >= this.#sliceEndsAtMs) return;
    this.#waiting.delete(waiter);
    // A tick that a microtask has queued runs after all microtasks, and so after the synchronous work on the message.
    queueMicrotask(() => nextTick(() => this.#onWaiterDone(nowMs)));
    waiter.onSlice();
  }

  #onWaiterDone(wokenAtMs: number): void {
    const nowMs = this.#host.nowMs();
    this.#blockingMs = movingAverage(this.#blockingMs, nowMs - wokenAtMs);
    this.#wakeNext(nowMs);
  }
}
