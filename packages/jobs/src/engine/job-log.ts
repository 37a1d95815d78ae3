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

/** What identifies a line of the log, and how its job has ended. */
export interface LogLine extends Pick<JobRecord, 'seq' | 'startedAtMs'> {
  readonly hasSucceeded: boolean;
}

export type LoggedJob = LogLine & Pick<JobRecord, 'command'>;

/** @param line without its end @returns undefined for the header */
export function loggedJob(line: string): LoggedJob | undefined {
  const [seq = '', , start, , , , exitCode, signal, ...rest] = line.split('\t');
  if (!/^\d+$/.test(seq)) return undefined;
  return {
    seq: Number(seq),
    startedAtMs: Math.round(Number(start) * 1_000),
    command: rest.join('\t'),
    hasSucceeded: exitCode === '0' && signal === '0',
  };
}

/** Whether a line is neither a job as runs write it, nor a header or blank. Spreadsheets put quotes around commands. */
export function isMangled(line: string): boolean {
  if (/^\d+(\t[^\t]*){5}(\t-?\d+){2}\t/.test(line)) return /\t"[^"]*(""[^"]*)+"$/.test(line);
  return !/^\s*(Seq\s|$)/.test(line);
}

interface Logged {
  readonly command: string;
  readonly seq?: number | undefined;
  readonly fullyQuotedCommand?: string | undefined;
  readonly withBlanks?: Logged | undefined;
}

export interface ResumeOptions {
  /** Jobs that have failed count as done too (`--resume`). */
  readonly skipsFailed?: boolean | undefined;
  /** Results are named by `{#}`, so a job with another number has to run again. */
  readonly isNumbered?: boolean | undefined;
}

type Numbers = Pick<Map<string, number>, 'get'> & { set(key: string, value: number): void };

/**
 * The lines of a log that can make a job done. Their commands count, not their numbers: those change when somebody inserts a value.
 * Lines are numbered from 1 and kept in columns, because there can be millions.
 */
export class LoggedJobs {
  readonly #isNumbered: boolean;
  /** For each command its newest line that no job has taken, or 0. */
  readonly #newest: Numbers;
  /** The line before with the same command, or 0. */
  readonly #previous = [0];
  readonly #seqs = [0];
  readonly #startsMs = [0];
  readonly #failed = new Set<number>();

  /** @param groupOf tells lines with the same command apart */
  constructor(
    lines: Iterable<string>,
    { skipsFailed = false, isNumbered = false }: ResumeOptions = {},
    groupOf: (line: LogLine) => string | undefined = () => undefined,
    newest: Numbers = new Map<string, number>(),
  ) {
    this.#isNumbered = isNumbered;
    this.#newest = newest;
    for (const text of lines) {
      const line = loggedJob(text);
      if (line === undefined || !(skipsFailed || line.hasSucceeded)) continue;
      const [key, number] = [this.#keyOf(line.command, line.seq, groupOf(line)), this.#seqs.length];
      this.#previous.push(newest.get(key) ?? 0);
      this.#seqs.push(line.seq);
      this.#startsMs.push(line.startedAtMs);
      if (!line.hasSucceeded) this.#failed.add(number);
      newest.set(key, number);
    }
  }

  /** Gives each line to one job. The newest comes first, because its results have replaced those of the others. */
  take(
    { seq, command, fullyQuotedCommand = command, withBlanks }: Logged,
    group?: string,
  ): LogLine | undefined {
    if (this.#seqs.length === 1) return undefined;
    const take = (text: string, wantedSeq?: number): LogLine | undefined =>
      this.#take(this.#keyOf(oneLine(text), seq, group), wantedSeq);
    // Stored logs may have a space for a line break. That could be another job, so the number must fit too.
    const spaced = fullyQuotedCommand.replaceAll('\n', ' ');
    return (
      take(command) ??
      (fullyQuotedCommand === command ? undefined : take(fullyQuotedCommand)) ??
      (spaced === fullyQuotedCommand ? undefined : take(spaced, seq)) ??
      (withBlanks && this.take({ ...withBlanks, seq }, group))
    );
  }

  #take(key: string, seq: number | undefined): LogLine | undefined {
    let [later, number] = [0, this.#newest.get(key) ?? 0];
    while (number > 0 && seq !== undefined && this.#seqs[number] !== seq)
      [later, number] = [number, this.#previous[number] ?? 0];
    if (number === 0) return undefined;
    const previous = this.#previous[number] ?? 0;
    if (later === 0) this.#newest.set(key, previous);
    else this.#previous[later] = previous;
    const hasSucceeded = !this.#failed.has(number);
    return { seq: this.#seqs[number] ?? 0, startedAtMs: this.#startsMs[number] ?? 0, hasSucceeded };
  }

  #keyOf(command: string, seq: number | undefined, group = ''): string {
    return `${this.#isNumbered ? (seq ?? '') : ''}\n${group}\n${command}`;
  }
}

/** Every text that a log may have for the command of a job. */
export function loggedForms({ command, fullyQuotedCommand = command }: Logged): readonly string[] {
  return [
    ...new Set([oneLine(command), oneLine(fullyQuotedCommand), fullyQuotedCommand.replaceAll('\n', ' ')]),
  ];
}

/** As in GNU parallel. No command contains a NUL byte. */
export const oneLine = (command: string): string => command.replaceAll('\n', '\0');
