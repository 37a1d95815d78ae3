// Writes the text format of Prometheus: https://prometheus.io/docs/instrumenting/exposition_formats/

type MetricLabels = Readonly<Record<string, string>>;

/** @param suffix of a histogram's name, such as `_bucket` */
export type Sample = readonly [labels: MetricLabels, value: number, suffix?: string];

type MetricType = 'counter' | 'gauge' | 'histogram';

interface Metric {
  readonly name: string;
  readonly head: string;
  readonly read: () => number | readonly Sample[];
}

export const metricsContentType = 'text/plain; version=0.0.4; charset=utf-8';

/** The metrics of one server or registrar. They are read on each request. */
export class MetricRegistry {
  readonly #prefix: string;
  readonly #labels: () => MetricLabels;
  readonly #metrics: Metric[] = [];

  /** @param labels of all samples */
  constructor(prefix: string, labels: () => MetricLabels) {
    this.#prefix = prefix;
    this.#labels = labels;
  }

  /** @param help one line, without a backslash */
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

export function numberText(value: number): string {
  return value === Infinity ? '+Inf' : String(value);
}

function labelsText(labels: MetricLabels): string {
  const pairs = Object.entries(labels).map(
    ([name, value]) => `${name}="${value.replaceAll(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`,
  );
  return `{${pairs.join(',')}}`;
}
