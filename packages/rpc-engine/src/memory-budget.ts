import type { Host } from '@rserpool/pool-engine';

/** Reservations up to this size always get a share of the limit, so that large requests cannot lock out ordinary ones. */
const maxSmallBytes = 65_536;
const smallShare = 0.25;
/** No reservation counts for more than this share of the limit, so a request of any size fits into an almost unused budget. */
const largestShare = 0.875;
const warningIntervalMs = 10_000;
const largeRequestsText =
  'large requests are being rejected. Raise --max-old-space-size, add servers, or send smaller inputs';

/** One holder's part of a {@link MemoryBudget}. It starts at 0, and only the budget changes it. */
export interface Reservation {
  sizeBytes: number;
}

/** Heap for the inputs of calls. With a single budget, waiting calls could take the memory that they need to start. */
export interface InputBudgets {
  readonly waiting: MemoryBudget;
  readonly running: MemoryBudget;
}

/**
 * Limits the estimated memory of concurrent requests.
 *
 * Estimates assume the worst case, and are several times too high for ordinary data. So the limit applies only once the measured heap
 * is filling up too. The measurement alone would not do: it includes garbage, and misses memory that a holder allocates later.
 */
export class MemoryBudget {
  /** Whether the measured heap has plenty of room for this many more bytes. */
  readonly hasSpareHeap: (moreBytes: number) => boolean;
  readonly limitBytes: number;
  readonly #waiting = new Map<Reservation, { readonly sizeBytes: number; readonly onReserved: () => void }>();
  readonly #expiresAtMs = new Map<Reservation, number>();
  #usedBytes = 0;
  /** The part of `#usedBytes` that small reservations hold. */
  #smallBytes = 0;
  #warnedAtMs = -Infinity;

  constructor(limitBytes: number, hasSpareHeap: (moreBytes: number) => boolean = () => false) {
    this.limitBytes = limitBytes;
    this.hasSpareHeap = hasSpareHeap;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /**
   * Grows a reservation to at least this size, for memory that its holder allocates at once.
   * @returns false, and changes nothing, if neither the limit nor the heap has room
   */
  reserve(reservation: Reservation, sizeBytes: number): boolean {
    if (this.reserveAhead(reservation, sizeBytes)) return true;
    if (!this.hasSpareHeap(sizeBytes)) return false;
    this.resize(reservation, this.#countedBytes(sizeBytes));
    return true;
  }

  /** Like {@link reserve}, for memory that is allocated later. The heap does not show it yet, so only the limit decides. */
  reserveAhead(reservation: Reservation, sizeBytes: number): boolean {
    const countedBytes = this.#countedBytes(sizeBytes);
    const moreBytes = countedBytes - reservation.sizeBytes;
    if (moreBytes <= 0) return true;
    const fitsAsSmall =
      sizeBytes <= maxSmallBytes && this.#smallBytes + moreBytes <= smallShare * this.limitBytes;
    if (!fitsAsSmall && this.#usedBytes + moreBytes > this.limitBytes) return false;
    this.resize(reservation, countedBytes);
    return true;
  }

  /** Queues a reservation that did not fit. @param onReserved is called inside another holder's {@link release} */
  wait(reservation: Reservation, sizeBytes: number, onReserved: () => void): void {
    this.#waiting.set(reservation, { sizeBytes, onReserved });
  }

  /** Frees a reservation, or takes it out of the queue. Repeating it has no effect. */
  release(reservation: Reservation): void {
    if (reservation.sizeBytes > 0) this.resize(reservation, 0);
    if (this.#expiresAtMs.size > 0) this.#expiresAtMs.delete(reservation);
    if (this.#waiting.size === 0) return;
    this.#waiting.delete(reservation);
    for (const [next, { sizeBytes, onReserved }] of this.#waiting) {
      if (!this.reserveAhead(next, sizeBytes)) return;
      this.#waiting.delete(next);
      onReserved();
    }
  }

  /** For a holder that may never release its reservation. A timer would keep the process alive, so {@link releaseExpired} does it. */
  expireAt(reservation: Reservation, atMs: number): void {
    this.#expiresAtMs.set(reservation, atMs);
  }

  releaseExpired(nowMs: number): void {
    for (const [reservation, atMs] of this.#expiresAtMs) if (atMs <= nowMs) this.release(reservation);
  }

  /** Tells the operator that a request was rejected for lack of memory. Repetitions within ten seconds are dropped. */
  logRejection(host: Host, text = largeRequestsText): void {
    const nowMs = host.nowMs();
    if (nowMs - this.#warnedAtMs < warningIntervalMs) return;
    this.#warnedAtMs = nowMs;
    host.log('warn', 'memory budget full', {
      text,
      limitBytes: Math.round(this.limitBytes),
    });
  }

  #countedBytes(sizeBytes: number): number {
    return Math.min(sizeBytes, Math.floor(largestShare * this.limitBytes));
  }

  protected resize(reservation: Reservation, sizeBytes: number): void {
    if (reservation.sizeBytes <= maxSmallBytes) this.#smallBytes -= reservation.sizeBytes;
    if (sizeBytes <= maxSmallBytes) this.#smallBytes += sizeBytes;
    this.#usedBytes += sizeBytes - reservation.sizeBytes;
    reservation.sizeBytes = sizeBytes;
  }
}
