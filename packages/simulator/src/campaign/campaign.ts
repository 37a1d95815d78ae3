import { parametersOf, pointsOf } from '../experiment.ts';
import type { Experiment, Point } from '../experiment.ts';
import { resultOf } from '../experiment-result.ts';
import type { ExperimentResult } from '../experiment-result.ts';
import { checkScenario } from '../parameters.ts';
import { fewestRuns, mostRepetitions, neededRuns } from '../repetitions.ts';
import type { RepetitionOptions } from '../repetitions.ts';
import { isPolicyFile, scenarioOf } from '../scenario.ts';
import type { Scenario } from '../scenario.ts';
import { workerFile } from '../simulation-thread.ts';
import type { Results } from '../statistics.ts';
import { shown } from '../value-kinds.ts';
import { inThreads, stallNoticeMs } from '../worker-threads.ts';
import { codeHash, hashOf } from './code-files.ts';
import { PolicyChecks } from './policy-checks.ts';
import { PolicyCodes } from './policy-codes.ts';
import { repeatRuns } from './repeat-check.ts';
import { checkRunOptions } from './run-options.ts';
import type { RunOptions } from './run-options.ts';
import { RunStore } from './run-store.ts';
import { toJson } from './task.ts';
import type { Failure, Outcome, Runner, Task } from './task.ts';

/** Points that get the same number of runs, so that their line has no steps from that. */
interface Curve {
  readonly experiment: Experiment;
  readonly points: readonly Point[];
  /** Undefined if the number of runs is fixed. */
  readonly precision: number | undefined;
  runs: number;
}

const mostRuns = 500_000;

/**
 * Runs several experiments, and skips the runs that its store already has. Results do not depend on where or in which order the runs
 * execute.
 */
export class Campaign {
  /** Hash of the simulator's code. */
  readonly code = codeHash(workerFile);
  readonly store: RunStore;
  /** Runs that this campaign has added. */
  madeRuns = 0;
  readonly #experiments: readonly Experiment[];
  readonly #options: RunOptions;
  readonly #curves: readonly Curve[];
  readonly #threads: Runner;
  readonly #checks: PolicyChecks;
  readonly #policyCodes = new PolicyCodes();
  /** By the hash of the scenario. */
  readonly #failures = new Map<string | undefined, string>();
  readonly #scenarioHashes = new Map<Partial<Scenario>, string>();
  /** The runs of the current round for which each experiment still waits. Empty without `onResult`. */
  readonly #pendingKeys = new Map<Experiment, Set<string>>();
  readonly #results = new Map<Experiment, ExperimentResult>();

  /** @throws RangeError for an unknown option, or a point that cannot be simulated, before anything runs */
  constructor(experiments: readonly Experiment[], options: RunOptions = {}) {
    checkRunOptions(options);
    this.#experiments = experiments;
    this.#options = options;
    this.#curves = experiments.flatMap((experiment) => curvesOf(experiment, options));
    if (this.neededRuns > mostRuns)
      throw new RangeError(`expected at most ${mostRuns} runs in a campaign, got ${this.neededRuns}`);
    for (const { points } of this.#curves) for (const { scenario } of points) this.#admit(scenario);
    this.store = new RunStore(options.store);
    const {
      workers,
      signal,
      stallTimeoutMs = Infinity,
      onWarning = (text: string) => process.emitWarning(text),
    } = options;
    const onStall = (task: Task): void =>
      onWarning(`${this.#nameOf(task)} has stood still for ${stallNoticeMs / 1_000} s`);
    this.#threads = inThreads(workers, { stallTimeoutMs, onStall });
    this.#checks = new PolicyChecks(
      (task) => this.store.entriesOf(this.#keyOf(task)),
      (runs) => repeatRuns(runs, this.#threads, signal),
      onWarning,
    );
  }

  /** The number of runs planned so far; `precision` may ask for more. */
  get neededRuns(): number {
    return this.#curves.reduce((total, { points, runs }) => total + points.length * runs, 0);
  }

  /** The next round, seed by seed: an interrupted campaign has something of every point. */
  missingTasks(): Task[] {
    return this.#missingTasksOf(this.#curves);
  }

  /**
   * Executes the missing runs, and resolves with one result for each experiment. It rejects if a run fails and `onFailure` is not set,
   * or if `signal` is aborted.
   */
  async run(): Promise<ExperimentResult[]> {
    const { runner = this.#threads, signal, onProgress } = this.#options;
    signal?.throwIfAborted();
    this.#results.clear();
    await this.#checks.checkStored(this.#possibleTasks());
    // `missingTasks` may have raised them by runs that have just been discarded.
    for (const curve of this.#curves) if (curve.precision !== undefined) curve.runs = fewestRuns;
    let ended = 0;
    for (let tasks = this.#startRound(); tasks.length > 0; tasks = this.#startRound()) {
      const total = ended + tasks.length;
      const onOutcome = (index: number, outcome: Outcome | Failure): void => {
        const task = tasks[index];
        if (task === undefined) return;
        if ('failure' in outcome) this.#fail(task, outcome);
        else this.#keep(task, outcome);
        ended++;
        onProgress?.(ended / total);
        for (const [experiment, keys] of this.#pendingKeys)
          if (keys.delete(this.#keyOf(task)) && keys.size === 0) this.#finishIfComplete(experiment);
      };
      await runner(tasks, onOutcome, signal);
      if (ended < total) throw new Error(`${total - ended} runs have no result`);
    }
    const points = this.#curves.flatMap((curve) => curve.points);
    for (const [policy, failure] of await this.#checks.checkMade())
      for (const { scenario } of points)
        if (scenario.policy === policy) this.#fail({ scenario, seed: 1 }, failure);
    return this.#experiments.map((experiment) => this.#finish(experiment));
  }

  /** All experiments share one call of the runner, because each call may wait for machines in Slurm's queue. */
  #startRound(): Task[] {
    if (this.#options.onResult === undefined) return this.missingTasks();
    const tasks = this.#experiments.flatMap((experiment) => {
      const missing = this.#missingTasksOf(this.#curvesOf(experiment));
      this.#pendingKeys.set(experiment, new Set(missing.map((task) => this.#keyOf(task))));
      if (missing.length === 0) this.#finishIfComplete(experiment);
      return missing;
    });
    return this.#withoutDuplicates(tasks);
  }

  #missingTasksOf(curves: readonly Curve[]): Task[] {
    const needed = curves.flatMap((curve) => {
      this.#raiseRuns(curve);
      return curve.points.flatMap(({ scenario }) =>
        seedsUpTo(curve.runs).map((seed) => ({ scenario, seed })),
      );
    });
    const missing = needed.filter(
      (task) => (this.#failureAt(task.scenario) ?? this.#checks.trusted(task)) === undefined,
    );
    return this.#withoutDuplicates(missing).sort((one, other) => one.seed - other.seed);
  }

  /** Different points can have the same scenario. */
  #withoutDuplicates(tasks: readonly Task[]): Task[] {
    return [...new Map(tasks.map((task) => [this.#keyOf(task), task])).values()];
  }

  #curvesOf(experiment: Experiment): Curve[] {
    return this.#curves.filter((curve) => curve.experiment === experiment);
  }

  #finishIfComplete(experiment: Experiment): void {
    const curves = this.#curvesOf(experiment);
    const awaitsPolicyCheck = curves.some(({ points }) =>
      points.some(({ scenario }) => isPolicyFile(scenario.policy)),
    );
    // `precision` may ask for another round.
    if (!awaitsPolicyCheck && this.#missingTasksOf(curves).length === 0) this.#finish(experiment);
  }

  #finish(experiment: Experiment): ExperimentResult {
    const known = this.#results.get(experiment);
    if (known !== undefined) return known;
    const curves = this.#curvesOf(experiment);
    const result = resultOf(
      experiment,
      curves.flatMap((curve) => this.#runsOf(curve)),
      curves.flatMap((curve) => curve.points.map(({ scenario }) => this.#failureAt(scenario))),
    );
    this.#results.set(experiment, result);
    this.#options.onResult?.(result);
    return result;
  }

  #admit(scenario: Partial<Scenario>): void {
    const whole = scenarioOf(scenario);
    checkScenario(whole);
    const { policy } = whole;
    if (typeof policy !== 'string')
      throw new RangeError(`policy: expected the path of the file of ${policy.name}, which each run loads`);
    const named = { ...whole, policy: isPolicyFile(policy) ? this.#policyCodes.nameOf(policy) : policy };
    this.#scenarioHashes.set(scenario, hashOf([this.code, canonical(named)]));
  }

  #keyOf({ scenario, seed }: Task): string {
    return `${this.#scenarioHashes.get(scenario) ?? ''}-${seed}`;
  }

  /** The runs of policy files that may be needed, however `precision` decides. */
  #possibleTasks(): Task[] {
    return this.#curves.flatMap(({ points, precision, runs }) => {
      const seeds = seedsUpTo(precision === undefined ? runs : mostRepetitions);
      const custom = points.filter(({ scenario }) => isPolicyFile(scenario.policy));
      return custom.flatMap(({ scenario }) => seeds.map((seed) => ({ scenario, seed })));
    });
  }

  #keep(task: Task, outcome: Outcome): void {
    const { policy } = task.scenario;
    this.store.add({
      key: this.#keyOf(task),
      ...task,
      ...outcome,
      code: this.code,
      policyCode: isPolicyFile(policy) ? this.#policyCodes.unchangedHash(policy) : undefined,
      campaign: this.#checks.campaign,
      version: this.#options.version,
      endedAt: new Date().toISOString(),
    });
    this.#checks.made({ task, ...outcome });
    this.madeRuns++;
  }

  /** A failure is not stored, so the next campaign tries again. */
  #fail(task: Task, { failure, stack }: Failure): void {
    if (this.#failureAt(task.scenario) !== undefined) return;
    const { onFailure } = this.#options;
    if (onFailure === undefined) {
      const error = new Error(`${failure}, in the run of ${toJson(task.scenario)} with seed ${task.seed}`);
      throw stack === '' ? error : Object.assign(error, { stack: `${String(error)}\n${stack}` });
    }
    this.#failures.set(this.#scenarioHashes.get(task.scenario), failure);
    onFailure(`${this.#nameOf(task)} has failed: ${failure}`, stack);
  }

  #failureAt(scenario: Partial<Scenario>): string | undefined {
    return this.#failures.get(this.#scenarioHashes.get(scenario));
  }

  /** `study: the run of policy=./mine.mjs, users=10 with seed 1` */
  #nameOf({ scenario, seed }: Task): string {
    const [name = ''] = this.#curves.flatMap(({ experiment, points }) => {
      const place = points.find((point) => point.scenario === scenario)?.place;
      const values = place?.map((value, index) => `${parametersOf(experiment)[index]?.name}=${value}`);
      return values === undefined ? [] : `${experiment.name}: the run of ${values.join(', ')}`;
    });
    return `${name} with seed ${seed}`;
  }

  /** A failed point has none: the seeds that happened to pass are no fair sample. */
  #runsOf({ points, runs }: Curve): Results[][] {
    return points.map(({ scenario }) =>
      this.#failureAt(scenario) === undefined
        ? seedsUpTo(runs).flatMap((seed) => this.#checks.trusted({ scenario, seed })?.results ?? [])
        : [],
    );
  }

  /** Decides only on whole rounds, so that an interruption changes nothing. */
  #raiseRuns(curve: Curve): void {
    const { precision } = curve;
    const points = curve.points.filter(({ scenario }) => this.#failureAt(scenario) === undefined);
    while (precision !== undefined) {
      const runs = this.#runsOf({ ...curve, points });
      if (runs.some(({ length }) => length < curve.runs)) return;
      const needed = Math.max(
        ...points.map(({ scenario }, index) => neededRuns(runs[index] ?? [], scenario, precision)),
      );
      if (needed <= curve.runs) return;
      curve.runs = needed;
    }
  }
}

function seedsUpTo(last: number): number[] {
  return Array.from({ length: last }, (_, index) => index + 1);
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

/**
 * Simulates every point of an experiment with repeated runs, in worker threads by default. Results do not depend on the number of
 * workers. With `store`, an interrupted experiment resumes from its finished runs.
 * @throws `RangeError` for a point that cannot be simulated, before anything runs.
 * @throws `Error` if a run fails and `onFailure` is not set, or if `signal` is aborted.
 * @example
 * ```ts
 * import { runExperiment, studyOf, writeTable } from 'rserpool/simulator';
 *
 * const experiment = studyOf('policies', {
 *   vary: { policy: ['round-robin', 'least-used'], targetUtilization: [0.3, 0.6] },
 * });
 * const result = await runExperiment(experiment, { repetitions: 3 });
 * console.log(writeTable(result, []));
 * ```
 */
export async function runExperiment(
  experiment: Experiment,
  options: RunOptions = {},
): Promise<ExperimentResult> {
  const [result = resultOf(experiment, [])] = await new Campaign([experiment], options).run();
  return result;
}
