/** Reservations up to this size may exceed the limit by a quarter, so that large requests cannot lock out ordinary ones. */
const smallBytes = 65_536;
const smallShare = 1.25;
/** No reservation counts for more than this share of the limit, so a request of any size fits into an almost unused budget. */
const largestShare = 0.875;

/** One holder's part of a {@link MemoryBudget}. It starts at 0, and only the budget changes it. */
export interface Reservation {
  sizeBytes: number;
}

/** Heap for the inputs of calls. With a single budget, waiting calls could take the memory that they need to start. */
export interface InputBudgets {
  readonly waiting: MemoryBudget;
  readonly running: MemoryBudget;
}

/** Limits the estimated memory of concurrent requests. */
export class MemoryBudget {
  readonly #limitBytes: number;
  readonly #waiting = new Map<Reservation, { readonly sizeBytes: number; readonly onReserved: () => void }>();
  readonly #expiresAtMs = new Map<Reservation, number>();
  #usedBytes = 0;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  /** Grows a reservation to at least this size. @returns false, and changes nothing, if that does not fit */
  reserve(reservation: Reservation, sizeBytes: number): boolean {
    const moreBytes =
      Math.min(sizeBytes, Math.floor(largestShare * this.#limitBytes)) - reservation.sizeBytes;
    if (moreBytes <= 0) return true;
    const limitBytes = sizeBytes <= smallBytes ? smallShare * this.#limitBytes : this.#limitBytes;
    if (this.#usedBytes + moreBytes > limitBytes) return false;
    this.#usedBytes += moreBytes;
    reservation.sizeBytes += moreBytes;
    return true;
  }

  /** Queues a reservation that did not fit. @param onReserved is called inside another holder's {@link release} */
  wait(reservation: Reservation, sizeBytes: number, onReserved: () => void): void {
    this.#waiting.set(reservation, { sizeBytes, onReserved });
  }

  /** Frees a reservation, or takes it out of the queue. Repeating it has no effect. */
  release(reservation: Reservation): void {
    this.#usedBytes -= reservation.sizeBytes;
    reservation.sizeBytes = 0;
    if (this.#expiresAtMs.size > 0) this.#expiresAtMs.delete(reservation);
    if (this.#waiting.size === 0) return;
    this.#waiting.delete(reservation);
    for (const [next, { sizeBytes, onReserved }] of this.#waiting) {
      if (!this.reserve(next, sizeBytes)) return;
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
}
