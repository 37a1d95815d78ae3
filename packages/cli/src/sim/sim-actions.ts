import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { scriptingPool } from '@rserpool/jobs';
import {
  Campaign,
  type Changes,
  describeParameters,
  doubtOf,
  type Experiment,
  type ExperimentResult,
  experiments,
  hintsOf,
  openWorkload,
  reportPage,
  type RunOptions,
  writeTable,
} from '@rserpool/simulator';
import {
  assumptionsOf,
  changesComment,
  checkRequestFiles,
  chosenExperiments,
  earlierFigure,
  plotsNeed,
  type TabledResult,
  writeFigure,
  writeRequestFiles,
} from '@rserpool/simulator/figures';
import { CommandError, ExitCode } from '../exit-code.ts';
import type { CommandContext } from '../program/define-command.ts';
import { bringsMachines } from '../run/pool-settings.ts';
import { version } from '../version.ts';
import { poolRunner } from './pool-runner.ts';
import { printResult } from './print-result.ts';
import { ResultWriter, type WrittenResult } from './result-writer.ts';
import { simPoolOptions, type SimValues } from './sim-settings.ts';

/** What `rserpool sim ACTION NAME...` does. */
export async function runAction(
  context: CommandContext,
  values: SimValues,
  [action = '', ...names]: readonly string[],
): Promise<ExitCode> {
  const { output } = context;
  const { json } = values;
  if (action === 'parameters') return printParameters(context, json);
  const changes = await asUsage(() => changesOf(values));
  const chosen = await asUsage(() => chosenExperiments(names, changes));
  if (action === 'list') return printFigures(context, json, chosen);

  const folder = values.output ?? '.';
  const earlier =
    action === 'report' ? await earlierFigures(chosen, values, folder) : new Map<Experiment, TabledResult>();
  const missing = chosen.filter((experiment) => !earlier.has(experiment));
  const options = runOptionsOf(context, values, action === 'check' ? values.output : folder);
  const writer = new ResultWriter(chosen, {
    write: async (tabled) =>
      action === 'check'
        ? { ...tabled, figure: undefined, files: [] }
        : writeFiles(tabled, folder, values, options.signal),
    print: ({ result, files }) =>
      printResult(
        result,
        { files, ...assumptions.get(result.experiment) },
        { output, json, warn, verdictsOnly: action === 'check' },
      ),
  });
  const onResult = (result: ExperimentResult): void => {
    const { notes = [], warnings = [] } = assumptions.get(result.experiment) ?? {};
    writer.add(result.experiment, { result, table: writeTable(result, [...origin, ...notes, ...warnings]) });
  };
  const signal = AbortSignal.any([context.interruption.signal, writer.failed]);
  const campaign = await asUsage(() => new Campaign(missing, { ...options, signal, onResult }));
  if (values.requests) await asUsage(() => checkRequestFiles(chosen));
  const assumptions = new Map(missing.map((experiment) => [experiment, assumptionsOf(experiment)]));
  for (const [experiment, { warnings }] of assumptions)
    for (const hint of [...hintsOf(experiment), ...warnings]) warn(`${experiment.name}: ${hint}`);
  const { damagedLines } = campaign.store;
  if (damagedLines > 0) warn(`${options.store}: damaged lines are ignored: ${damagedLines}`);
  if (values.dryRun) return printCounts(context, json, campaign, campaign.missingTasks().length, 'missing');

  const origin = [
    `rserpool ${process.argv.slice(2).join(' ')}`,
    `${options.version}, simulator ${campaign.code}`,
    'Seeds are 1, 2, 3 ... for each point.',
    changesComment(changes),
  ];
  for (const [experiment, tabled] of earlier) writer.add(experiment, tabled);
  await campaign.run().finally(() => writer.flush()); // Ctrl+C must not cut a complete figure short
  const all = await writer.flush();
  const figures = all.flatMap(({ figure }) => figure ?? []);
  if (figures.some(({ svg }) => svg === '')) warn(`the numbers are written, but ${plotsNeed}`);
  if (action === 'report') {
    await writeFile(join(folder, 'report.html'), reportPage(figures));
    if (!json) output.line(join(folder, 'report.html'));
  }
  if (!json && earlier.size > 0) output.line(`Figures from tables of earlier runs: ${earlier.size}`);
  if (json || missing.length > 0) printCounts(context, json, campaign, campaign.madeRuns, 'made');
  return all.some(({ result }) => hasFailed(result, action)) ? ExitCode.failure : ExitCode.ok;
}

async function writeFiles(
  tabled: TabledResult,
  folder: string,
  { requests }: SimValues,
  signal: AbortSignal | undefined,
): Promise<WrittenResult> {
  const figure = await writeFigure(tabled, folder);
  const requestFiles = requests ? await writeRequestFiles(tabled.result, folder, signal) : [];
  return { ...tabled, figure, files: [...figure.files, ...requestFiles] };
}

function changesOf({ set, vary, profile, workload, column, logFormat }: SimValues): Changes {
  if (workload === undefined && column.length > 0) throw new RangeError('--column needs --workload');
  if (workload === undefined && logFormat !== undefined)
    throw new RangeError('--log-format needs --workload');
  return {
    set: profile === undefined ? set : [`profile=${profile}`, ...set],
    vary,
    ...(workload !== undefined && { workload: openWorkload(workload, column, logFormat) }),
  };
}

function hasFailed({ points, statements }: ExperimentResult, action: string): boolean {
  const isRefuted = statements.some(
    ({ verdict, explanation }) => verdict === 'false' && explanation === undefined,
  );
  return (
    (action === 'check' && isRefuted) ||
    points.some((point) => point.failure !== undefined || doubtOf(point) === 'no request completed')
  );
}

/** Only if no option asks for other runs, and never for a study, whose file may have changed. */
async function earlierFigures(
  chosen: readonly Experiment[],
  values: SimValues,
  folder: string,
): Promise<Map<Experiment, TabledResult>> {
  const { set, vary, quick, profile, repetitions, precision } = values;
  const found = new Map<Experiment, TabledResult>();
  if (set.length + vary.length > 0 || quick || (profile ?? repetitions ?? precision) !== undefined)
    return found;
  for (const experiment of chosen.filter((each) => experiments.includes(each))) {
    const figure = await earlierFigure(experiment, folder);
    if (figure !== undefined) found.set(experiment, figure);
  }
  return found;
}

function runOptionsOf(
  { interruption, log }: CommandContext,
  values: SimValues,
  folder: string | undefined,
): RunOptions {
  const {
    precision,
    workers,
    quick,
    stallTimeout: stallTimeoutMs = 30_000,
    repetitions = quick ? 1 : undefined,
  } = values;
  const {
    store = folder && join(folder, 'runs.jsonl'),
    pool = bringsMachines(values) ? scriptingPool : undefined,
  } = values;
  const inPool = pool === undefined ? undefined : simPoolOptions(values, pool);
  return {
    signal: interruption.signal,
    stallTimeoutMs,
    onWarning: warn,
    onFailure: failurePrinter(),
    // scripts/bundle.ts defines the commit.
    version: `rserpool ${version}, commit ${process.env['RSERPOOL_BUILT_FROM'] ?? 'unknown'}`,
    ...(!values.quiet && process.stderr.isTTY && { onProgress: progressLine() }),
    ...(store !== undefined && { store }),
    ...(precision !== undefined && { precision: precision / 100 }),
    ...(repetitions !== undefined && { repetitions }),
    ...(workers !== undefined && { workers }),
    ...(inPool && {
      runner: poolRunner({ ...inPool, client: { ...inPool.client, log }, tell: warn }, stallTimeoutMs),
    }),
  };
}

/** The simulator throws a RangeError for wrong input, and Node has a code for a file that it cannot read. */
async function asUsage<T>(act: () => T | Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (cause) {
    if (cause instanceof RangeError || (cause instanceof Error && 'code' in cause))
      throw new CommandError(ExitCode.usage, `sim: ${cause.message}`, { cause });
    throw cause;
  }
}

function warn(text: string): void {
  process.stderr.write(`${process.stderr.isTTY ? '\r\x1b[K' : ''}rserpool: ${text}\n`);
}

/** One mistake can fail thousands of points, so each stack is printed once. */
function failurePrinter(): (text: string, stack: string) => void {
  const printed = new Set(['']);
  return (text, stack) => {
    warn(printed.has(stack) ? text : `${text}\n${stack}`);
    printed.add(stack);
  };
}

/** Shows the progress in one line of the terminal, which it overwrites. */
function progressLine(): (share: number) => void {
  const startMs = performance.now();
  return (share) => {
    const leftMinutes = ((performance.now() - startMs) / 60_000 / share) * (1 - share);
    const text = `${(100 * share).toFixed(0)} %, about ${Math.ceil(leftMinutes)} min left`;
    process.stderr.write(`\r\x1b[K${share < 1 ? text : ''}`);
  };
}

function printParameters({ output }: CommandContext, json: boolean): ExitCode {
  for (const parameter of describeParameters()) {
    const { name, paper, shipped, meaning, range } = parameter;
    if (json) output.json(parameter);
    else
      output.line(
        `${name}=${paper}${shipped === paper ? '' : ` (shipped: ${shipped})`}\n    ${meaning}; ${range}`,
      );
  }
  return ExitCode.ok;
}

function printFigures({ output }: CommandContext, json: boolean, chosen: readonly Experiment[]): ExitCode {
  if (json) for (const { name, title, figure } of chosen) output.json({ name, title, figure });
  else
    output.table(
      ['NAME', 'WHAT IT IS ABOUT', 'PUBLISHED IN'],
      chosen.map(({ name, title, figure }) => [name, title, figure]),
    );
  return ExitCode.ok;
}

function printCounts(
  { output }: CommandContext,
  json: boolean,
  { neededRuns }: Campaign,
  count: number,
  what: 'made' | 'missing',
): ExitCode {
  if (json) output.json({ event: 'summary', runs: neededRuns, [what]: count });
  else output.line(`Runs: ${neededRuns}, ${what === 'made' ? 'newly made' : what}: ${count}`);
  return ExitCode.ok;
}
