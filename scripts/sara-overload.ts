import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { drawSvg } from '@rserpool/simulator';
import { variantRows } from '../packages/sara/test/sa2c-variants.ts';
import { callsPerServer, meanResult } from '../packages/sara/test/simulated-cluster.ts';
import type { ClusterOptions } from '../packages/sara/test/simulated-cluster.ts';
import { readOptions } from './command-line.ts';

const image = 'docs/images/sara-overload.svg';
const help = `Draws ${image}: what SARA's admission control and selection do to calls, in a simulated cluster.
It also prints the figures, and those of SA2C's variants in docs/tools/sara.md.

  npm run sara-overload -- --runs 10
`;
const runs = Number(readOptions(help, { runs: { type: 'string', default: '10' } }).runs);

const offers = [0.5, 0.75, 1, 1.25, 1.5, 2, 2.5, 3];
const limit = Math.round(1.1 * callsPerServer);
const admissions: readonly (readonly [name: string, colour: string, options: Partial<ClusterOptions>])[] = [
  ['load: learned', '#0a7d3c', { admission: 'load' }],
  [`calls: ${limit} for each server`, '#f2a65a', { admission: 'calls', callsPerServer: limit }],
  ['sa2c-forecast', '#17becf', { admission: 'sa2c-forecast' }],
  ['sa2c', '#1f5fbf', { admission: 'sa2c' }],
  ['sa2c-as-printed', '#8e44ad', { admission: 'sa2c-as-printed' }],
  ['calls: no limit', '#b3261e', { admission: 'calls' }],
];
const selections = ['least-used-degradation', 'round-robin', 'shell', 'least-used'] as const;

const lines = admissions.flatMap(([admission, , options]) => {
  const results = offers.map((offered) => ({ offered, ...meanResult({ ...options, offered }, runs) }));
  console.log(
    admission.padEnd(32),
    results
      .map(({ good, interrupted }) => `${good.toFixed(2)} (${(100 * interrupted).toFixed(0)} %)`)
      .join('  '),
  );
  return results.map((result) => ({ admission, ...result }));
});
const bars = selections.flatMap((selection) =>
  [1, 5].map((seconds) => {
    const { interrupted } = meanResult(
      { admission: 'calls', selection, offered: 0.9, reportMs: 1_000 * seconds },
      runs,
    );
    console.log(selection.padEnd(32), `${(100 * interrupted).toFixed(0)} %, load told every ${seconds} s`);
    return { selection, interrupted, report: `every ${seconds} s` };
  }),
);

for (const [admission, , options] of admissions) {
  const { good, interrupted } = meanResult({ ...options, offered: 3, isUnequal: true }, runs);
  console.log(
    admission.padEnd(32),
    `${good.toFixed(2)} (${(100 * interrupted).toFixed(0)} %) of 3, unequal calls`,
  );
}

for (const [variant, good, interrupted] of variantRows(runs))
  console.log(variant.replaceAll('`', '').padEnd(56), `${good} good, ${interrupted} interrupted`);

const svg = await drawSvg({
  background: 'white',
  config: { aria: false, font: 'sans-serif', legend: { labelLimit: 300, titleLimit: 300, padding: 6 } },
  hconcat: [
    {
      title: { text: 'Calls that end without a bad second', anchor: 'start' },
      width: 400,
      height: 300,
      data: { values: lines },
      mark: { type: 'line', strokeWidth: 2.5, point: true },
      encoding: {
        x: {
          field: 'offered',
          type: 'quantitative',
          title: 'new calls / capacity',
          scale: { domain: [0.5, 3] },
          axis: { values: [0.5, 1, 1.5, 2, 2.5, 3] },
        },
        y: {
          field: 'good',
          type: 'quantitative',
          title: 'good calls / capacity',
          scale: { domain: [0, 1] },
        },
        color: {
          field: 'admission',
          type: 'nominal',
          title: '--admission',
          scale: { domain: admissions.map(([name]) => name), range: admissions.map(([, colour]) => colour) },
          legend: { orient: 'bottom-left' },
        },
      },
    },
    {
      title: { text: 'Calls interrupted at 0.9 of the capacity, without a limit', anchor: 'start' },
      width: 260,
      height: 300,
      data: { values: bars },
      mark: 'bar',
      encoding: {
        y: { field: 'selection', type: 'nominal', title: null, sort: null, scale: { paddingInner: 0.4 } },
        yOffset: { field: 'report' },
        x: { field: 'interrupted', type: 'quantitative', title: null, axis: { format: '%' } },
        color: {
          field: 'report',
          type: 'nominal',
          title: 'servers tell their load',
          scale: { range: ['#14213d', '#a8d5e2'] },
          legend: { orient: 'bottom' },
        },
      },
    },
  ],
  resolve: { scale: { color: 'independent' } },
});
writeFileSync(fileURLToPath(new URL(`../${image}`, import.meta.url)), svg);
