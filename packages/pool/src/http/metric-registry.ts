// Writes the text format of Prometheus: https://prometheus.io/docs/instrumenting/exposition_formats/

export type MetricLabels = Readonly<Record<string, string>>;

/** @param suffix of a histogram's name, such as `_bucket` */
export type Sample = readonly [labels: MetricLabels, value: number, suffix?: string];

type MetricType = 'counter' | 'gauge' | 'histogram';

interface Metric {
  readonly name: string;
  readonly head: string;
  readonly read: () => number | readonly Sample[];
}

export const metricsContentType = 'text/plain; version=0.0.4; charset=utf-8';

/**
 * The metrics of one server, registrar or command. It stores no values: each request reads them from their owners, so a series ends when
 * its owner stops returning it.
 */
export class MetricRegistry {
  readonly #prefix: string;
  readonly #labels: () => MetricLabels;
  readonly #metrics: Metric[] = [];

  /** @param labels of all samples */
  constructor(prefix: string, labels: () => MetricLabels = () => ({})) {
    this.#prefix = prefix;
    this.#labels = labels;
  }

  /**
   * @param help one line, without a backslash
   * @param read returns the only value, or at most one sample for each series
   */
  add(type: MetricType, ending: string, help: string, read: Metric['read']): void {
    const name = this.#prefix + ending;
    this.#metrics.push({ name, head: `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`, read });
  }

  /** Each metric's lines HELP and TYPE, and the lines of its samples. */
  *texts(): Generator<readonly [head: string, samples: string]> {
    const shared = this.#labels();
    for (const { name, head, read } of this.#metrics) {
      const found = read();
      const samples: readonly Sample[] = typeof found === 'number' ? [[{}, found]] : found;
      const lines = samples.map(
        ([labels, value, suffix = '']) =>
          `${name}${suffix}${labelsText({ ...labels, ...shared })} ${numberText(value)}\n`,
      );
      yield [head, lines.join('')];
    }
  }

  metrics(): string {
    return metricsText([this]);
  }
}

/** One text for several registries, which may have the same metrics with other labels. */
export function metricsText(registries: readonly MetricRegistry[]): string {
  const texts = new Map<string, string>();
  for (const registry of registries)
    for (const [head, samples] of registry.texts()) texts.set(head, (texts.get(head) ?? head) + samples);
  return [...texts.values()].join('\n');
}

/** Counts values in buckets, for one set of labels of a metric of the type `histogram`. */
export class Histogram {
  /** Each counts the values up to its bound that are above the bound before. */
  readonly #buckets: readonly { readonly bound: number; count: number }[];
  #sum = 0;

  /** @param bounds ascending, without `Infinity` */
  constructor(bounds: readonly number[]) {
    this.#buckets = [...bounds, Infinity].map((bound) => ({ bound, count: 0 }));
  }

  observe(value: number): void {
    const bucket = this.#buckets.find(({ bound }) => value <= bound);
    if (bucket !== undefined) bucket.count++;
    this.#sum += value;
  }

  samples(labels: MetricLabels): Sample[] {
    let total = 0;
    const buckets = this.#buckets.map(({ bound, count }): Sample => {
      total += count;
      return [{ ...labels, le: numberText(bound) }, total, '_bucket'];
    });
    return [...buckets, [labels, this.#sum, '_sum'], [labels, total, '_count']];
  }
}

function numberText(value: number): string {
  return value === Infinity ? '+Inf' : String(value);
}

function labelsText(labels: MetricLabels): string {
  const pairs = Object.entries(labels).map(
    ([name, value]) => `${name}="${value.replaceAll(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`,
  );
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}
