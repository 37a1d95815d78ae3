/** A first-come, first-served queue whose queries cannot be cancelled. So the end of each is known when it arrives. */
export class QueryQueue {
  readonly #freeAtMs: number[];

  constructor(connections: number) {
    this.#freeAtMs = Array.from({ length: connections }, () => 0);
  }

  /** @returns when the query ends */
  add(nowMs: number, workMs: number): number {
    const freeAtMs = Math.min(...this.#freeAtMs);
    const endMs = Math.max(nowMs, freeAtMs) + workMs;
    this.#freeAtMs[this.#freeAtMs.indexOf(freeAtMs)] = endMs;
    return endMs;
  }
}
