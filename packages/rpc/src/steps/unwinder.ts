import { graceMs } from '@rserpool/rpc-engine';
import type { ServedCall } from '@rserpool/rpc-engine';
import type { Timer } from '@rserpool/pool-engine';
import { waitAtMost } from '@rserpool/pool/internal';
import { newDiscardError } from './discarded-rejections.ts';

/** A loop that catches every error would never end. It is suspended after this many rounds, or this many rejections of one step. */
const maxRounds = 10_000;
const maxRejectionsOfStep = 100;
const roundIntervalMs = 1;

interface Waiter {
  /** Undefined for a handler that waits at a `yield`. */
  readonly step: string | undefined;
  readonly reject: (error: Error) => void;
}

/**
 * Unwinds one run: once it is over, every promise that the handler has got from it rejects, so that `finally` blocks release what they hold.
 *
 * Later steps reject too, because each task in a limiter's queue must fail before the next one gets its slot. They do so in rounds with a
 * timer in between, so a retry loop cannot block the event loop.
 */
export class Unwinder {
  readonly #served: ServedCall;
  readonly #waiters = new Set<Waiter>();
  /** Defined once the run is over. */
  #error: Error | undefined;
  readonly #rejections = new Map<string | undefined, number>();
  #rounds = 0;
  #timer: Timer | undefined;

  constructor(served: ServedCall) {
    this.#served = served;
  }

  /** Settles like the promise, or rejects when the run unwinds. */
  guard<T>(promise: Promise<T>, step?: string): Promise<T> {
    return new Promise((resolve, reject) => {
      const waiter = { step, reject };
      this.#waiters.add(waiter);
      void promise.then(resolve, reject).then(() => this.#waiters.delete(waiter));
      const error = this.#error;
      if (error !== undefined)
        this.#timer ??= this.#served.host.setTimer(roundIntervalMs, () => this.#rejectAll(error));
    });
  }

  /** @param runningSteps these reject only when their function has ended, since it may still use what a `finally` would release */
  start(runningSteps: ReadonlyMap<string | undefined, Promise<void>>): void {
    const error = (this.#error = newDiscardError());
    for (const waiter of this.#waiters) {
      const ended = runningSteps.get(waiter.step);
      if (ended === undefined) continue;
      this.#waiters.delete(waiter);
      void waitAtMost(ended, graceMs.alone).then(() => waiter.reject(error));
    }
    this.#rejectAll(error);
  }

  get hasWaiters(): boolean {
    return this.#waiters.size > 0;
  }

  #rejectAll(error: Error): void {
    this.#timer = undefined;
    this.#rounds++;
    for (const { step, reject } of this.#waiters) {
      const rejections = (this.#rejections.get(step) ?? 0) + 1;
      this.#rejections.set(step, rejections);
      if (rejections <= maxRejectionsOfStep && this.#rounds <= maxRounds) reject(error);
      else {
        const text =
          "A discarded run keeps calling steps, so it was suspended. Rethrow errors whose name is 'AbortError'.";
        this.#served.host.log('warn', 'run does not unwind', { text, method: this.#served.method, step });
      }
    }
    this.#waiters.clear();
  }
}
