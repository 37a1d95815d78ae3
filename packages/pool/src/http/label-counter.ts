import type { MetricLabels, Sample } from './metric-registry.ts';

/** Counts events by the value of one label. */
export class LabelCounter<Value extends string | number> {
  readonly #label: string;
  readonly #counts: Map<Value, number>;

  /** @param startAtZero values whose series exist before their first event. Prometheus does not see the first event of any other value. */
  constructor(label: string, startAtZero: readonly Value[] = []) {
    this.#label = label;
    this.#counts = new Map(startAtZero.map((value) => [value, 0]));
  }

  readonly count = (value: Value): void => {
    this.add(value, 1);
  };

  add(value: Value, count: number): void {
    this.#counts.set(value, (this.#counts.get(value) ?? 0) + count);
  }

  /** @param labels further labels of each sample */
  readonly samples = (labels: MetricLabels = {}): Sample[] =>
    [...this.#counts].map(([value, count]) => [{ ...labels, [this.#label]: String(value) }, count]);
}
