import type { Host } from '../port/host.ts';

const windowMs = 60_000;

/** Keeps a condition that lasts, and is met again at each retry, from filling the log: each key passes once a minute. */
export class LogLimit {
  readonly #host: Host;
  readonly #maxKeys: number;
  readonly #logged = new Set<string>();
  #windowEndMs = -Infinity;

  /** @param maxKeys how many different keys pass in a minute */
  constructor(host: Host, maxKeys: number) {
    this.#host = host;
    this.#maxKeys = maxKeys;
  }

  admits(key: string): boolean {
    const nowMs = this.#host.nowMs();
    if (nowMs >= this.#windowEndMs) {
      this.#windowEndMs = nowMs + windowMs;
      this.#logged.clear();
    }
    if (this.#logged.has(key) || this.#logged.size >= this.#maxKeys) return false;
    this.#logged.add(key);
    return true;
  }
}
