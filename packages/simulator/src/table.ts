import { splitLines } from '@rserpool/runtime/text';
import { parse } from 'csv-parse/sync';
import { stringify } from 'csv-stringify/sync';
import { parametersOf, pointsOf } from './experiment.ts';
import type { Experiment, Point, Value } from './experiment.ts';
import { resultOf } from './experiment-result.ts';
import type { ExperimentResult } from './experiment-result.ts';
import type { Results } from './statistics.ts';

/**
 * A table with a line for each run, tab-separated. R reads it with `read.delim(file, comment.char = '#')`, pandas with
 * `read_csv(file, sep='\t', comment='#')`. If points have failed, there is a last column `pointFailed`, and each of them has one line with 1 in it
 * and NaN for seed and results.
 * @param comments what made it: lines that begin with `#`
 */
export function writeTable({ experiment, points }: ExperimentResult, comments: readonly string[]): string {
  // Points with more servers have more results.
  const all = points.flatMap(({ runs }) => Object.keys(runs[0] ?? {}));
  const names = [...new Set(all)] as (keyof Results)[]; // of our own objects
  const failures = points.flatMap(({ place, failure }) =>
    failure === undefined ? [] : `${failedLabel}${place.join(', ')}: ${failure}`,
  );
  const ifFailed = <T>(cell: T): T[] => (failures.length > 0 ? [cell] : []);
  const rows = points.flatMap(({ place, runs, failure }) =>
    failure === undefined
      ? runs.map((run, index) => [
          ...place,
          index + 1,
          ...names.map((name) => run[name] ?? NaN),
          ...ifFailed(0),
        ])
      : [[...place, NaN, ...names.map(() => NaN), 1]],
  );
  const head = [
    ...parametersOf(experiment).map(({ name }) => name),
    'seed',
    ...names,
    ...ifFailed('pointFailed'),
  ];
  const notes = [...comments, ...failures].map((line) => `# ${line.replaceAll(/[\r\n]/g, ' ')}\n`);
  return notes.join('') + tabSeparated([head, ...rows]);
}

/** The lines of a table. Only a cell with a tab, a quote or a line break is quoted. */
export function tabSeparated(rows: readonly (readonly Value[])[]): string {
  return stringify(
    rows.map((row) => row.map(String)),
    { delimiter: '\t' },
  );
}

const failedLabel = 'failed at ';

/** Whether a table lacks points since their runs have failed. */
export function hasFailedPoints(table: string): boolean {
  return commentsOf(table).some((comment) => comment.startsWith(failedLabel));
}

/** The lines of a table that say what made it. */
export function commentsOf(table: string): string[] {
  return splitLines(table.trim()).flatMap((line) => (line.startsWith('#') ? [line.slice(1).trim()] : []));
}

const requiredResults: readonly (keyof Results)[] = [
  'utilization',
  'handlingSpeed',
  'offeredLoad',
  'workOverhead',
  'handlingTimeMs',
  'requests',
];

/**
 * Reads what {@link writeTable} has written. A value of x, or a curve, that the table lacks altogether is left out: figures have grown.
 * @throws Error if it belongs to another experiment, or is not whole
 */
export function readTable(experiment: Experiment, text: string): ExperimentResult {
  const [head = [], ...rows] = parse(text.trim(), {
    delimiter: '\t',
    record_delimiter: ['\r\n', '\n', '\r'],
    comment: '#',
    comment_no_infix: true,
    skip_empty_lines: true,
    relax_column_count: true, // checked below, with the row's point in the message
    relax_quotes: true, // stored tables have no quotes around a value with a quote
  });
  const parameters = parametersOf(experiment);
  const names = [...parameters.map(({ name }) => name), 'seed'];
  const refuse = (what: string): never => {
    throw new Error(`expected a table of ${experiment.name} with ${what}`);
  };
  if (
    names.some((name, index) => head[index] !== name) ||
    !requiredResults.every((name) => head.includes(name))
  )
    refuse(`the columns ${[...names, ...requiredResults].join(', ')}`);
  const points = pointsOf(experiment);
  const runs = new Map<string, Results[]>(points.map(({ place }) => [place.join('\t'), []]));
  const seedOf = (row: readonly string[]): number => Number(row[parameters.length]);
  for (const row of rows.toSorted((one, other) => seedOf(one) - seedOf(other))) {
    const place = row.slice(0, parameters.length);
    const cells = row.slice(names.length);
    if (row.length !== head.length || !cells.every(isNumber))
      refuse(`numbers in the row of ${place.join(', ')}`);
    const entries = cells.map((cell, index) => [head[names.length + index], Number(cell)]);
    const ofPoint = runs.get(place.join('\t')) ?? refuse(`only its own points, got ${place.join(', ')}`);
    // Comparisons pair runs by their position.
    if (seedOf(row) !== ofPoint.length + 1) refuse(`the seeds 1, 2, 3 ... once each at ${place.join(', ')}`);
    ofPoint.push(Object.fromEntries(entries) as Results); // its columns are checked
  }
  const values = parameters.map((_, column) => new Set(rows.map((row) => row[column])));
  const isMissing = ({ place }: Point): boolean =>
    place.every((value, column) => values[column]?.has(String(value))) &&
    runs.get(place.join('\t'))?.length === 0;
  if (rows.length === 0 || points.some(isMissing)) refuse('all its points');
  return resultOf(experiment, [...runs.values()]);
}

function isNumber(cell: string): boolean {
  return cell === 'NaN' || (cell.trim() !== '' && !Number.isNaN(Number(cell)));
}
