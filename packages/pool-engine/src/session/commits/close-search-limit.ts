import type { Host, Timer } from '../../port/host.ts';

/** Limits how long a closing session looks for a server. It outlasts servers that only reject or close the session. */
export class CloseSearchLimit {
  readonly #host: Host;
  readonly #timeoutMs: number;
  readonly #pausedAtMs: () => number;
  readonly #onExpired: () => void;
  #beganAtMs: number | undefined;
  #timer: Timer | undefined;

  /** @param pausedAtMs the last moment of a pause after a loss, which does not count */
  constructor(host: Host, timeoutMs: number, pausedAtMs: () => number, onExpired: () => void) {
    this.#host = host;
    this.#timeoutMs = timeoutMs;
    this.#pausedAtMs = pausedAtMs;
    this.#onExpired = onExpired;
  }

  /** The next search gets its full time. */
  renew(): void {
    this.#beganAtMs = undefined;
  }

  /** @param isSearching whether the session is closing and has no server */
  update(isSearching: boolean): void {
    this.#timer?.cancel();
    if (!isSearching || this.#timeoutMs === Infinity) return;
    const beganAtMs = (this.#beganAtMs ??= this.#host.nowMs());
    const leftMs = Math.max(0, beganAtMs + this.#timeoutMs - this.#host.nowMs());
    this.#timer = this.#host.setTimer(leftMs, () => {
      this.#beganAtMs = Math.max(beganAtMs, this.#pausedAtMs());
      if (this.#beganAtMs > beganAtMs) this.update(true);
      else this.#onExpired();
    });
  }
}
