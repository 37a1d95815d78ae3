/** What a session wants of an element. */
export interface Claim {
  /** Claims of the same run count together. */
  run: string;
  readonly slots: number;
}

/**
 * Shares the slots of an element between runs. Free slots go to the run that has the fewest. Among equals they go to the one that has used
 * them least, so that a run with short jobs also gets its half of a single slot.
 */
export class FairSlots {
  readonly total: number;
  readonly #holding = new Set<Claim>();
  /** Oldest first, each with whom to tell. */
  readonly #waiting = new Map<Claim, () => void>();
  readonly #usedMs = new Map<string, number>();

  constructor(total: number) {
    this.total = total;
  }

  get taken(): number {
    return this.#heldBy(undefined);
  }

  holds(claim: Claim): boolean {
    return this.#holding.has(claim);
  }

  /** Takes slots if they are free, and nobody waits for them. */
  take(claim: Claim): boolean {
    if (this.#waiting.size > 0 || this.taken + claim.slots > this.total) return false;
    this.#holding.add(claim);
    return true;
  }

  /** @param onGranted may be called at once */
  wait(claim: Claim, onGranted: () => void): void {
    // What the others used while they were alone is not held against them.
    if (!this.#has(claim.run)) this.#usedMs.clear();
    this.#waiting.set(claim, onGranted);
    this.#grant();
  }

  /** A job has ended. @returns false if it is the turn of another run, which then has the slots */
  renew(claim: Claim, usedMs: number): boolean {
    this.#usedMs.set(claim.run, (this.#usedMs.get(claim.run) ?? 0) + usedMs * claim.slots);
    this.#holding.delete(claim);
    const [next] = this.#inTurn();
    const keeps = next === undefined || this.#compare(claim, next) <= 0;
    if (keeps) this.#holding.add(claim);
    else this.#grant();
    return keeps;
  }

  /** Gives slots back, or stops waiting. */
  release(claim: Claim): void {
    this.#holding.delete(claim);
    this.#waiting.delete(claim);
    if (!this.#has(claim.run)) this.#usedMs.delete(claim.run);
    this.#grant();
  }

  /** Small claims do not pass a large one whose turn it is, or that would never get its slots together. */
  #grant(): void {
    for (;;) {
      const [next] = this.#inTurn();
      if (next === undefined || this.taken + next.slots > this.total) return;
      const onGranted = this.#waiting.get(next);
      this.#waiting.delete(next);
      this.#holding.add(next);
      onGranted?.();
    }
  }

  #inTurn(): readonly Claim[] {
    return [...this.#waiting.keys()].sort((a, b) => this.#compare(a, b));
  }

  #compare(a: Claim, b: Claim): number {
    const held = this.#heldBy(a.run) - this.#heldBy(b.run);
    const usedMs = (this.#usedMs.get(a.run) ?? 0) - (this.#usedMs.get(b.run) ?? 0);
    // Claims of different sizes take turns by time, or most slots would stand empty for the larger one.
    return a.slots === b.slots ? held || usedMs : usedMs || held;
  }

  /** @param run undefined for all */
  #heldBy(run: string | undefined): number {
    let slots = 0;
    for (const claim of this.#holding) if (run === undefined || claim.run === run) slots += claim.slots;
    return slots;
  }

  #has(run: string): boolean {
    return [...this.#holding, ...this.#waiting.keys()].some((claim) => claim.run === run);
  }
}
