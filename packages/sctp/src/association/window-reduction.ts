import type { CongestionWindow } from './congestion-window.ts';

/**
 * A reduction of the congestion window, and the chunks that caused it. If all of them turn out to have arrived, they were only late or out of
 * order, and the reduction is undone (RFC 3708, RFC 4015).
 */
export class WindowReduction {
  readonly undo: () => void;
  /** By TSN, the number of transmissions that still count as lost. */
  readonly #missing = new Map<number, number>();

  /** @param congestion before it is reduced */
  constructor(congestion: CongestionWindow) {
    this.undo = congestion.checkpoint();
  }

  lost(tsn: number): void {
    this.#missing.set(tsn, (this.#missing.get(tsn) ?? 0) + 1);
  }

  /** The peer has reported the chunk as a duplicate, or acknowledged it before it was sent again. @returns whether the reduction was undone */
  arrived(tsn: number): boolean {
    const count = this.#missing.get(tsn);
    if (count === undefined) return false;
    if (count > 1) this.#missing.set(tsn, count - 1);
    else this.#missing.delete(tsn);
    if (this.#missing.size > 0) return false;
    this.undo();
    return true;
  }
}
