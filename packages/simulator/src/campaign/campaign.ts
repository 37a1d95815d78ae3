import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { pointsOf } from '../experiment.ts';
import type { Experiment, Point } from '../experiment.ts';
import { resultOf } from '../experiment-result.ts';
import type { ExperimentResult } from '../experiment-result.ts';
import { checkScenario } from '../parameters.ts';
import { fewestRuns, neededRuns } from '../repetitions.ts';
import type { RepetitionOptions } from '../repetitions.ts';
import { isPolicyFile, scenarioOf } from '../scenario.ts';
import type { Scenario } from '../scenario.ts';
import type { Results } from '../statistics.ts';
import { shown } from '../value-kinds.ts';
import { inThreads, workerFile } from '../worker-threads.ts';
import { codeHash, hashOf } from './code-files.ts';
import { RunStore } from './run-store.ts';
import type { Outcome, Runner, Task } from './task.ts';

export interface RunOptions extends RepetitionOptions {
  /** Threads. Default: one for each processor. */
  readonly workers?: number;
  /** Makes the runs, instead of threads. */
  readonly runner?: Runner;
  /** A file that keeps every run. Those that it has are not made again. */
  readonly store?: string;
  /** Of the program, for the store. */
  readonly version?: string;
  /** Ends it early: the promise is rejected. */
  readonly signal?: AbortSignal;
  /** Gets the share that is done, from 0 to 1. It can fall when results turn out to vary more than expected. */
  readonly onProgress?: (share: number) => void;
}

/** Points that get the same number of runs, so that their line has no steps from that. */
interface Curve {
  readonly experiment: Experiment;
  readonly points: readonly Point[];
  /** Undefined if the number of runs is fixed. */
  readonly precision: number | undefined;
  runs: number;
}

const mostRuns = 500_000;

/** Makes the runs that experiments need and the store lacks. Who makes them, and in which order, changes no result. */
export class Campaign {
  /** Hash of the simulator's code. */
  readonly code = codeHash(workerFile);
  readonly store: RunStore;
  /** Runs that this campaign has added. */
  madeRuns = 0;
  readonly #experiments: readonly Experiment[];
  readonly #options: RunOptions;
  readonly #curves: readonly Curve[];
  readonly #policyCodes = new Map<string, string>();
  readonly #scenarioHashes = new Map<Partial<Scenario>, string>();

  /** @throws RangeError for a point that cannot be simulated, before anything runs */
  constructor(experiments: readonly Experiment[], options: RunOptions = {}) {
    this.#experiments = experiments;
    this.#options = options;
    this.#curves = experiments.flatMap((experiment) => curvesOf(experiment, options));
    if (this.neededRuns > mostRuns)
      throw new RangeError(`expected at most ${mostRuns} runs in a campaign, got ${this.neededRuns}`);
    for (const { points } of this.#curves) for (const { scenario } of points) this.#admit(scenario);
    this.store = new RunStore(options.store);
  }

  /** As far as is known: `precision` may ask for more. */
  get neededRuns(): number {
    return this.#curves.reduce((total, { points, runs }) => total + points.length * runs, 0);
  }

  /** The next round, seed by seed: an interrupted campaign has something of every point. */
  missingTasks(): Task[] {
    const tasks = new Map<string, Task>();
    for (const curve of this.#curves) {
      this.#raiseRuns(curve);
      for (const { scenario } of curve.points)
        for (let seed = 1; seed <= curve.runs; seed++) {
          const key = this.#keyOf({ scenario, seed });
          if (this.store.get(key) === undefined) tasks.set(key, { scenario, seed });
        }
    }
    return [...tasks.values()].sort((one, other) => one.seed - other.seed);
  }

  async run(): Promise<ExperimentResult[]> {
    const { workers, runner = inThreads(workers), signal, onProgress } = this.#options;
    signal?.throwIfAborted();
    for (let tasks = this.missingTasks(); tasks.length > 0; tasks = this.missingTasks()) {
      const total = this.madeRuns + tasks.length;
      const onOutcome = (index: number, outcome: Outcome): void => {
        const task = tasks[index];
        if (task !== undefined) this.#keep(task, outcome);
        onProgress?.(this.madeRuns / total);
      };
      await runner(tasks, onOutcome, signal);
      if (this.madeRuns < total) throw new Error(`${total - this.madeRuns} runs have no result`);
    }
    return this.#experiments.map((experiment) => {
      const curves = this.#curves.filter((curve) => curve.experiment === experiment);
      return resultOf(
        experiment,
        curves.flatMap((curve) => this.#runsOf(curve)),
      );
    });
  }

  #admit(scenario: Partial<Scenario>): void {
    const whole = scenarioOf(scenario);
    checkScenario(whole);
    const { policy } = whole;
    if (typeof policy !== 'string')
      throw new RangeError(`policy: expected the path of the file of ${policy.name}, which each run loads`);
    if (isPolicyFile(policy) && !existsSync(policy)) throw new RangeError(`policy: ${policy}: no such file`);
    if (isPolicyFile(policy) && !this.#policyCodes.has(policy))
      this.#policyCodes.set(policy, codeHash(resolve(policy)));
    const named = { ...whole, policy: this.#policyCodes.get(policy) ?? policy };
    this.#scenarioHashes.set(scenario, hashOf([this.code, canonical(named)]));
  }

  #keyOf({ scenario, seed }: Task): string {
    return `${this.#scenarioHashes.get(scenario) ?? ''}-${seed}`;
  }

  #keep(task: Task, outcome: Outcome): void {
    const { policy } = task.scenario;
    const policyCode = isPolicyFile(policy) ? codeHash(resolve(policy)) : undefined;
    if (isPolicyFile(policy) && policyCode !== this.#policyCodes.get(policy))
      throw new Error(`${policy} has changed while it was simulated: start again`);
    const { version } = this.#options;
    const endedAt = new Date().toISOString();
    this.store.add({
      key: this.#keyOf(task),
      ...task,
      ...outcome,
      code: this.code,
      policyCode,
      version,
      endedAt,
    });
    this.madeRuns++;
  }

  #runsOf({ points, runs }: Curve): Results[][] {
    const seeds = Array.from({ length: runs }, (_, index) => index + 1);
    return points.map(({ scenario }) =>
      seeds.flatMap((seed) => this.store.get(this.#keyOf({ scenario, seed })) ?? []),
    );
  }

  /** Decides only on whole rounds, so that an interruption changes nothing. */
  #raiseRuns(curve: Curve): void {
    const { points, precision } = curve;
    while (precision !== undefined) {
      const runs = this.#runsOf(curve);
      if (runs.some(({ length }) => length < curve.runs)) return;
      const needed = Math.max(
        ...points.map(({ scenario }, index) => neededRuns(runs[index] ?? [], scenario, precision)),
      );
      if (needed <= curve.runs) return;
      curve.runs = needed;
    }
  }
}

function curvesOf(experiment: Experiment, options: RepetitionOptions): Curve[] {
  const { precision, repetitions = precision === undefined ? experiment.repetitions : undefined } = options;
  if (repetitions !== undefined && !(Number.isInteger(repetitions) && repetitions > 0))
    throw new RangeError(`repetitions: expected a whole number from 1, got ${shown(repetitions)}`);
  const points = pointsOf(experiment);
  if (points.length === 0)
    throw new RangeError(`${experiment.name}: expected a value for each varied parameter`);
  const { length } = experiment.x.levels;
  return Array.from({ length: points.length / length }, (_, index) => ({
    experiment,
    points: points.slice(index * length, (index + 1) * length),
    precision: repetitions === undefined ? (precision ?? 0.01) : undefined,
    runs: repetitions ?? fewestRuns,
  }));
}

/** The same text for the same values, in whatever order they were written. */
function canonical(value: unknown): string {
  if (typeof value !== 'object' || value === null) return String(value);
  const entries = Object.entries(value).map(([name, each]) => `${name}:${canonical(each)}`);
  return `{${entries.sort().join()}}`;
}

/** Runs all points of an experiment. The number of workers changes nothing but the time that it takes. */
export async function runExperiment(
  experiment: Experiment,
  options: RunOptions = {},
): Promise<ExperimentResult> {
  const [result = resultOf(experiment, [])] = await new Campaign([experiment], options).run();
  return result;
}
