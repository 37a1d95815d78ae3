import type { Association } from '../port/association.ts';
import type { Host, Timer } from '../port/host.ts';

export interface UnreadLimits {
  /** Unread bytes of all associations together. Above this, the associations with the oldest unread data are aborted. */
  readonly maxUnreadBytes: number;
  /** Time that a peer has to read what it was sent; then its association is aborted. */
  readonly unreadTimeoutMs: number;
}

/** How far the peer of an association has read. */
interface Reader {
  /** The last second in which the peer had caught up: everything that was unread before has been read since. */
  caughtUpAt: number;
  /** Bytes sent after that. */
  sentBytes: number;
}

const checkIntervalMs = 1_000;

/**
 * Limits the unread data of all associations together. Each association has a limit of its own, but strangers may open
 * very many.
 */
export class UnreadBudget {
  readonly #host: Host;
  readonly #limits: UnreadLimits;
  readonly #readers = new Map<Association, Reader>();
  /** Upper bound of the unread bytes: the last count plus everything sent since. */
  #maxPossibleBytes = 0;
  /** Counts timer ticks instead of reading the clock: while this process was suspended, its peers had no chance to read. */
  #seconds = 0;
  #timer: Timer | undefined;

  constructor(host: Host, limits: UnreadLimits) {
    this.#host = host;
    this.#limits = limits;
  }

  /**
   * A message was sent.
   * @param sizeBytes how much the association's `unreadBytes` has grown
   */
  sent(association: Association, sizeBytes: number): void {
    const reader = this.#readers.get(association);
    if (reader === undefined) this.#readers.set(association, { caughtUpAt: this.#seconds, sentBytes: 0 });
    else reader.sentBytes += sizeBytes;
    this.#maxPossibleBytes += sizeBytes;
    if (this.#maxPossibleBytes > this.#limits.maxUnreadBytes) this.#check();
    this.#timer ??= this.#host.setTimer(checkIntervalMs, () => this.#checkAgain());
  }

  /** The association is down. */
  ended(association: Association): void {
    this.#readers.delete(association);
    if (this.#readers.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #checkAgain(): void {
    this.#timer = undefined;
    this.#seconds += 1;
    this.#check();
    if (this.#readers.size > 0)
      this.#timer ??= this.#host.setTimer(checkIntervalMs, () => this.#checkAgain());
  }

  #check(): void {
    const waiting: { association: Association; unreadBytes: number; behindMs: number }[] = [];
    this.#maxPossibleBytes = 0;
    for (const [association, reader] of this.#readers) {
      const { unreadBytes } = association;
      if (unreadBytes <= reader.sentBytes) {
        reader.caughtUpAt = this.#seconds;
        reader.sentBytes = 0;
      }
      this.#maxPossibleBytes += unreadBytes;
      if (unreadBytes === 0) this.#readers.delete(association);
      else
        waiting.push({
          association,
          unreadBytes,
          behindMs: (this.#seconds - reader.caughtUpAt) * checkIntervalMs,
        });
    }
    const { maxUnreadBytes, unreadTimeoutMs } = this.#limits;
    // Goes well below the limit, so that the next check is not due at once.
    const enoughBytes = this.#maxPossibleBytes > maxUnreadBytes ? 0.75 * maxUnreadBytes : maxUnreadBytes;
    // A peer that reads may have much unread data for a moment; a peer that does not read has it for long.
    waiting.sort(
      (one, other) => other.unreadBytes * (1 + other.behindMs) - one.unreadBytes * (1 + one.behindMs),
    );
    for (const { association, unreadBytes, behindMs } of waiting) {
      if (this.#maxPossibleBytes <= enoughBytes && behindMs < unreadTimeoutMs) continue;
      this.#maxPossibleBytes -= unreadBytes;
      this.#readers.delete(association);
      this.#host.log('warn', 'association aborted: its peer does not read', {
        text: `the peer has left ${unreadBytes} bytes unread; check whether it is frozen or overloaded`,
        peer: association.remote,
        unreadBytes,
        behindMs,
      });
      association.abort();
    }
  }
}
