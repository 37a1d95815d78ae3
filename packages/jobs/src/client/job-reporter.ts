import { jobLogLine } from '../engine/job-log.ts';
import type { JobRecord } from '../engine/job-log.ts';
import type { Job, Outcome } from '../engine/job-queue.ts';
import type { Attempt, TakenAttempt } from './attempt.ts';
import { openJobLog } from './job-log-file.ts';
import type { JobOutput } from './job-output.ts';
import { markEnd } from './line-file.ts';
import type { RecordFile } from './line-file.ts';
import { LiveOutput } from './live-output.ts';
import type { LiveUnit } from './live-output.ts';
import { ResultFiles } from './result-files.ts';

export interface ReporterOptions {
  /** Print results in the order of the jobs. */
  readonly keepOrder: boolean;
  /** Print the values of a job before each line of its output. */
  readonly tag: boolean;
  readonly jobLog?: string | undefined;
  /** Keep the output of jobs there instead of printing it. */
  readonly results?: string | undefined;
  /** Print events as lines of JSON, with the output of jobs in them unless it goes to `results`. */
  readonly json?: boolean | undefined;
  /** Print the command of a job before its output. */
  readonly verbose?: boolean | undefined;
  /** Print the command of each attempt on standard error, when it begins. */
  readonly announces?: boolean | undefined;
  /** Print output while jobs run, unless it goes to `results` or into JSON. Bytes have neither tags nor an order. */
  readonly live?: LiveUnit | undefined;
  /** A tag also follows each carriage return, as in GNU parallel. Live lines always have that. */
  readonly tagsAfterReturn?: boolean | undefined;
  /** The descriptor of standard output, if that is a file. When the disk fills up, the part of a job's output that was written is removed. */
  readonly stdoutFile?: number | undefined;
  /** Rejects unless it has written everything. */
  readonly write: (to: 'stdout' | 'stderr', data: Uint8Array) => Promise<void>;
}

interface Result {
  readonly job: Job;
  readonly attempt: Attempt;
}

type Outputs = Pick<Attempt, 'host' | 'stdout' | 'stderr'>;

/** Whose fault it was that an attempt gave no result. */
const faults: Readonly<Record<Outcome, 'program' | 'machine' | 'nobody' | undefined>> = {
  succeeded: undefined,
  failed: 'program',
  'exceeded-time': 'program',
  'exceeded-memory': 'program',
  lost: 'machine',
  'gave-up': 'machine',
  returned: 'nobody',
};

/** Jobs that are named because they have left files that nobody has asked for. The others are counted. */
const maxNamedLeavers = 3;

/** Prints the output of jobs and writes their log. */
export class JobReporter {
  readonly #options: ReporterOptions;
  readonly #log: RecordFile | undefined;
  readonly #results: ResultFiles | undefined;
  /** With `keepOrder`, the jobs that are not printed yet, in their order. */
  readonly #order = new Set<Job>();
  /** Jobs that are over before their turn. */
  readonly #early = new Map<Job, Result>();
  readonly #live: LiveOutput | undefined;
  /** For `{%}`, by the standard output of the attempt. */
  readonly #slots = new WeakMap<JobOutput, number>();
  #printing = Promise.resolve();
  readonly #counts = { total: 0, succeeded: 0, failed: 0, repeated: 0 };
  #leavers = 0;

  constructor(jobs: readonly Job[], options: ReporterOptions) {
    const { jobLog, results, write, json = false } = options;
    const live = json || results !== undefined ? undefined : options.live;
    this.#options = { ...options, live, keepOrder: options.keepOrder && live !== 'byte' };
    if (live !== undefined)
      this.#live = new LiveOutput(live, {
        begin: (job, attempt) => this.#later(() => this.#printCommand(job, attempt)),
        print: (job, attempt, kind) => {
          this.#later(this.#take(job, attempt, kind));
          return this.#printing;
        },
      });
    for (const job of jobs) this.add(job);
    const log = jobLog === undefined ? undefined : openJobLog(jobLog);
    this.#log = log?.file;
    if (results !== undefined)
      this.#results = new ResultFiles(results, log?.isContinued ?? false, {
        print: (data) => write('stdout', data),
        tell: (text) => this.#later(() => this.#tell(text)),
      });
  }

  get counts(): Readonly<Record<'total' | 'succeeded' | 'failed' | 'repeated', number>> {
    return this.#counts;
  }

  /** One more job, the last one for now. */
  add(job: Job): void {
    this.#counts.total++;
    if (this.#options.keepOrder) this.#order.add(job);
  }

  started({ seq, command }: Job, host: string): void {
    if (this.#options.json === true) this.#later(() => this.#event('started', { job: seq, host, command }));
  }

  taken(job: Job, attempt: TakenAttempt): void {
    const { announces = false, keepOrder, write } = this.#options;
    const { command } = attempt.request;
    if ((job.commandAt ?? job.tagAt) !== undefined) this.#slots.set(attempt.stdout, attempt.slot);
    if (announces) this.#later(() => write('stderr', Buffer.from(`${command}\n`)));
    this.#live?.add(job, attempt);
    if (keepOrder) this.#followFirst();
    else this.#live?.open(job.seq);
  }

  repeated(job: Job, attempt: Attempt): void {
    const { json = false } = this.#options;
    const { outcome, text } = attempt;
    this.#live?.remove(job.seq);
    if (outcome !== 'returned') this.#counts.repeated++;
    if (json) this.#later(() => this.#event('repeated', endOf({ job, attempt })));
    else if (outcome !== 'returned' || attempt.stdout.isFollowed) {
      const again = `runs again${outcome.startsWith('exceeded') && attempt.keepsLimits !== true ? ' with more' : ''}`;
      const where = outcome === 'failed' ? ` on ${attempt.host}` : '';
      this.#later(() => this.#tell(`job ${job.seq} ${text}${where}, and ${again}: ${job.command}`));
    }
  }

  /** Resolves when everything is printed that can be printed now, so that a slow reader slows down the jobs. */
  ended(job: Job, attempt: Attempt): Promise<void> {
    const result = { job, attempt };
    const { keepOrder, json = false, verbose = false } = this.#options;
    const hasSucceeded = attempt.outcome === 'succeeded';
    this.#live?.remove(job.seq);
    this.#counts[hasSucceeded ? 'succeeded' : 'failed']++;
    const isPrinted =
      json || verbose || this.#results !== undefined || !attempt.stdout.isEmpty || !attempt.stderr.isEmpty;
    // A job without output need not wait to be logged.
    if (keepOrder && (isPrinted || !hasSucceeded)) this.#early.set(job, result);
    else this.#print(result);
    for (const next of this.#order) {
      const early = this.#early.get(next);
      if (early === undefined) break;
      this.#print(early);
    }
    this.#followFirst();
    return this.#printing;
  }

  /** Prints the jobs that wait for earlier ones, which will never end. */
  flush(): Promise<void> {
    for (const early of [...this.#early.values()].sort((a, b) => a.job.seq - b.job.seq)) this.#print(early);
    return this.#printing;
  }

  /** After an error of printing, which {@link ended} has reported, there is no summary. */
  async close(): Promise<void> {
    const hasPrinted = await this.#printing.then(
      () => true,
      () => false,
    );
    this.#log?.close();
    this.#results?.close();
    if (!hasPrinted) return;
    if (this.#leavers > maxNamedLeavers)
      await this.#tell(`${this.#leavers} jobs in all wrote files that were discarded`);
    await this.#event('summary', this.#counts);
  }

  #later(print: () => Promise<void>): void {
    this.#printing = this.#printing.then(print);
    this.#printing.catch(() => undefined); // the next job that ends gets the error
  }

  /** With `keepOrder`, only the job whose turn it is prints while it runs. */
  #followFirst(): void {
    if (this.#live === undefined) return;
    const [first] = this.#order;
    if (first !== undefined) this.#live.open(first.seq);
  }

  #print(result: Result): void {
    this.#order.delete(result.job);
    this.#early.delete(result.job);
    this.#later(() => this.#record(result));
  }

  /** The log comes last: what it has is done. Everything else runs again, and so must leave no part of its result. */
  async #record(result: Result): Promise<void> {
    const { job, attempt } = result;
    const { stdoutFile, json = false } = this.#options;
    const record = recordOf(result);
    const undo = [stdoutFile === undefined ? undefined : markEnd(stdoutFile)];
    try {
      undo.push(await this.#results?.save(job, record, attempt));
      await (json ? this.#printEvent(result, record) : this.#printOutput(result));
      this.#log?.append(jobLogLine(record));
    } catch (thrown) {
      for (const takeBack of undo) takeBack?.();
      throw thrown;
    }
    const { unasked = [] } = attempt.end ?? {};
    if (unasked.length > 0 && ++this.#leavers <= maxNamedLeavers)
      await this.#tell(
        `job ${job.seq} wrote files that were discarded: ${unasked.join(', ')}. Name them with --return, or use --here or --wd . on a shared file system`,
      );
    if (attempt.stdout.wasAltered || attempt.stderr.wasAltered)
      await this.#tell(
        `job ${job.seq} printed bytes that are not UTF-8, which were replaced; --results FOLDER keeps them`,
      );
  }

  async #printEvent(result: Result, { startedAtMs, runtimeMs, exitCode, signal }: JobRecord): Promise<void> {
    const { stdout, stderr } = result.attempt;
    const outputs = this.#results ? {} : { stdout: await stdout.text(), stderr: await stderr.text() };
    const numbers = { exitCode, signal, startedAtMs, runtimeMs: Math.round(runtimeMs) };
    await this.#event('done', { ...endOf(result), ...numbers, ...outputs });
  }

  async #printOutput({ job, attempt }: Result): Promise<void> {
    if (!attempt.stdout.isFollowed) await this.#printCommand(job, attempt);
    await this.#take(job, attempt, 'stdout')();
    await this.#take(job, attempt, 'stderr')();
    if (attempt.outcome !== 'succeeded') await this.#tell(`job ${job.seq} ${attempt.text}: ${job.command}`);
  }

  async #printCommand(job: Job, attempt: Outputs): Promise<void> {
    const { write, verbose = false } = this.#options;
    if (!verbose) return;
    const { command } = inSlot(job, this.#slots.get(attempt.stdout));
    await write('stdout', Buffer.from(commandLine(command, this.#tagOf(job, attempt))));
  }

  /** @returns prints what the output holds now */
  #take(job: Job, attempt: Outputs, kind: 'stdout' | 'stderr'): () => Promise<void> {
    const { write, live, tagsAfterReturn = false } = this.#options;
    const tag = this.#tagOf(job, attempt);
    return attempt[kind].take((data) => write(kind, data), tag, tagsAfterReturn || live !== undefined);
  }

  #tagOf(job: Job, { host, stdout }: Outputs): string | undefined {
    const { live, tag } = this.#options;
    return live === 'byte' ? undefined : tagOf(inSlot(job, this.#slots.get(stdout)), tag, host);
  }

  #tell(text: string): Promise<void> {
    return this.#options.write('stderr', Buffer.from(`rserpool: ${text}\n`));
  }

  async #event(event: string, fields: object): Promise<void> {
    const { json = false, write } = this.#options;
    if (json) await write('stdout', Buffer.from(`${JSON.stringify({ event, ...fields })}\n`));
  }
}

/** The job with a number for `{%}`, if it has got a slot. */
export function inSlot(job: Job, slot: number | undefined): Job {
  if (slot === undefined || (job.commandAt ?? job.tagAt) === undefined) return job;
  return { ...job, command: job.commandAt?.(slot) ?? job.command, tag: job.tagAt?.(slot) ?? job.tag };
}

export function tagOf({ tag, values }: Job, isTagged: boolean, host: string): string | undefined {
  return tag ?? (isTagged ? (values.length > 0 ? values.join(' ') : host) : undefined);
}

export const commandLine = (command: string, tag: string | undefined): string =>
  `${tag === undefined ? '' : `${tag}\t`}${command}\n`;

/** What both `repeated` and `done` say. */
function endOf({ job, attempt: { host, outcome, text } }: Result): object {
  return { job: job.seq, host, command: job.command, outcome, fault: faults[outcome], text };
}

function recordOf({ job, attempt }: Result): JobRecord {
  const { outcome, end } = attempt;
  const hasOwnEnd =
    end !== undefined &&
    end.exceeded === undefined &&
    end.isSetup !== true &&
    (outcome === 'succeeded' || end.exitCode + end.signal > 0);
  return {
    ...{ seq: job.seq, host: attempt.host, command: job.command, startedAtMs: attempt.startedAtMs },
    runtimeMs: end?.runtimeMs ?? Date.now() - attempt.startedAtMs,
    sentBytes: attempt.sentBytes,
    receivedBytes: attempt.receivedBytes,
    exitCode: hasOwnEnd ? end.exitCode : -1,
    signal: outcome === 'lost' ? 0 : (end?.signal ?? 0),
  };
}
