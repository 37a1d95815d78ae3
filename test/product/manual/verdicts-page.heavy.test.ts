// The table of verdicts: what its generator writes, and whether the committed page is complete.
import { readFileSync } from 'node:fs';
import { experiments, pointsOf, type Results } from '@rserpool/simulator';
import { expect, test } from 'vitest';
import { resultOf } from '../../../packages/simulator/src/experiment-result.ts';
import { verdictsPage } from '../../../scripts/figures/verdicts-page.ts';

const page = readFileSync(new URL('../../../docs/reference/verdicts.md', import.meta.url), 'utf8');

const run: Results = {
  utilization: 0.6,
  handlingSpeed: 0.5,
  offeredLoad: 0.6,
  workOverhead: 1,
  handlingTimeMs: 2_000,
  startupDelayMs: 40,
  failoversPerRequest: 0,
  requests: 2_000,
};

function rowOf(text: string, statement: string): string[] {
  const row = text.split('\n').find((line) => line.startsWith(`| ${statement}`)) ?? '';
  return row
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim().replaceAll('\u00A0', ' '));
}

/** The row for "abort and restart reaches 95 % of the speed", if ten cookies reach a speed of 80 % in each run. */
function restartRow(restartSpeeds: number[]): string[] {
  const experiment = experiments.find(({ name }) => name === 'failover-mechanisms');
  if (experiment === undefined) throw new Error('the figure is missing');
  const runs = pointsOf(experiment).map(({ place: [mechanism] }) =>
    restartSpeeds.map((speed) => ({ ...run, handlingSpeed: mechanism === 'begin anew' ? speed : 0.8 })),
  );
  return rowOf(verdictsPage([resultOf(experiment, runs)]), 'If elements are reliable');
}

// Three runs with a standard deviation of s have the interval 4.303 × s / √3. The limit is a speed of 76 %.
test.each([
  [[0.79, 0.8, 0.81], '100.0 ±3.1 %', '**True**, 1 of 1 conditions confirmed.'],
  [[0.76, 0.77, 0.78], '96.3 ±3.1 %', '**Undecided**, 0 of 1 conditions confirmed. Margin: 1.00 ±2.48.'],
  [[0.39, 0.4, 0.41], '50.0 ±3.1 %', '**False**, 0 of 1 conditions confirmed. The reason is not known.'],
])('speeds of %j give the numbers %s', (speeds, numbers, verdict) => {
  expect(restartRow(speeds).slice(1)).toEqual([expect.stringContaining(numbers), verdict]);
});

test('every statement quotes numbers of points that its figure has', () => {
  const results = experiments.map((experiment) =>
    resultOf(
      experiment,
      pointsOf(experiment).map(() => [run, run]),
    ),
  );
  const rows = verdictsPage(results).match(/^\|.*\d\u00A0±.*\*\*(True|False|Undecided)\*\*/gm);
  expect(rows).toHaveLength(50);
});

test.each(experiments.filter(({ statements }) => statements.length > 0))(
  'the page has a verdict on each statement of $name, and the reason for each false one',
  ({ name, statements }) => {
    const section = page.split(/^## /m).find((each) => each.startsWith(`${name}\n`)) ?? '';
    for (const { text, difference = 'a statement without a known difference' } of statements) {
      const [, , verdict = ''] = rowOf(section, text);
      expect(verdict).toMatch(/^\*\*(True|False|Undecided)\*\*/);
      if (verdict.startsWith('**False')) expect(verdict).toContain(difference);
    }
  },
);
