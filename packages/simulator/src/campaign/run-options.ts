import type { ExperimentResult } from '../experiment-result.ts';
import type { RepetitionOptions } from '../repetitions.ts';
import type { Runner } from './task.ts';

/** Options of {@link runExperiment} and {@link Campaign}. */
export interface RunOptions extends RepetitionOptions {
  /** The number of worker threads. Default: one for each processor. */
  readonly workers?: number;
  /** Executes the runs in place of worker threads. Runs that check a custom policy are still repeated in threads. */
  readonly runner?: Runner;
  /** The path of a file that caches the result of every run. Cached runs are not repeated. */
  readonly store?: string;
  /** The program's version, which is stored with each run. */
  readonly version?: string;
  /** Aborts the campaign, whose promise then rejects. */
  readonly signal?: AbortSignal;
  /** Gets the share that is done, from 0 to 1. It can fall when results turn out to vary more than expected. */
  readonly onProgress?: (share: number) => void;
  /**
   * Called once for each experiment, as soon as it is complete. With this option, the runs of one experiment start before those of the next. An
   * experiment with a policy file is complete only at the campaign's end, when the policy has been checked.
   */
  readonly onResult?: (result: ExperimentResult) => void;
  /** Called for each point at which a run fails. The other points are finished, and the point gets a `failure`. Without this, the promise is rejected. */
  readonly onFailure?: (text: string, stack: string) => void;
  /** Receives warnings about discarded stored runs, non-deterministic policies and stalled runs. Default: `process.emitWarning`. */
  readonly onWarning?: (text: string) => void;
  /** A run of a custom policy in a thread fails if its virtual time stands still for this long. Default: never. */
  readonly stallTimeoutMs?: number;
}

const known: Readonly<Record<keyof RunOptions, true>> = {
  repetitions: true,
  precision: true,
  workers: true,
  runner: true,
  store: true,
  version: true,
  signal: true,
  onProgress: true,
  onResult: true,
  onFailure: true,
  onWarning: true,
  stallTimeoutMs: true,
};

/** @throws RangeError for an unknown option, since a misspelt `repetitions` would silently give other results */
export function checkRunOptions(options: RunOptions): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || Object.hasOwn(known, name)) continue;
    throw new RangeError(
      `there is no option '${name}'. Remove it, or use one of ${Object.keys(known).join(', ')}.`,
    );
  }
}
