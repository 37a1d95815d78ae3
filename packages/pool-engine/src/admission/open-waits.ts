/** A wait that has lasted this many timeouts probably hangs, and no longer counts. */
const overdueTimeouts = 3;
/** A wait has ended in order if it was nearly as old as the oldest one, or much older than the average: a straggler changes only the first. */
const inOrderAge = { ofOldest: 0.75, ofMean: 1.4 };
/** What a wait out of order costs the lead of those in order, the lead that is evidence of a queue, and what is kept of it without a delay. */
const lead = { penalty: 3, evidence: 8, withoutDelay: 1 };

/** The waits form a linked list, since every call passes through it, and a Map would cost several times as much. */
export interface OpenWait {
  readonly startedAtMs: number;
  readonly timeoutMs: number;
  older: OpenWait | undefined;
  younger: OpenWait | undefined;
}

/** The waits of an operation that have not ended, and whether they end in the order of their starts. */
export class OpenWaits {
  size = 0;
  #oldest: OpenWait | undefined;
  #youngest: OpenWait | undefined;
  #startsSumMs = 0;
  #lead = 0;
  /** When the wait started that has ended last. */
  #lastEndedStartMs = -Infinity;

  get order(): 'out-of-order' | 'probably-in-order' | 'in-order' {
    if (this.#lead < 0) return 'out-of-order';
    return this.#lead < lead.evidence ? 'probably-in-order' : 'in-order';
  }

  /** @returns 0 if a later wait has overtaken the oldest one, which is then in no queue */
  queuedForMs(nowMs: number): number {
    const ageMs = this.#oldestAgeMs(nowMs);
    return nowMs - ageMs < this.#lastEndedStartMs ? 0 : ageMs;
  }

  add(wait: OpenWait): void {
    this.dropOverdue(wait.startedAtMs);
    wait.older = this.#youngest;
    if (this.#youngest === undefined) this.#oldest = wait;
    else this.#youngest.younger = wait;
    this.#youngest = wait;
    this.size++;
    this.#startsSumMs += wait.startedAtMs;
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

  drop(wait: OpenWait): void {
    if (!this.#has(wait)) return;
    const { older, younger } = wait;
    if (older === undefined) this.#oldest = younger;
    else older.younger = younger;
    if (younger === undefined) this.#youngest = older;
    else younger.older = older;
    wait.older = wait.younger = undefined;
    this.#startsSumMs = --this.size === 0 ? 0 : this.#startsSumMs - wait.startedAtMs;
  }

  dropOverdue(nowMs: number): void {
    for (let wait = this.#oldest; wait !== undefined; wait = this.#oldest) {
      if (nowMs - wait.startedAtMs < overdueTimeouts * wait.timeoutMs) return;
      this.drop(wait);
    }
  }

  #has(wait: OpenWait): boolean {
    return wait.older !== undefined || wait === this.#oldest;
  }

  #oldestAgeMs(nowMs: number): number {
    this.dropOverdue(nowMs);
    return nowMs - (this.#oldest?.startedAtMs ?? nowMs);
  }

  #noteOrder(wait: OpenWait, nowMs: number): boolean {
    const ageMs = nowMs - wait.startedAtMs;
    const wasOldest = ageMs >= inOrderAge.ofOldest * this.#oldestAgeMs(nowMs);
    if (!this.#has(wait)) return wasOldest;
    const meanMs = nowMs - this.#startsSumMs / this.size;
    const next = this.#lead + (wasOldest || ageMs >= inOrderAge.ofMean * meanMs ? 1 : -lead.penalty);
    this.#lead = Math.max(-lead.evidence, Math.min(2 * lead.evidence, next));
    return wasOldest;
  }
}
