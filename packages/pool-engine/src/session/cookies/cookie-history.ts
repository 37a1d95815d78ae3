import type { CookieOrder } from './cookie-seal.ts';

/**
 * Sessions whose latest cookie an element remembers. It forgets the one it has not heard from for longest, whose user could then present
 * an older cookie.
 */
const defaultMaxSessions = 65_536;

/**
 * Remembers the latest cookie that each session has echoed to this element. RFC 5352 section 3.8 requires users to
 * store the last cookie. A user that echoes an older one goes back in time, for example to spend the same money twice.
 * Only echoed cookies count, because an issued cookie may not have arrived. All served sessions of an element share one
 * history. Beyond `maxSessions` it forgets the session that it has not heard of for the longest time.
 */
export class CookieHistory {
  readonly #latest = new Map<bigint, number>();
  readonly #maxSessions: number;

  /** @param maxSessions default 65,536, which takes about 5 MiB */
  constructor(maxSessions = defaultMaxSessions) {
    this.#maxSessions = maxSessions;
  }

  /**
   * Records an echoed cookie.
   * @returns false if the session has already echoed a later one
   */
  accept(order: CookieOrder): boolean {
    const latest = this.#latest.get(order.sessionId) ?? 0;
    if (order.sequence < latest) return false;
    this.#latest.delete(order.sessionId); // moves the session to the end of the map
    this.#latest.set(order.sessionId, order.sequence);
    if (this.#latest.size > this.#maxSessions) this.#forgetOldest();
    return true;
  }

  #forgetOldest(): void {
    for (const sessionId of this.#latest.keys()) {
      this.#latest.delete(sessionId);
      return;
    }
  }
}
