import { BusyMap } from '../structures/busy-map.ts';

/** A wait that has lasted this many timeouts probably hangs, and no longer counts. */
const overdueTimeouts = 3;
/** A wait has ended in order if it was nearly as old as the oldest one, or much older than the average: a straggler changes only the first. */
const inOrderAge = { ofOldest: 0.75, ofMean: 1.4 };
/** What a wait out of order costs the lead of those in order, the lead that is evidence of a queue, and what is kept of it without a delay. */
const lead = { penalty: 3, evidence: 8, withoutDelay: 1 };

interface OpenWait {
  readonly startedAtMs: number;
  readonly timeoutMs: number;
}

/** The waits of an operation that have not ended, and whether they end in the order of their starts. */
export class OpenWaits {
  /** Oldest first. */
  readonly #waits = new BusyMap<OpenWait, OpenWait>();
  #startsSumMs = 0;
  #nextSweepAtMs = 0;
  #lead = 0;
  /** When the wait started that has ended last. */
  #lastEndedStartMs = -Infinity;

  get size(): number {
    return this.#waits.size;
  }

  get order(): 'out-of-order' | 'probably-in-order' | 'in-order' {
    if (this.#lead < 0) return 'out-of-order';
    return this.#lead < lead.evidence ? 'probably-in-order' : 'in-order';
  }

  /** @returns 0 if a later wait has overtaken the oldest one, which is then in no queue */
  queuedForMs(nowMs: number): number {
    const ageMs = this.#oldestAgeMs(nowMs);
    return nowMs - ageMs < this.#lastEndedStartMs ? 0 : ageMs;
  }

  #oldestAgeMs(nowMs: number): number {
    this.dropOverdue(nowMs);
    return nowMs - (this.#waits.values().next().value?.startedAtMs ?? nowMs);
  }

  add(wait: OpenWait): void {
    this.#waits.set(wait, wait);
    this.#startsSumMs += wait.startedAtMs;
    if (wait.startedAtMs < this.#nextSweepAtMs) return;
    this.#nextSweepAtMs = wait.startedAtMs + wait.timeoutMs;
    this.dropOverdue(wait.startedAtMs);
  }

  /**
   * @param isQuick it has ended so soon that its order says nothing
   * @returns whether it was about the oldest
   */
  end(wait: OpenWait, isQuick: boolean, nowMs: number): boolean {
    const wasOldest = isQuick || this.#noteOrder(wait, nowMs);
    this.#lastEndedStartMs = wait.startedAtMs;
    this.drop(wait);
    return wasOldest;
  }

  /** The order of waits that took their usual time is no evidence for a delay that begins later. */
  onNoDelay(): void {
    this.#lead = Math.min(this.#lead, lead.withoutDelay);
  }

  #noteOrder(wait: OpenWait, nowMs: number): boolean {
    const ageMs = nowMs - wait.startedAtMs;
    const wasOldest = ageMs >= inOrderAge.ofOldest * this.#oldestAgeMs(nowMs);
    if (!this.#waits.has(wait)) return wasOldest;
    const meanMs = nowMs - this.#startsSumMs / this.#waits.size;
    const next = this.#lead + (wasOldest || ageMs >= inOrderAge.ofMean * meanMs ? 1 : -lead.penalty);
    this.#lead = Math.max(-lead.evidence, Math.min(2 * lead.evidence, next));
    return wasOldest;
  }

  drop(wait: OpenWait): void {
    const { size } = this.#waits;
    this.#waits.delete(wait);
    if (this.#waits.size < size) this.#startsSumMs = size === 1 ? 0 : this.#startsSumMs - wait.startedAtMs;
  }

  dropOverdue(nowMs: number): void {
    for (const wait of this.#waits.values()) {
      if (nowMs - wait.startedAtMs < overdueTimeouts * wait.timeoutMs) return;
      this.drop(wait);
    }
  }
}
