import {
  doubtTexts,
  estimateText,
  type Experiment,
  type ExperimentResult,
  type Measure,
  measures,
  type Summary,
  summaryOf,
} from '@rserpool/simulator';
import type { Output } from '../output/output.ts';

const mostPrintedPoints = 200;
const mostPrintedServers = 12;

interface About {
  readonly files: readonly string[];
  /** What a replay assumes. */
  readonly notes?: readonly string[];
  /** People have seen them before the runs. */
  readonly warnings?: readonly string[];
  /** What the log of a replay has measured. */
  readonly recorded?: Partial<Record<Measure, number>>;
}

interface PrintOptions {
  readonly output: Output;
  readonly json: boolean;
  readonly warn: (text: string) => void;
  /** Leaves out the means of a figure that has statements. */
  readonly verdictsOnly: boolean;
}

/** Prints what the paper says about a figure, and its numbers. Warnings go to `warn`. */
export function printResult(
  result: ExperimentResult,
  { files, notes = [], warnings = [], recorded }: About,
  { output, json, warn, verdictsOnly }: PrintOptions,
): void {
  const { name, title, figure, changes = [] } = result.experiment;
  const summary = summaryOf(result);
  if (json)
    output.json({
      event: 'figure',
      name,
      title,
      changes,
      ...summary,
      files,
      ...(notes.length > 0 && { notes, warnings, recorded }),
    });
  else {
    output.line(`${title} (${name}: ${figure})`);
    if (changes.length > 0) output.line(`  changed: ${changes.join(', ')}`);
    for (const note of notes) output.line(`  ${note}`);
    for (const { text, verdict, explanation } of summary.statements) {
      output.line(`  ${(verdict === 'false' ? 'FALSE' : verdict).padEnd(5)}  ${text}`);
      if (explanation !== undefined) output.line(`         ${explanation}`);
    }
    if (summary.statements.length === 0 || !verdictsOnly) {
      if (summary.points.length <= mostPrintedPoints) printNumbers(result, summary, output, recorded);
      else output.line(`  ${summary.points.length} points: --json prints their numbers`);
    }
    if (files.length > 0) output.line(`  ${files.join(', ')}`);
  }
  for (const [doubt, text] of Object.entries(doubtTexts)) {
    const { length } = summary.points.filter((point) => point.doubt === doubt);
    if (length > 0) warn(`${name}: ${doubt} at ${length} of ${summary.points.length} points: ${text}`);
  }
}

function printNumbers(
  { experiment }: ExperimentResult,
  { points, baseline }: Summary,
  output: Output,
  recorded: About['recorded'],
): void {
  const names = experiment.panels.map(({ measure }) => measure);
  const head = [...Object.keys(points[0]?.at ?? {}), ...names.map((name) => measures[name].title)];
  const cells = (at: object, estimates: Summary['points'][number]['estimates'], plus = ''): string[] => [
    ...Object.values(at).map(String),
    ...names.map((name) => {
      const { mean = NaN, halfWidth = NaN } = estimates[name] ?? {};
      return `${mean > 0 ? plus : ''}${estimateText({ mean, halfWidth })}`;
    }),
  ];
  const inPaper = experiment.panels.filter(({ published }) => published !== undefined);
  const rows = points.map(({ at, estimates, runs, doubt = '' }) => [
    ...cells(at, estimates),
    ...inPaper.map(({ published }) => String(published?.(Object.values(at)) ?? '')),
    String(runs),
    doubt,
  ]);
  if (recorded !== undefined)
    rows.push([
      ...Object.keys(points[0]?.at ?? {}).map((_, column) => (column === 0 ? '(recorded)' : '')),
      ...names.map((name) => estimateText({ mean: recorded[name] ?? NaN, halfWidth: Infinity })),
    ]);
  output.table(
    [...head, ...inPaper.map(({ measure }) => `paper: ${measures[measure].title}`), 'runs', ''],
    rows,
  );
  printLabels(experiment, output);
  printShares(points, output);
  if (experiment.statements.length > 0) return; // they make the comparisons
  const differences = points.flatMap(({ at, differences: paired }) =>
    paired ? [cells(at, paired, '+')] : [],
  );
  if (differences.length === 0) return;
  output.line(`\nDifferences to ${baseline.name}=${baseline.value}, paired by seed:`);
  output.table(head, differences);
}

/** The table has the values that `--vary` takes. This line says what the plot calls them. */
function printLabels({ facets = [], curves, x }: Experiment, output: Output): void {
  for (const parameter of [...facets, ...curves, x]) {
    const meanings =
      parameter?.levels.flatMap(({ value, label }) => (label === undefined ? [] : `${value} = ${label}`)) ??
      [];
    if (meanings.length > 0) output.line(`  ${parameter?.name}: ${meanings.join(', ')}`);
  }
}

function printShares(points: Summary['points'], output: Output): void {
  const rows = points.flatMap(({ at, servers }) => {
    if (servers === undefined) return [];
    const texts = servers.map(({ speed, share }) => `${(100 * share).toFixed(1)} (${speed.toFixed(2)})`);
    if (texts.length > mostPrintedServers) texts.splice(mostPrintedServers, Infinity, '… (see the table)');
    return [[...Object.values(at).map(String), texts.join('  ')]];
  });
  if (rows.length === 0) return;
  output.line('');
  output.table(
    [...Object.keys(points[0]?.at ?? {}), "each server's share of the requests in % (and its speed)"],
    rows,
  );
}
