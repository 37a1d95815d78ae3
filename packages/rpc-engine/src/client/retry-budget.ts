/** Retries that a search earns when it begins, and at its first refusal. So a call is sent at most 2.75 times on average. */
const earnings = { search: 0.25, refusal: 1.5 };
const maxRetries = 20;

/** Limits how often a client sends calls on that a full server has refused. */
export class RetryBudget {
  #retries = maxRetries;

  get isLow(): boolean {
    return this.#retries < maxRetries / 2;
  }

  earn(by: keyof typeof earnings): void {
    this.#retries = Math.min(maxRetries, this.#retries + earnings[by]);
  }

  /** @returns false if no retry is left */
  spend(): boolean {
    if (this.#retries < 1) return false;
    this.#retries--;
    return true;
  }
}
