import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { setImmediate as breathe } from 'node:timers/promises';
import { wrongInput } from '../errors.ts';
import type { Job } from '../engine/job-queue.ts';
import { resultPaths, tableFormat } from '../engine/job-results.ts';
import { checkedInput } from '../job-paths.ts';
import { returnedPaths } from '../return-patterns.ts';
import { isSkipped } from './job-history.ts';
import type { JobHistory } from './job-history.ts';
import { LogFindings } from './log-findings.ts';
import { ResultNames } from './result-names.ts';

/** Jobs that are checked and counted before the first one starts. Looking at more would keep it waiting, and they stay in memory. */
const maxPreviewed = { jobs: 50_000, commandLength: 16 * 2 ** 20 };
/** The end of a stream of values may be hours away, so the run says earlier what it has skipped so far. */
const tellAfterJobs = 500;

export interface PlanOptions {
  readonly directory: string;
  readonly basefiles: readonly string[];
  readonly signal: AbortSignal;
  readonly tell: (text: string) => void;
  readonly jobLog?: string | undefined;
  /** Jobs that the log knows as failed do not run again. */
  readonly skipsFailed?: boolean | undefined;
  /** Follows the message that jobs run again because something has changed. */
  readonly changeAdvice?: string | undefined;
  readonly results?: string | undefined;
}

/** The jobs that are still to do. Everything throws RSerPoolError invalid-argument for a job that could not have a result. */
export class JobPlan implements AsyncIterable<Job> {
  readonly names = new ResultNames();
  /** Jobs that an earlier run has done, as far as they have been read. */
  skipped = 0;
  readonly #options: PlanOptions;
  readonly #history: JobHistory | undefined;
  readonly #findings: LogFindings;
  readonly #remaining: AsyncGenerator<Job, undefined>;
  /** The next one is taken from the end. */
  #previewed: Job[] = [];

  constructor(
    jobs: Iterable<Job> | AsyncIterable<Job>,
    history: JobHistory | undefined,
    options: PlanOptions,
  ) {
    this.#options = options;
    this.#history = history;
    this.#findings = new LogFindings(options.jobLog ?? '', options.tell);
    this.#remaining = this.#remainingOf(jobs);
    this.#checkInputs(options.basefiles);
  }

  /** Finds mistakes before anything runs. @returns the number of jobs, unless they are very many */
  async preview(): Promise<number | undefined> {
    const jobs: Job[] = [];
    let count: number | undefined;
    for (let length = 0; jobs.length <= maxPreviewed.jobs && length <= maxPreviewed.commandLength;) {
      const { value: job } = await this.#remaining.next();
      if (job === undefined) {
        count = jobs.length;
        break;
      }
      this.#checkInputs(job.inputs);
      jobs.push(job);
      length += job.command.length;
    }
    this.#previewed = jobs.reverse();
    this.tellFindings();
    return count;
  }

  /** Can be used once. */
  async *[Symbol.asyncIterator](): AsyncGenerator<Job> {
    const { signal } = this.#options;
    for (let job = this.#previewed.pop(); job !== undefined; job = this.#previewed.pop()) {
      if (this.#previewed.length % 1_000 === 999) await breathe(undefined, { signal });
      yield job;
    }
    let count = 0;
    for await (const job of this.#remaining) {
      if (++count === tellAfterJobs) this.tellFindings();
      yield job;
    }
    this.tellFindings();
  }

  /** Whether an earlier run has done the job. Each job is asked about once. */
  async skips(job: Job): Promise<boolean> {
    const finding = await this.#history?.check(job);
    if (finding === undefined) return false;
    this.#findings.add(finding);
    if (!isSkipped(finding)) return false;
    const { directory } = this.#options;
    // Jobs can share a folder, in which one that runs again may replace its own files.
    const recorded = 'results' in finding ? finding.results : undefined;
    const returns =
      recorded ?? (job.patterns && job.returns.flatMap((name) => returnedPaths(directory, job, name)));
    this.names.keep(returns === undefined ? job : { ...job, returns });
    this.skipped++;
    return true;
  }

  /** Says how many jobs were skipped or run again since the last time, and why. */
  tellFindings(): void {
    this.#findings.tell(this.#options.changeAdvice);
  }

  async *#remainingOf(jobs: Iterable<Job> | AsyncIterable<Job>): AsyncGenerator<Job, undefined> {
    const { signal } = this.#options;
    let read = 0;
    for await (const job of jobs) {
      if (++read % 1_000 === 0) await breathe(undefined, { signal }); // for sessions and Ctrl+C
      this.checkResults(job);
      if (this.#history === undefined || !(await this.skips(job))) yield job;
    }
    return undefined;
  }

  checkResults(job: Job): void {
    const { results } = this.#options;
    if (results === undefined || tableFormat(results) !== undefined) return;
    try {
      const { stdout, stderr, seq } = resultPaths(results, job);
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
