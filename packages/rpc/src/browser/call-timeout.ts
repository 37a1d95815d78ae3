import { startTimer } from './timers.ts';
import type { Timer } from './timers.ts';

/** A wait that has its own time limit. */
type Hold = 'step' | 'pause';

/** The timeout of one call. An explicit timeout is a fixed deadline, so only `cancel` affects it. */
export class CallTimeout {
  /** The application has passed `timeoutMs` to this call. */
  readonly isExplicit: boolean;
  readonly #onExpiry: () => void;
  readonly #holds = new Set<Hold>();
  #limitMs: number;
  #deadlineMs = Infinity;
  #timer: Timer | undefined;

  /** @param limitMs JavaScript programs also pass the string of an environment variable */
  constructor(limitMs: number | string, isExplicit: boolean, onExpiry: () => void) {
    this.isExplicit = isExplicit;
    this.#limitMs = Number(limitMs);
    this.#onExpiry = onExpiry;
    this.#restart();
  }

  get leftMs(): number {
    return this.#deadlineMs - performance.now();
  }

  /** Starts a default timeout again, because the call has made progress. */
  renew(): void {
    if (!this.isExplicit) this.#restart();
  }

  /** Suspends a default timeout. It starts again when all holds are released. */
  hold(hold: Hold): void {
    this.#holds.add(hold);
    this.renew();
  }

  release(hold: Hold): void {
    if (this.#holds.delete(hold)) this.renew();
  }

  /** Streams have no default timeout. */
  cancelDefault(): void {
    if (!this.isExplicit) this.cancel();
  }

  cancel(): void {
    this.#limitMs = Infinity;
    this.#restart();
  }

  #restart(): void {
    clearTimeout(this.#timer);
    this.#deadlineMs = this.#holds.size > 0 ? Infinity : performance.now() + this.#limitMs;
    if (this.#deadlineMs < Infinity) this.#timer = startTimer(this.#onExpiry, this.#limitMs);
  }
}
