// Finds orphans: jobs that a job log has, and the command line no longer makes.
//
// A log may serve several command lines, and lists of values may shrink, so an orphan that has succeeded is only mentioned. One that has
// failed stops the run, which would otherwise report success for unfinished work.
import { statSync } from 'node:fs';
import { setImmediate as breathe, setTimeout as sleep } from 'node:timers/promises';
import { wrongInput } from '../errors.ts';
import { isMangled, loggedForms, loggedJob } from '../jobs/job-log.ts';
import type { LoggedJob } from '../jobs/job-log.ts';
import type { Job } from '../jobs/job-queue.ts';
import { readJobLog } from './job-log-file.ts';
import type { PlanOptions } from './job-plan.ts';
import { printable } from './log-findings.ts';
import { TextTable } from './text-table.ts';

/** How far a stream is read before its first job runs. Its writer may wait for results, so the end may never come. */
const lookAhead = { ms: 1_000, jobs: 50_000 };
const maxNamedJobs = 10;

type Jobs = Iterable<Job> | AsyncIterable<Job>;
type Options = Pick<PlanOptions, 'jobLog' | 'skipsFailed' | 'signal' | 'tell'>;

/**
 * The same jobs, checked against the log that the run continues. Iterating throws RSerPoolError invalid-argument for a failed orphan: before
 * the first job, or after the last one if they come from a slow or very long stream.
 * @param canRepeat whether `jobs` can be iterated twice
 */
export function withLogCheck(jobs: Jobs, canRepeat: boolean, options: Options): Jobs {
  const { jobLog } = options;
  if (jobLog === undefined) return jobs;
  const log = statSync(jobLog, { throwIfNoEntry: false });
  if (log?.isFile() !== true || log.size === 0) return jobs;
  return checkedJobs(jobs, canRepeat, new Orphans(jobLog, options), options.signal);
}

async function* checkedJobs(
  jobs: Jobs,
  canRepeat: boolean,
  orphans: Orphans,
  signal: AbortSignal,
): AsyncGenerator<Job> {
  async function* read(): AsyncGenerator<Job, undefined> {
    for await (const job of jobs) {
      orphans.onJob(job);
      yield job;
    }
    orphans.onEnd();
  }
  const isInDoubt = (): boolean => orphans.hasFailed;
  if (canRepeat) await skipWhile(read(), isInDoubt, signal);
  yield* isInDoubt() ? heldBack(read(), isInDoubt) : read();
}

async function skipWhile(
  jobs: AsyncGenerator<Job, undefined>,
  goesOn: () => boolean,
  signal: AbortSignal,
): Promise<void> {
  for (let count = 1; goesOn() && (await jobs.next()).done !== true; count++)
    if (count % 1_000 === 0) await breathe(undefined, { signal }); // for Ctrl+C
  await jobs.return(undefined);
}

/** Holds the first jobs back while `mustHold` says so, within {@link lookAhead}. An error in that time drops them. */
async function* heldBack(jobs: AsyncGenerator<Job, undefined>, mustHold: () => boolean): AsyncGenerator<Job> {
  const held: Job[] = [];
  let next = jobs.next();
  let result: IteratorResult<Job, undefined> | undefined = await next;
  const timeUp = sleep(lookAhead.ms, undefined, { ref: false });
  while (result?.done === false && mustHold() && held.length < lookAhead.jobs) {
    held.push(result.value);
    next = jobs.next();
    result = await Promise.race([next, timeUp]);
  }
  yield* held;
  const { value: job } = await next;
  if (job !== undefined) yield job;
  yield* jobs;
}

/** The jobs of a log that the command line has not made so far. */
class Orphans {
  readonly #jobLog: string;
  readonly #tell: Options['tell'];
  /** The commands that were made, in each form that a log may have. */
  readonly #made = new TextTable();
  /** By command: the orphans whose last attempt has failed. Empty if the run does not repeat failed jobs. */
  readonly #failed = new Map<string, LoggedJob>();
  /** The commands of `#failed`, by their numbers. */
  readonly #failedAt = new Map<number, string[]>();

  constructor(jobLog: string, { skipsFailed = false, tell }: Options) {
    this.#jobLog = jobLog;
    this.#tell = tell;
    if (skipsFailed) return;
    for (const line of this.#lines())
      if (line.hasSucceeded) this.#failed.delete(line.command);
      else this.#failed.set(line.command, line);
    for (const { seq, command } of this.#failed.values()) {
      const commands = this.#failedAt.get(seq) ?? [];
      commands.push(command);
      this.#failedAt.set(seq, commands);
    }
  }

  get hasFailed(): boolean {
    return this.#failed.size > 0;
  }

  onJob(job: Job): void {
    for (const command of loggedForms(job)) {
      this.#made.set(command, 0);
      this.#failed.delete(command);
    }
    for (const command of this.#failedAt.get(job.seq) ?? [])
      if (this.#failed.has(command) && hasValuesOf(job, command)) this.#failed.delete(command);
  }

  /** The command line has made all its jobs. @throws RSerPoolError invalid-argument if a failed job was not among them */
  onEnd(): void {
    if (this.hasFailed) throw wrongInput(failedText(this.#jobLog, [...this.#failed.values()]));
    let first: LoggedJob | undefined;
    let count = 0;
    const counted = new TextTable();
    for (const line of this.#lines()) {
      if (this.#made.has(line.command) || counted.has(line.command)) continue;
      counted.set(line.command, 0);
      first ??= line;
      count++;
    }
    if (first === undefined) return;
    const example = `${count === 1 ? '' : 'for example '}${jobText(first)}`;
    this.#tell(
      `${this.#jobLog} also has ${countText(count, 'job')} that this command line does not make: ${example}`,
    );
  }

  /** `JobHistory` tells of the lines that cannot be read. */
  *#lines(): Generator<LoggedJob> {
    for (const text of readJobLog(this.#jobLog, () => undefined)) {
      const line = loggedJob(text);
      if (line !== undefined && !isMangled(text)) yield line;
    }
  }
}

/**
 * Whether another command has the values of a job, in the same order. With the job's number, it is then the same job before its user
 * corrected the command. Words are compared, since quotes and placeholders such as `{.}` change the text of a value.
 */
function hasValuesOf(job: Job, otherCommand: string): boolean {
  const valueWords = new Set(job.values.flatMap(wordsOf));
  const wanted = wordsOf(job.command).filter((word) => valueWords.has(word));
  let found = 0;
  for (const word of wordsOf(otherCommand)) if (word === wanted[found]) found++;
  return found === wanted.length && (found > 0 || job.values.length === 0);
}

const wordsOf = (text: string): readonly string[] => text.match(/[\p{L}\p{N}_]+/gu) ?? [];

function failedText(jobLog: string, failed: readonly LoggedJob[]): string {
  const named = failed.toSorted((a, b) => a.seq - b.seq).slice(0, maxNamedJobs);
  return [
    `--joblog: ${jobLog} has ${countText(failed.length, 'failed job')} that this command line does not make, and so would not repeat:`,
    ...named.map((line) => `  ${jobText(line)}`),
    ...(failed.length > named.length ? [`  and ${failed.length - named.length} more`] : []),
    'To repeat such jobs, add their values to the command line. To give them up, delete their lines from the log, or use another --joblog',
  ].join('\n');
}

const jobText = ({ seq, command }: LoggedJob): string => `job ${seq}: ${printable(command)}`;

const countText = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
