// The file beside a job log that says what was sent with its jobs. The log itself has no room for that: GNU parallel and
// people's scripts read its nine columns. See docs/reference/formats/jobs.md.
import { randomBytes } from 'node:crypto';
import { closeSync, existsSync, openSync, readSync, rmSync, truncateSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { messageOf, parseJson } from '@rserpool/runtime';
import * as z from 'zod';
import type { JobRecord } from '../engine/job-log.ts';
import { isWhole, linesOf, RecordFile } from './line-file.ts';
import { TextTable } from './text-table.ts';

/** Digests of files: of their names, sizes and times, and of their names and contents. */
const filesSchema = z.tuple([z.string(), z.string()]);
export type FileDigests = z.infer<typeof filesSchema>;

const sentSchema = z.object({
  /** Tells jobs with the same command apart: by the names of their inputs, or by their block of standard input. */
  group: z.string().optional(),
  variables: z.string().optional(),
  /** The files that all jobs get, and the set-up. */
  shared: filesSchema.optional(),
  inputs: filesSchema.optional(),
  /** What a pattern or a folder has returned. */
  results: z.array(z.string()).optional(),
  /** Only if the job has written files that were discarded: the names that it was asked for. */
  asked: z.array(z.string()).optional(),
});
/** What a job had. A missing member means that it had nothing of that kind. */
export type Sent = z.infer<typeof sentSchema>;

const writerSchema = z.object({ writerOf: z.string(), command: z.string(), startedAtMs: z.number() });
/** Digests of the name of a result, and of the command that writes it. */
export type Written = Readonly<Record<'result' | 'command', string>>;

const entrySchema = z.union([
  sentSchema.extend({ line: z.string() }),
  /** The job of this line has begun again, so its results may be half overwritten. */
  z.object({ revoked: z.string() }),
  /** For a digest of variables, a byte for each: too little to guess a value, and enough to name one that has changed. */
  z.object({ marks: z.record(z.string(), z.string()), of: z.string() }),
  /** A job has written a result that an earlier line may claim. */
  writerSchema,
  /** The run itself has written this file among the inputs. */
  z.object({ written: z.string() }),
]);
const headerSchema = z.object({ version: z.literal(1), salt: z.string(), meaning: z.string().optional() });
/** The header's `meaning` names the rules by which a command line became the jobs of the log. `0.2` made the same jobs as these. */
const currentMeaning = '0.3';

type Line = Pick<JobRecord, 'seq' | 'startedAtMs'>;
const idOf = ({ seq, startedAtMs }: Line): string => `${seq} ${Math.round(startedAtMs)}`;

export const sentPathOf = (jobLog: string): string => join(dirname(jobLog), `.${basename(jobLog)}.sent`);

export function isSentFile(path: string): boolean {
  const log = /^\.(.+)\.sent$/s.exec(basename(path))?.[1];
  return log !== undefined && existsSync(join(dirname(path), log));
}

/** Keeps only the places of its entries in memory. If it cannot be used, the run goes on as with a log of GNU parallel. */
export class SentFile {
  readonly marks = new Map<string, Readonly<Record<string, string>>>();
  readonly written = new Set<string>();
  salt = randomBytes(12).toString('base64url');
  /** What the header of a continued log says. */
  meaning: string | undefined;
  readonly #path: string;
  readonly #tell: (text: string) => void;
  /** The number of each line of the file that describes a job, by the job's id. */
  readonly #numbers = new TextTable();
  readonly #revoked = new TextTable();
  /** By the digest of a result: the number of the line of the file that says who has written it last. */
  readonly #writers = new TextTable();
  /** Where each line of the file begins, and the last whole one ends. */
  readonly #offsets = [0];
  #isStale: boolean;
  #isBroken = false;
  #hasGroups = false;
  #hasAppended = false;
  #reading: number | undefined;
  #writing: RecordFile | undefined;

  /** @param isContinued the log has lines. Otherwise a file that is there belongs to a log that was removed. */
  constructor(jobLog: string, isContinued: boolean, tell: (text: string) => void) {
    this.#path = sentPathOf(jobLog);
    this.#tell = tell;
    this.#isStale = !isContinued;
    if (isContinued) this.#orGiveUp(() => this.#read());
  }

  /** Whether it has more than its header. */
  get isUsed(): boolean {
    return this.#offsets.length > 2 || this.#hasAppended;
  }

  /** @returns undefined if another program has written the line, or its job had nothing */
  sentWith(line: Line): Sent | undefined {
    const number = this.isUsed ? this.#numbers.get(idOf(line)) : undefined;
    return number === undefined ? undefined : sentSchema.safeParse(this.#entryAt(number)).data;
  }

  /** Whether another command has written a job's result since its line. */
  isReplaced({ result, command }: Written, { startedAtMs }: Line): boolean {
    const number = this.#writers.get(result);
    const last = number === undefined ? undefined : writerSchema.safeParse(this.#entryAt(number)).data;
    return last !== undefined && last.command !== command && last.startedAtMs > startedAtMs;
  }

  addWriter({ result, command }: Written, startedAtMs: number): void {
    this.#append({ writerOf: result, command, startedAtMs });
  }

  /** Is asked for each line of the log, so it reads nothing unless some job has a group. */
  groupOf(line: Line): string | undefined {
    return this.#hasGroups ? this.sentWith(line)?.group : undefined;
  }

  isRevoked(line: Line): boolean {
    return this.#revoked.has(idOf(line));
  }

  addJob(line: Line, sent: Sent): void {
    this.#append({ line: idOf(line), ...sent });
  }

  revoke(line: Line): void {
    this.#append({ revoked: idOf(line) });
  }

  addMarks(of: string, marks: Readonly<Record<string, string>>): void {
    if (!this.marks.has(of)) this.#append({ marks, of });
    this.marks.set(of, marks);
  }

  addWritten(path: string): void {
    if (!this.written.has(path)) this.#append({ written: path });
    this.written.add(path);
  }

  /** Removes what belongs to a former log. */
  clear(): void {
    if (this.#isStale) this.#orGiveUp(() => rmSync(this.#path, { force: true }));
    this.#isStale = false;
  }

  close(): void {
    if (this.#reading !== undefined) closeSync(this.#reading);
    this.#writing?.close();
    [this.#reading, this.#writing, this.#isBroken] = [undefined, undefined, true];
  }

  #entryAt(number: number): unknown {
    const [start = 0, end = 0] = [this.#offsets[number], this.#offsets[number + 1]];
    const data = Buffer.allocUnsafe(end - start);
    this.#reading ??= openSync(this.#path, 'r');
    return parseJson(data.toString('utf8', 0, readSync(this.#reading, data, { position: start })));
  }

  #read(): void {
    let end = 0;
    for (const line of linesOf(this.#path)) {
      if (!isWhole(line)) return;
      const number = this.#offsets.length - 1;
      if (number > 0) this.#readEntry(line, number);
      else {
        const header = headerSchema.safeParse(parseJson(line.toString())).data;
        if (header === undefined) throw new Error('it has an unknown format');
        this.salt = header.salt;
        this.meaning = header.meaning;
      }
      this.#offsets.push((end += line.length));
    }
  }

  #readEntry(line: Buffer, number: number): void {
    // Nearly all entries are jobs, and those are parsed when they are needed.
    const id = /^\{"line":"([\d ]+)"/.exec(line.toString('latin1', 0, 48))?.[1];
    const entry = id === undefined ? entrySchema.safeParse(parseJson(line.toString())).data : { line: id };
    if (entry === undefined) return;
    this.#hasGroups ||= line.includes('"group"');
    if ('line' in entry) this.#numbers.set(entry.line, number);
    else if ('revoked' in entry) this.#revoked.set(entry.revoked, 0);
    else if ('writerOf' in entry) this.#writers.set(entry.writerOf, number);
    else if ('marks' in entry) this.marks.set(entry.of, entry.marks);
    else this.written.add(entry.written);
  }

  #append(entry: z.infer<typeof entrySchema>): void {
    if (this.#writing === undefined && !this.#isBroken) this.#orGiveUp(() => this.#open());
    this.#hasAppended ||= this.#writing !== undefined;
    this.#writing?.append(`${JSON.stringify(entry)}\n`);
  }

  #open(): void {
    this.clear();
    const wholeBytes = this.#offsets.at(-1) ?? 0;
    this.#writing = new RecordFile(this.#path, 0o600);
    truncateSync(this.#path, wholeBytes); // a crash can cut off the last line
    if (wholeBytes === 0)
      this.#writing.append(`${JSON.stringify({ version: 1, salt: this.salt, meaning: currentMeaning })}\n`);
  }

  #orGiveUp(step: () => void): void {
    try {
      step();
    } catch (thrown) {
      if (!this.#isBroken)
        this.#tell(
          `cannot use ${this.#path}, so the log will miss changes of files and variables: ${messageOf(thrown)}`,
        );
      this.#isBroken = true;
    }
  }
}
