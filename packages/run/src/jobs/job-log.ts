/** How a job ended, for the log: GNU parallel's columns. */
export interface JobRecord {
  readonly seq: number;
  readonly host: string;
  readonly startedAtMs: number;
  readonly runtimeMs: number;
  readonly sentBytes: number;
  readonly receivedBytes: number;
  /** -1: it exceeded a limit, lost its machines, or did not leave its files. */
  readonly exitCode: number;
  /** 0: none. */
  readonly signal: number;
  readonly command: string;
}

const nothing: JobRecord = {
  ...{ seq: 0, host: '', startedAtMs: 0, runtimeMs: 0, sentBytes: 0, receivedBytes: 0 },
  ...{ exitCode: 0, signal: 0, command: '' },
};

/** With GNU parallel's names, in its order and units. */
export function columnsOf(record = nothing): Readonly<Record<string, string | number>> {
  return {
    ...{ Seq: record.seq, Host: record.host },
    ...{ Starttime: seconds(record.startedAtMs), JobRuntime: seconds(record.runtimeMs) },
    ...{ Send: record.sentBytes, Receive: record.receivedBytes },
    ...{ Exitval: record.exitCode, Signal: record.signal, Command: record.command },
  };
}

const seconds = (ms: number): number => Math.round(ms) / 1_000;

export const jobLogHeader = `${Object.keys(columnsOf()).join('\t')}\n`;

export function jobLogLine(record: JobRecord): string {
  const Starttime = (record.startedAtMs / 1_000).toFixed(3);
  const JobRuntime = (record.runtimeMs / 1_000).toFixed(3).padStart(10);
  const columns = { ...columnsOf(record), Starttime, JobRuntime, Command: oneLine(record.command) };
  return `${Object.values(columns).join('\t')}\n`;
}

/** @returns undefined for the header */
export function loggedJob(
  line: string,
): (Pick<JobRecord, 'seq' | 'sentBytes' | 'command'> & { readonly hasSucceeded: boolean }) | undefined {
  const [seq = '', , , , sent, , exitCode, signal, ...rest] = line.replace(/\r?\n?$/, '').split('\t');
  if (!/^\d+$/.test(seq)) return undefined;
  const hasSucceeded = exitCode === '0' && signal === '0';
  return { seq: Number(seq), sentBytes: Number(sent), command: rest.join('\t'), hasSucceeded };
}

interface Logged {
  readonly command: string;
  readonly seq?: number;
  readonly formerCommand?: string | undefined;
}

export interface ResumeOptions {
  /** Jobs that have failed count as done too (`--resume`). */
  readonly skipsFailed?: boolean | undefined;
  /** Results are named by `{#}`, so a job with another number has to run again. */
  readonly isNumbered?: boolean | undefined;
}

type Counts = Pick<Map<string, number>, 'get'> & { set(key: string, count: number): void };

/**
 * Tells which jobs a log knows as done. Their commands count, not their numbers: those change when somebody inserts a value.
 * @returns true as often for a command as the log has it
 */
export function doneJobs(
  lines: Iterable<string>,
  { skipsFailed = false, isNumbered = false }: ResumeOptions = {},
  counts: Counts = new Map<string, number>(),
): (job: Logged) => boolean {
  const add = (key: string): void => counts.set(key, (counts.get(key) ?? 0) + 1);
  const take = (key: string): boolean => {
    const count = counts.get(key) ?? 0;
    if (count > 0) counts.set(key, count - 1);
    return count > 0;
  };
  for (const line of lines) {
    const job = loggedJob(line);
    if (job === undefined || !(skipsFailed || job.hasSucceeded)) continue;
    add(job.command);
    add(`${job.seq}\n${job.command}`);
  }
  return ({ seq, command, formerCommand = command }) => {
    const isSameJob = (text: string): boolean => seq === undefined || take(`${seq}\n${text}`);
    if ([command, formerCommand].map(oneLine).some((text) => (!isNumbered || isSameJob(text)) && take(text)))
      return true;
    // Version 0.1 wrote a space for a line break, which could be another job.
    const former = formerCommand.replaceAll('\n', ' ');
    return former !== formerCommand && isSameJob(former) && take(former);
  };
}

/** The jobs that the log does not know as succeeded. A line that was cut off by a crash has no end, and does not count. */
export function remainingJobs<T extends { readonly command: string }>(
  jobs: readonly T[],
  log: string,
): readonly T[] {
  const isDone = doneJobs(log.split('\n').slice(0, -1));
  return jobs.filter((job) => !isDone(job));
}

/** As in GNU parallel. No command contains a NUL byte. */
export const oneLine = (command: string): string => command.replaceAll('\n', '\0');
