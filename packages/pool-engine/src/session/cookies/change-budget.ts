/** Changes that are sent before the whole state is sent again, as multiples of its size: a large field may have changed only once. */
const mostChanges = 4;
/** A smaller state travels whole, since the seal of a change is about as large. */
const smallBytes = 256;

/** Decides whether a state travels whole, or as what has changed since it last did (state splitting). */
export class ChangeBudget {
  /** Of the last whole state, and of the changes since then. */
  #wholeBytes = 0;
  #changesBytes = 0;

  /** Whether it can pay to work out a change. */
  get isOpen(): boolean {
    return this.#wholeBytes >= smallBytes;
  }

  sentWhole(sizeBytes: number): void {
    this.#wholeBytes = sizeBytes;
    this.#changesBytes = 0;
  }

  /** @returns false if the whole state should be sent instead */
  spend(changeBytes: number): boolean {
    this.#changesBytes += changeBytes;
    return changeBytes <= this.#wholeBytes / 2 && this.#changesBytes <= mostChanges * this.#wholeBytes;
  }
}
