import type { Host, Timer } from '../../port/host.ts';
import { RateLimit } from '../../structures/rate-limit.ts';

/** A session in steady use pays for one notice in this time, and not for one with each commit. */
const intervalMs = 1_000;
/** Covers a session's start and its first requests without a delay. */
const burst = 4;

interface Owner {
  isIdle(): boolean;
  send(): void;
}

/** Tells a client when its session has no work at this server, once at the start and once after each commit. */
export class IdleNotices {
  readonly #host: Host;
  readonly #owner: Owner;
  readonly #limit: RateLimit;
  #isDue = true;
  /** Runs while the rate limit delays a notice. */
  #timer: Timer | undefined;

  constructor(host: Host, owner: Owner) {
    this.#host = host;
    this.#owner = owner;
    this.#limit = new RateLimit(host, 1_000 / intervalMs, burst);
  }

  /** After a commit, the client assumes that `serve` is busy. */
  onCommit(): void {
    this.#isDue = true;
  }

  check(): void {
    if (!this.#isDue || this.#timer !== undefined || !this.#owner.isIdle()) return;
    if (this.#limit.take()) {
      this.#isDue = false;
      this.#owner.send();
      return;
    }
    this.#timer = this.#host.setTimer(intervalMs, () => {
      this.#timer = undefined;
      this.check();
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
