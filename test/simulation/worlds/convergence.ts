import { rfcTimers } from '@rserpool/pool-engine';
import { measureConvergence, scenarios } from '@rserpool/testkit';
import type { Convergence } from '@rserpool/testkit';
import { readOptions, refuse } from '../../../scripts/command-line.ts';
import { boundMs } from './convergence-bound.ts';
import type { Cell } from './convergence-bound.ts';

const help = `Prints how soon all registrars agree again after a crash, a restart, a partition and an outage of all, in virtual time.

  npm run convergence                    all rows (some 20 minutes)
  npm run convergence -- --elements N    the rows of 10, 1000 or 10000 elements only

The last two columns count living elements that a registrar did not list meanwhile.
Exit code 1: a world took longer than its bound (test/simulation/worlds/convergence-bound.ts); 2: wrong options.
`;

/** How many worlds for each number of elements. */
const seedsOf = new Map([
  [10, 9],
  [1_000, 3],
  [10_000, 2],
]);

const values = readOptions(help, {
  elements: { type: 'string' },
});
if (values.elements !== undefined && !seedsOf.has(Number(values.elements)))
  refuse(`--elements: expected 10, 1000 or 10000, got '${values.elements}'`);
const wanted = values.elements;

const problems: string[] = [];
for (const { name } of scenarios) {
  console.log(`\n## ${name}\n`);
  console.log(
    '| timers | registrars | elements | seeds | median | longest | bound | missing for | missing |',
  );
  console.log(`|${' --- |'.repeat(9)}`);
  for (const [elements, seeds] of seedsOf) {
    if (wanted !== undefined && Number(wanted) !== elements) continue;
    for (const registrars of [3, 5, 7])
      measure({ scenario: name, timers: 'default', registrars, elements }, seeds);
    if (elements === 10) measure({ scenario: name, timers: 'rfc', registrars: 3, elements }, seeds);
  }
}
for (const problem of problems) console.error(problem);
if (problems.length > 0) process.exitCode = 1;

/** Runs the worlds of a row, one after the other, and prints the row. */
function measure(cell: Cell, seeds: number): void {
  const scenario = scenarios.find(({ name }) => name === cell.scenario);
  if (scenario === undefined) return;
  const { registrars, elements } = cell;
  const timers = cell.timers === 'rfc' ? { timers: rfcTimers } : {};
  const results = Array.from({ length: seeds }, (_, index) =>
    measureConvergence(scenario, { seed: index + 1, registrars, elements, ...timers }),
  );
  const limitMs = boundMs(cell);
  for (const { agreedAfterMs, seed } of results)
    if (agreedAfterMs > limitMs)
      problems.push(
        `${cell.scenario}, ${registrars} registrars, ${elements} elements, seed ${seed}: expected agreement after at most ${limitMs} ms, took ${agreedAfterMs} ms`,
      );
  console.log(renderRow(cell, results));
}

function renderRow(cell: Cell, results: readonly Convergence[]): string {
  const agreed = results.map(({ agreedAfterMs }) => agreedAfterMs).sort((left, right) => left - right);
  const columns = [
    ...[cell.timers, cell.registrars, count(cell.elements), results.length],
    ...[agreed[agreed.length >> 1] ?? 0, agreed.at(-1) ?? 0, boundMs(cell)].map(seconds),
    seconds(Math.max(...results.map(({ longestMissingMs }) => longestMissingMs))),
    count(Math.max(...results.map(({ missingElements }) => missingElements))),
  ];
  return `| ${columns.join(' | ')} |`;
}

function seconds(milliseconds: number): string {
  return `${(milliseconds / 1_000).toFixed(2)} s`;
}

function count(value: number): string {
  return value.toLocaleString('en-US');
}
