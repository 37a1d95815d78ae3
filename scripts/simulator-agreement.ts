import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { doubtOf, estimateOf, experiments, measures, readTable, scenarioOf, sum } from '@rserpool/simulator';
import type { ExperimentResult, Scenario } from '@rserpool/simulator';
import { readOptions, refuse } from './command-line.ts';

const help = `Compares the tables in a directory with results of RSPSIM, the simulator of the papers.

  npx --no-install rserpool sim run --output DIRECTORY
  npm run simulator-agreement -- --from DIRECTORY

A speed agrees if chance explains the difference with a probability of 95 %; with least used, 1.5 points also do. So does a utilization within chance
or 1.5 points, at equal load. The exit code is 1 if fewer than 80 % of a figure's points, or 90 % of all, agree in both.
`;
const { from } = readOptions(help, { from: { type: 'string', default: '.' } });

/** What the values of a line say about its scenario. */
const scenarios: Record<string, (...values: [number, number, number]) => Partial<Scenario>> = {
  'dynamic-pools': (lanDelayMs, uptime) => ({ lanDelayMs, meanUptimeMs: uptime * 10_000 }),
  'clean-shutdowns': (seconds, cleanShutdowns) => ({ sessionKeepAliveMs: seconds * 1_000, cleanShutdowns }),
  'session-monitoring': (element, session) => ({
    elementKeepAliveMs: element * 1_000,
    sessionKeepAliveMs: session * 1_000,
  }),
  'element-monitoring': (uptime, element) => ({
    meanUptimeMs: uptime * 1_000,
    elementKeepAliveMs: element * 1_000,
  }),
  'failure-reports': (element, reportsUntilRemoval) => ({
    elementKeepAliveMs: element * 1_000,
    reportsUntilRemoval,
  }),
  'abort-and-restart': (uptime, calculationsPerRequest) => ({
    meanUptimeMs: uptime * 10_000,
    calculationsPerRequest,
  }),
  'state-cookies': (uptime, calculationsPerCookie) => ({
    meanUptimeMs: uptime * 10_000,
    calculationsPerCookie,
  }),
  'wan-delay': (ratio, wanDelayMs, loadPerDistanceMs) => ({
    users: [10 * ratio, 10 * ratio, 10 * ratio],
    wanDelayMs,
    loadPerDistanceMs,
  }),
  'request-size': (wanDelayMs, calculationsPerRequest, loadPerDistanceMs) => ({
    wanDelayMs,
    calculationsPerRequest,
    loadPerDistanceMs,
  }),
  disaster: (left, loadPerDistanceMs) => ({
    elements: { 1: [12, 12, 12], 0.75: [9, 14, 13], 0.5: [6, 15, 15], 0.25: [3, 17, 16] }[left] ?? [],
    loadPerDistanceMs,
  }),
};

/** What a line changes in the scenario of its figure. */
function changesOf({ name, values }: Line): object {
  const [one = 0, two = 0, three = 0] = values.map(Number);
  return { ...scenarios[name]?.(one, two, three), ...(Number.isNaN(three) ? { policy: values[2] } : {}) };
}

function isPart(part: object, whole: object): boolean {
  const all = new Map(Object.entries(whole));
  return Object.entries(part).every(([name, value]) => {
    const other: unknown = all.get(name);
    return typeof value === 'number' && typeof other === 'number'
      ? Math.abs(other / value - 1) < 1e-9 || other === value
      : JSON.stringify(other) === JSON.stringify(value);
  });
}

interface Line {
  readonly name: string;
  readonly values: readonly string[];
  /** Runs, speed, half of its 95 % confidence interval, utilization, work per completed work, and offered load; in percent but for the work. */
  readonly rspsim: readonly number[];
}

const allowance = 1.5;

/** @returns what does not agree */
function compare(line: Line, { experiment, points }: ExperimentResult): string[] {
  const wanted = changesOf(line);
  const point = points.find(({ scenario }) => isPart(wanted, scenario));
  if (point === undefined) throw new Error(`${experiment.name} has no point ${JSON.stringify(wanted)}`);
  const [theirRuns = 0, theirSpeed = 0, theirHalfWidth = 0, theirUse = 0, , theirLoad = 0] = line.rspsim;
  const problems: string[] = [];

  const speed = estimateOf('speed', point);
  // A few runs have intervals that would excuse anything. Ours vary no more than theirs.
  const halfWidth = Math.min(speed.halfWidth, theirHalfWidth * Math.sqrt(theirRuns / point.runs.length));
  const isLeastUsed = line.values[2]?.startsWith('r') !== true;
  if (
    !(
      Math.abs(speed.mean - theirSpeed) <=
      Math.max(Math.hypot(halfWidth, theirHalfWidth), isLeastUsed ? allowance : 0)
    )
  )
    problems.push(
      `speed ${speed.mean.toFixed(1)}, RSPSIM ${theirSpeed.toFixed(1)} ±${theirHalfWidth.toFixed(1)}`,
    );

  const use = estimateOf('utilization', point);
  const loads = point.runs.map(({ offeredLoad }) => offeredLoad);
  const load =
    point.isRegressed === true ? scenarioOf(point.scenario).targetUtilization : sum(loads) / loads.length;
  // RSPSIM's load is a share of the time in service, which is shorter where elements often deregister.
  const inService =
    sum(point.runs.map((run) => (run.offeredLoad * (run.workDone ?? NaN)) / run.utilization || 1)) /
    loads.length;
  // The utilization follows the load, but less and less in a pool that cannot keep up.
  const expected = [
    (theirUse * 100 * load) / (inService * theirLoad),
    ...(doubtOf(point) === 'not steady' ? [theirUse] : []),
  ];
  // Without the regression, the interval mostly shows how the load varies. What is left at equal load is the noise of lost work.
  const requests = sum(point.runs.map((run) => run.requests)) / loads.length;
  const noise = load * (measures.workDone.noise?.(use.mean / load, requests) ?? 0);
  const byChance =
    point.isRegressed === true
      ? Math.SQRT2 * use.halfWidth
      : 2 * noise * Math.sqrt(1 / loads.length + 1 / theirRuns);
  const tolerance = Math.max(allowance, byChance);
  if (!(use.mean >= Math.min(...expected) - tolerance && use.mean <= Math.max(...expected) + tolerance))
    problems.push(
      `utilization ${use.mean.toFixed(1)}, RSPSIM ${expected.map((each) => each.toFixed(1)).join(' to ')}`,
    );
  return problems;
}

const [, ...rows] = readFileSync(new URL('../packages/simulator/rspsim.tsv', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n');
const lines = rows.map((row): Line => {
  const [name = '', ...columns] = row.split('\t');
  return { name, values: columns.slice(0, 3), rspsim: columns.slice(3).map(Number) };
});
const total = { points: 0, agreeing: 0 };
for (const experiment of experiments.filter(({ name }) => name in scenarios)) {
  const path = join(from, `${experiment.name}.tsv`);
  if (!existsSync(path)) refuse(`${path}: no such file`);
  const result = readTable(experiment, readFileSync(path, 'utf8'));
  const compared = lines
    .filter(({ name }) => name === experiment.name)
    .map((line) => ({ line, problems: compare(line, result) }));
  const others = compared.filter(({ problems }) => problems.length > 0);
  const agreeing = compared.length - others.length;
  console.log(`${experiment.name}: ${agreeing} of ${compared.length} points agree`);
  for (const { line, problems } of others)
    console.log(`  ${JSON.stringify(changesOf(line))}: ${problems.join('; ')}`);
  if (agreeing < 0.8 * compared.length) process.exitCode = 1;
  total.points += compared.length;
  total.agreeing += agreeing;
}
console.log(`${total.agreeing} of ${total.points} points agree in speed and utilization`);
if (total.agreeing < 0.9 * total.points) process.exitCode = 1;
