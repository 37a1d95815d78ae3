import { meanResult } from './simulated-cluster.ts';
import type { ClusterOptions } from './simulated-cluster.ts';

const variants: readonly (readonly [name: string, options: Partial<ClusterOptions>])[] = [
  ['`sa2c` alone', {}],
  ['variance, α = 0.95', { sa2c: { alpha: 0.95 } }],
  ['variance, α = 0.9', { sa2c: { alpha: 0.9 } }],
  ['variance, α = 0.8', { sa2c: { alpha: 0.8 } }],
  ['no variance, `--thresholds 84,99.9,99.9`', { thresholds: { first: 0.84, second: 0.999, third: 0.999 } }],
  ['dropped packets', { sa2c: { dropsPackets: true } }],
  ['adaptive interval', { sa2c: { minIntervalMs: 100 } }],
  [
    'adaptive interval, with a load report for each decision',
    { sa2c: { minIntervalMs: 100 }, reportMs: 'each-decision' },
  ],
];

const percent = (share: number): string => `${(100 * share).toFixed(0)} %`;

/** The table of SA2C's variants in docs/tools/sara.md: the name, good calls and interrupted calls of each, at three times the capacity. */
export function variantRows(runs: number): readonly (readonly [string, string, string])[] {
  return variants.map(([name, options]) => {
    const { good, interrupted } = meanResult({ ...options, admission: 'sa2c', offered: 3 }, runs);
    return [name, percent(good), percent(interrupted)];
  });
}
