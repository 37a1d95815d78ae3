import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { setImmediate as breathe } from 'node:timers/promises';
import { wrongInput } from '../errors.ts';
import type { Job } from '../jobs/job-queue.ts';
import { resultPaths, tableFormat } from '../jobs/job-results.ts';
import type { ResultStyle } from '../jobs/job-results.ts';
import { checkedInput } from '../jobs/plan-jobs.ts';
import { readJobLog } from './job-log-file.ts';
import { ResultNames } from './result-names.ts';

/** Jobs that are checked and counted before the first one starts. Looking at more would keep it waiting. */
const maxPreviewedJobs = 50_000;

export interface PlanOptions {
  readonly directory: string;
  readonly basefiles: readonly string[];
  readonly signal: AbortSignal;
  readonly jobLog?: string | undefined;
  /** Jobs that the log knows as failed do not run again. */
  readonly skipsFailed?: boolean | undefined;
  readonly results?: string | undefined;
  readonly resultStyle?: ResultStyle | undefined;
}

/** The jobs that are still to do. Everything throws RSerPoolError invalid-argument for a job that could not have a result. */
export class JobPlan implements AsyncIterable<Job> {
  readonly names = new ResultNames();
  /** Jobs that an earlier run has done, as far as they have been read. */
  skipped = 0;
  readonly #jobs: Iterable<Job> | AsyncIterable<Job>;
  readonly #options: PlanOptions;
  readonly #isNumbered: boolean;

  /** @param returns with their placeholders */
  constructor(jobs: Iterable<Job> | AsyncIterable<Job>, returns: readonly string[], options: PlanOptions) {
    this.#jobs = jobs;
    this.#options = options;
    this.#isNumbered = [...returns, options.results ?? ''].some((path) => path.includes('{#}'));
    this.#checkInputs(options.basefiles);
  }

  /** Finds mistakes before anything runs, if the jobs can be read twice. @returns their number, unless they are very many */
  async preview(): Promise<number | undefined> {
    let count = 0;
    for await (const { inputs } of this) {
      this.#checkInputs(inputs);
      if (++count > maxPreviewedJobs) return undefined;
    }
    return count;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Job> {
    const { jobLog, skipsFailed, signal } = this.#options;
    const isDone = readJobLog(jobLog, { skipsFailed, isNumbered: this.#isNumbered });
    let [read, skipped] = [0, 0];
    for await (const job of this.#jobs) {
      if (++read % 1_000 === 0) await breathe(undefined, { signal }); // for sessions and Ctrl+C
      this.checkResults(job);
      if (isDone(job)) {
        this.names.keep(job);
        this.skipped = Math.max(this.skipped, ++skipped);
      } else yield job;
    }
  }

  checkResults(job: Job): void {
    const { results, resultStyle } = this.#options;
    if (results === undefined || tableFormat(results) !== undefined) return;
    try {
      const { stdout, stderr, seq } = (resultStyle?.paths ?? resultPaths)(results, job);
      // Beside a file, `a.err` can be the output of another job.
      const taken = (stdout.endsWith('/stdout') ? [stdout] : [stdout, stderr, seq]).find(
        (path) => !this.names.claim(path, job),
      );
      if (taken !== undefined)
        throw new Error(
          `--results: job ${job.seq} would overwrite ${taken} of another job; put {} or {#} into the name`,
        );
    } catch (thrown) {
      throw wrongInput(thrown);
    }
  }

  #checkInputs(paths: readonly string[]): void {
    try {
      const missing = paths.find((path) => !existsSync(resolve(this.#options.directory, checkedInput(path))));
      if (missing !== undefined) throw new Error(`no such file: ${missing}`);
    } catch (thrown) {
      throw wrongInput(thrown);
    }
  }
}
