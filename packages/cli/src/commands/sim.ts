import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Experiment, ExperimentResult, ReportedFigure, Scenario } from '@rserpool/simulator';
import { CommandError, ExitCode } from '../exit-code.ts';
import type { Output } from '../output/output.ts';
import { type CommandMaker, defineCommand } from '../program/define-command.ts';
import { choice, flag, integer, parsed, text, texts, withDefault } from '../settings/setting.ts';

type Simulator = typeof import('@rserpool/simulator');

const command = defineCommand({
  name: 'sim',
  summary: 'reproduce published figures about RSerPool with the code that ships',
  arguments: [
    {
      name: '<action>',
      description:
        'list the figures; run them and write pictures and tables; check what the papers say about them; or write a report, one page with all of it',
      choices: ['list', 'run', 'check', 'report'],
    },
    { name: '[figure...]', description: 'names of figures (default: all)' },
  ],
  settings: {
    precision: withDefault(
      parsed(
        '<points>',
        'repeat until the 95 % interval of the speed is +/- this, 3 to 24 times',
        readPoints,
      ),
      1,
    ),
    repetitions: integer('<n>', 'runs of each point, instead of --precision', { min: 1 }),
    quick: flag('a single run of each point: a first impression of all figures within minutes'),
    set: texts('<name=number>', 'change a parameter that all runs have in common, such as lanDelayMs=20'),
    profile: withDefault(
      choice('<profile>', "paper: as the papers' simulator; shipped: as users get this software", [
        'paper',
        'shipped',
      ]),
      'paper',
    ),
    workers: integer('<n>', 'threads (default: one per processor)', { min: 1 }),
    output: withDefault(text('<directory>', 'where to write'), '.'),
    quiet: flag('do not show the progress'),
  },
  logLevel: 'warn',
  examples: [
    ['sim list', 'the figures that can be run'],
    ['sim run disaster', 'write disaster.svg and disaster.tsv'],
    ['sim check --quick', 'what the papers say, and whether it is true of our results'],
    ['sim report', 'write report.html; figures whose table is in the directory are not run again'],
    ['sim run dynamic-pools --profile shipped', 'what the paper would have found with this software'],
  ],
  notes: [
    'The same version, figure and options give the same results on every machine.',
    'The exit code of "sim check" is 1 if something that a paper says is not true of the results and nobody has explained why.',
  ],
  async run({ output, interruption, program }, settings, [action = '', ...names]) {
    const simulator = await loadSimulator();
    const { experiments } = simulator;
    const published = names.length === 0 ? experiments : names.map((name) => figureCalled(name, experiments));
    if (action === 'list') {
      const rows = published.map(({ name, title, figure }) => [name, title, figure]);
      output.table(['NAME', 'WHAT IT IS ABOUT', 'PUBLISHED IN'], rows);
      return ExitCode.ok;
    }

    const changes = { ...readChanges(settings.set, simulator.scenarioDefaults), profile: settings.profile };
    const chosen = published.map((experiment) => changed(simulator, experiment, changes));
    const { precision, workers, quick, repetitions = quick ? 1 : undefined } = settings;
    const progress = progressOf(chosen, settings.quiet || !process.stderr.isTTY);
    const run: Run = (experiment) =>
      simulator.runExperiment(experiment, {
        signal: interruption.signal,
        precision: precision / 100,
        onProgress: (share) => progress(experiment, share),
        ...(repetitions === undefined ? {} : { repetitions }),
        ...(workers === undefined ? {} : { workers }),
      });
    if (action === 'check') return check(chosen, run, output);

    const origin = [
      `rserpool ${process.argv.slice(2).join(' ')}`,
      versionOf(program.version()),
      'Seeds are 1, 2, 3 ... for each point.',
    ];
    const figures: ReportedFigure[] = [];
    await mkdir(settings.output, { recursive: true });
    for (const experiment of chosen) {
      const path = join(settings.output, experiment.name);
      const isKnown = action === 'report' && existsSync(`${path}.tsv`);
      const table = isKnown
        ? await readFile(`${path}.tsv`, 'utf8')
        : simulator.writeTable(await run(experiment), origin);
      const result = simulator.readTable(experiment, table);
      const svg = await simulator.drawFigure(result);
      await writeFile(`${path}.tsv`, table);
      await writeFile(`${path}.svg`, svg);
      figures.push({ result, svg, table });
      printStatements(result, output);
      output.line(`  ${path}.svg, ${path}.tsv`);
    }
    if (action === 'report') {
      const path = join(settings.output, 'report.html');
      await writeFile(path, simulator.reportPage(figures));
      output.line(path);
    }
    return ExitCode.ok;
  },
});

/** Actions with options of their own. */
const subcommands: readonly CommandMaker[] = [];

/** `rserpool sim`: runs experiments on the engines that ship. */
export const simCommand: CommandMaker = (finish) => {
  const sim = command(finish).enablePositionalOptions();
  for (const make of subcommands) sim.addCommand(make(finish));
  return sim;
};

/** Drawing needs large packages. They would slow down the start of every other command, and the npm package comes without them. */
async function loadSimulator(): Promise<Simulator> {
  try {
    return await import('@rserpool/simulator');
  } catch (cause) {
    const text = 'sim: simulations need a few more packages: npm install piscina@5 vega@5 vega-lite@5';
    if (cause instanceof Error && 'code' in cause && cause.code === 'ERR_MODULE_NOT_FOUND')
      throw new CommandError(ExitCode.failure, text, { cause });
    throw cause;
  }
}

type Run = (experiment: Experiment) => Promise<ExperimentResult>;

/** Fails if a statement is neither true nor explained. */
async function check(chosen: readonly Experiment[], run: Run, output: Output): Promise<ExitCode> {
  let isExplained = true;
  for (const experiment of chosen) {
    const result = await run(experiment);
    printStatements(result, output);
    isExplained &&= result.statements.every(({ isTrue, difference }) => isTrue || difference !== undefined);
  }
  return isExplained ? ExitCode.ok : ExitCode.failure;
}

function figureCalled(name: string, experiments: readonly Experiment[]): Experiment {
  const found = experiments.find((experiment) => experiment.name === name);
  if (found !== undefined) return found;
  const known = experiments.map((experiment) => experiment.name).join(', ');
  throw new CommandError(ExitCode.usage, `sim: unknown figure '${name}': expected one of ${known}`);
}

function readPoints(given: string): number {
  if (Number(given) > 0) return Number(given);
  throw new Error(`expected a number of percentage points above 0, got '${given}'`);
}

/** Parses `lanDelayMs=20`. Only numbers can be changed: the figures compare the policies. */
function readChanges(given: readonly string[], defaults: Scenario): Partial<Scenario> {
  const names = Object.entries(defaults).flatMap(([name, value]) =>
    typeof value === 'number' ? [name] : [],
  );
  const entries = given.map((entry) => {
    const [name = '', value = ''] = entry.split('=', 2);
    if (names.includes(name) && value !== '' && !Number.isNaN(Number(value))) return [name, Number(value)];
    throw new CommandError(
      ExitCode.usage,
      `--set: expected a number for one of ${names.join(', ')}, got '${entry}'`,
    );
  });
  return Object.fromEntries(entries) as Partial<Scenario>; // only numbers, of parameters that are numbers
}

function changed(simulator: Simulator, experiment: Experiment, changes: Partial<Scenario>): Experiment {
  const result = { ...experiment, scenario: { ...experiment.scenario, ...changes } };
  const points = simulator.pointsOf(result);
  for (const [name, value] of Object.entries(changes))
    if (points.some(({ scenario }) => scenario[name as keyof Scenario] !== value))
      throw new CommandError(ExitCode.usage, `--set: ${experiment.name} varies ${name} itself`);
  return result;
}

/** The version and the commit that the command was built from. */
function versionOf(version = ''): string {
  return `${version.split(' (', 1)[0]}, commit ${process.env['RSERPOOL_BUILT_FROM'] ?? 'unknown'}`; // see bundle.js
}

/** Shows the progress of all figures in one line of the terminal, which it overwrites. */
function progressOf(
  experiments: readonly Experiment[],
  isQuiet: boolean,
): (experiment: Experiment, share: number) => void {
  const startMs = performance.now();
  return (experiment, share) => {
    if (isQuiet) return;
    const done = (experiments.indexOf(experiment) + share) / experiments.length;
    const leftMinutes = ((performance.now() - startMs) / 60_000 / done) * (1 - done);
    const text = `${experiment.name}: ${(100 * share).toFixed(0)} %, about ${Math.ceil(leftMinutes)} min left`;
    process.stderr.write(`\r\x1b[K${share < 1 ? text : ''}`);
  };
}

function printStatements({ experiment, statements }: ExperimentResult, output: Output): void {
  output.line(`${experiment.title} (${experiment.name}: ${experiment.figure})`);
  for (const { text, isTrue, difference } of statements) {
    output.line(`  ${isTrue ? 'true ' : 'FALSE'}  ${text}`);
    if (!isTrue && difference !== undefined) output.line(`         ${difference}`);
  }
}
