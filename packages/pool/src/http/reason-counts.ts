import type { Sample } from './metric-registry.ts';

/** A counter with the label `reason`. All begin at 0: of a counter that appears with its first event, Prometheus does not see that event. */
export class ReasonCounts<Reason extends string> {
  readonly #counts: Map<Reason, number>;

  constructor(reasons: readonly Reason[]) {
    this.#counts = new Map(reasons.map((reason) => [reason, 0]));
  }

  readonly count = (reason: Reason): void => {
    this.#counts.set(reason, (this.#counts.get(reason) ?? 0) + 1);
  };

  readonly samples = (): Sample[] => [...this.#counts].map(([reason, count]) => [{ reason }, count]);
}
