import { availableParallelism } from 'node:os';
import { verdictOf } from '../known-failures.ts';
import { WorkerProcess } from './worker-process.ts';

/** Options that all hunts have, with their defaults. */
export const huntOptions = {
  seeds: { type: 'string', default: '2000' },
  from: { type: 'string', default: '1' },
  workers: { type: 'string', default: String(Math.min(8, availableParallelism())) },
  all: { type: 'boolean', default: false },
  seed: { type: 'string' },
  trace: { type: 'boolean', default: false },
} as const;

/** What a worker is asked to run. */
export interface SeedTask {
  readonly worlds:
    'mixed' | 'partitions' | 'sctp' | 'calls' | 'commits' | 'steps' | 'named' | 'protection' | 'overload';
  readonly seed: number;
  /** Mixed worlds: minutes with faults; calls, commits, steps and named sessions: seconds; SCTP: a factor. */
  readonly length: number;
  /** Run it a second time: both runs must be alike to the byte. */
  readonly twice: boolean;
}

/** What a worker answers. */
export type SeedOutcome<R> =
  { readonly ok: true; readonly seed: number; readonly result: R } | ({ readonly ok: false } & SeedFailure);

export interface SeedFailure {
  readonly seed: number;
  readonly invariant: string;
  readonly message: string;
  /** Virtual time; 0 if it has none. */
  readonly timeMs: number;
}

export interface SeedRun<R> {
  readonly worlds: SeedTask['worlds'];
  /** A module that each worker loads before any other. */
  readonly preload?: URL;
  readonly workers: number;
  readonly length: number;
  /** Continue after a failure. */
  readonly all: boolean;
  /** After this time no further seed starts. Default: Infinity. */
  readonly limitMs?: number;
  readonly onResult: (result: R) => void;
  /** How to see what happened: a command, or the address of a page. */
  readonly showing: (failure: SeedFailure) => string;
}

/** Every 50th seed is run twice. */
const twiceEvery = 50;
const progressEvery = 100;

/**
 * Runs worlds in processes of their own, one seed after the other. Tells of its progress and of failures on standard error.
 * @returns the seeds whose result contradicts known-failures.ts
 */
export async function runSeeds<R>(seeds: readonly number[], run: SeedRun<R>): Promise<SeedFailure[]> {
  const { worlds, all, limitMs = Infinity, length } = run;
  const program = new URL('seed-worker.ts', import.meta.url);
  const preload = run.preload === undefined ? [] : [`--import=${run.preload.href}`];
  const startedMs = performance.now();
  let next = 0;
  let done = 0;
  const failures: SeedFailure[] = [];
  const nextSeed = (): number | undefined =>
    (all || failures.length === 0) && performance.now() - startedMs < limitMs ? seeds[next++] : undefined;
  const work = async (): Promise<void> => {
    // A world makes some 80 MB, most of it short-lived.
    const worker = new WorkerProcess<SeedTask, SeedOutcome<R>>(
      program,
      '--max-semi-space-size=64',
      ...preload,
    );
    for (let seed = nextSeed(); seed !== undefined; seed = nextSeed()) {
      const outcome = await worker.ask({ worlds, seed, length, twice: seed % twiceEvery === 0 });
      if (outcome.ok) run.onResult(outcome.result);
      const failure = unexpectedIn(worlds, outcome);
      if (failure !== undefined) {
        failures.push(failure);
        process.stderr.write(
          `seed ${seed}: ${failure.invariant}\n  ${failure.message}\n  ${run.showing(failure)}\n`,
        );
      }
      done += 1;
      if (done % progressEvery === 0) process.stderr.write(`${done} of ${seeds.length} seeds\n`);
    }
    worker.end();
  };
  await Promise.all(Array.from({ length: run.workers }, work));
  return failures;
}

/** Mentions a known failure on standard error. @returns undefined if the list expects this outcome */
function unexpectedIn(worlds: string, outcome: SeedOutcome<unknown>): SeedFailure | undefined {
  const { seed } = outcome;
  const verdict = verdictOf(worlds, seed, outcome.ok ? undefined : outcome.invariant);
  if (verdict.name === 'fixed')
    return { seed, invariant: 'list-is-current', message: verdict.advice, timeMs: 0 };
  if (outcome.ok) return undefined;
  const { invariant, message, timeMs } = outcome;
  if (verdict.name !== 'known-failure') return { seed, invariant, message, timeMs };
  process.stderr.write(`seed ${seed}: known failure of ${invariant}. ${verdict.cause}\n`);
  return undefined;
}

/** Runs one world in this process and prints its result, or how it failed. */
export async function runOne(run: () => object | Promise<object>): Promise<void> {
  try {
    print(JSON.stringify(await run()));
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`);
    process.exitCode = 1;
  }
}

export function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** From `first` to the one before `end`. */
export function seedRange(first: number, end: number): number[] {
  return Array.from({ length: end - first }, (_, index) => first + index);
}
