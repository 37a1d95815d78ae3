import { expect, test } from 'vitest';
import { LabelCounter } from '../src/http/label-counter.ts';
import { Histogram, MetricRegistry, metricsText, type Sample } from '../src/http/metric-registry.ts';

function sampleLines(samples: readonly Sample[]): string[] {
  const registry = new MetricRegistry('');
  registry.add('gauge', 'm', 'Help', () => samples);
  return registry.metrics().split('\n').slice(2, -1);
}

test('a metric has its help and type, also without samples', () => {
  const registry = new MetricRegistry('app_');
  registry.add('gauge', 'load', 'The load', () => 0.5);
  registry.add('counter', 'errors_total', 'Errors', () => []);
  expect(registry.metrics()).toBe(
    '# HELP app_load The load\n# TYPE app_load gauge\napp_load 0.5\n\n' +
      '# HELP app_errors_total Errors\n# TYPE app_errors_total counter\n',
  );
});

test('registries with the same metric share its help and type', () => {
  const registries = ['a', 'b'].map((server) => new MetricRegistry('', () => ({ server })));
  for (const registry of registries) registry.add('gauge', 'up', 'Up', () => 1);
  expect(metricsText(registries)).toBe('# HELP up Up\n# TYPE up gauge\nup{server="a"} 1\nup{server="b"} 1\n');
});

test.each([
  ['say "hi"', String.raw`say \"hi\"`],
  [String.raw`C:\new`, String.raw`C:\\new`],
  ['two\nlines', String.raw`two\nlines`],
  ['Köln {a=1}, $&', 'Köln {a=1}, $&'],
])('the label value %j is written as %s', (pool, escaped) => {
  expect(sampleLines([[{ pool }, 1]])).toEqual([`m{pool="${escaped}"} 1`]);
});

test('the buckets of a histogram are cumulative, and include their bounds', () => {
  const histogram = new Histogram([0.5, 2]);
  for (const value of [0, 0.5, 0.75, 3]) histogram.observe(value);
  expect(sampleLines(histogram.samples({ method: 'add' }))).toEqual([
    'm_bucket{method="add",le="0.5"} 2',
    'm_bucket{method="add",le="2"} 3',
    'm_bucket{method="add",le="+Inf"} 4',
    'm_sum{method="add"} 4.25',
    'm_count{method="add"} 4',
  ]);
});

test('a counter has the listed values from the start, and others from their first event', () => {
  const counter = new LabelCounter<number>('code', [200]);
  expect(sampleLines(counter.samples())).toEqual(['m{code="200"} 0']);
  counter.count(503);
  counter.count(503);
  expect(sampleLines(counter.samples({ pool: 'Web' }))).toEqual([
    'm{pool="Web",code="200"} 0',
    'm{pool="Web",code="503"} 2',
  ]);
});
