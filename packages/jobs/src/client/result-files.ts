import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { parse } from 'csv-parse/sync';
import { wrongInput } from '../errors.ts';
import type { JobRecord } from '../engine/job-log.ts';
import type { Job } from '../engine/job-queue.ts';
import { resultPaths, tableFormat, tableHeader, tableLine } from '../engine/job-results.ts';
import type { TableFormat } from '../engine/job-results.ts';
import type { JobOutput } from './job-output.ts';
import { isWhole, linesOf, RecordFile } from './line-file.ts';

type Outputs = Readonly<Record<'stdout' | 'stderr', JobOutput>>;

interface Console {
  /** For tables that go to standard output. */
  readonly print: (data: Uint8Array) => Promise<void>;
  readonly tell: (text: string) => void;
}

/** Keeps the output of jobs where `--results` says. */
export class ResultFiles {
  readonly #results: string;
  readonly #format: TableFormat | undefined;
  readonly #console: Console;
  readonly #isContinued: boolean;
  readonly #table: RecordFile | undefined;
  /** The first row of the table. */
  #header: string | undefined;
  #isHeaderChecked = false;
  #isSorted: boolean | undefined;

  /** @param isContinued the run adds to the results of an earlier one */
  constructor(results: string, isContinued: boolean, console: Console) {
    this.#results = results;
    this.#format = tableFormat(results);
    this.#console = console;
    this.#isContinued = isContinued;
    if (this.#format === undefined || results === `-.${this.#format}`) return; // standard output, as in GNU parallel
    mkdirSync(dirname(results), { recursive: true });
    if (isContinued) this.#mendTable();
    else writeFileSync(results, '');
    this.#table = new RecordFile(results);
  }

  /** @returns takes a row back */
  async save(job: Job, record: JobRecord, outputs: Outputs): Promise<(() => void) | undefined> {
    if (this.#format !== undefined) return this.#addRow(this.#format, job, record, outputs);
    this.#isSorted ??= !this.#continuesUnsorted(job);
    const paths = resultPaths(this.#results, job, this.#isSorted);
    mkdirSync(dirname(paths.stdout), { recursive: true });
    const part = join(dirname(paths.stdout), '.rserpool-part');
    try {
      for (const kind of ['stdout', 'stderr'] as const) {
        const file = await open(part, 'w');
        await outputs[kind].print((data) => file.appendFile(data), undefined).finally(() => file.close());
        renameSync(part, paths[kind]);
      }
    } finally {
      rmSync(part, { force: true });
    }
    writeFileSync(paths.seq, String(job.seq));
    return undefined;
  }

  close(): void {
    this.#table?.close();
  }

  /** A stored tree whose folders follow the order of the columns, not their names, is continued in that order. */
  #continuesUnsorted({ names }: Job): boolean {
    const has = (folder: string, [name, ...others]: readonly string[]): boolean =>
      name === undefined ||
      (existsSync(join(folder, name)) &&
        readdirSync(join(folder, name)).some((value) => has(join(folder, name, value), others)));
    return this.#isContinued && has(this.#results, names);
  }

  async #addRow(
    format: TableFormat,
    job: Job,
    record: JobRecord,
    { stdout, stderr }: Outputs,
  ): Promise<(() => void) | undefined> {
    const header = this.#isHeaderChecked ? '' : this.#missingHeader(tableHeader(format, job));
    this.#isHeaderChecked = true;
    const text = header + tableLine(format, job, record, [await stdout.text(), await stderr.text()]);
    if (this.#table === undefined) await this.#console.print(Buffer.from(text));
    return this.#table?.append(text);
  }

  #missingHeader(header: string): string {
    if (this.#header === undefined) return header;
    const names = (row: string): string =>
      this.#cells(row)
        .filter((name) => !/^V\d+$/.test(name))
        .join();
    if (header === '' || names(header) === names(this.#header)) return '';
    throw wrongInput(`--results: ${this.#results} has other columns than this run; use a new file`);
  }

  /** A crash can cut off the last row, which would swallow the next one. */
  #mendTable(): void {
    let [wholeBytes, isInQuotes] = [0, false];
    const row: Buffer[] = [];
    for (const line of linesOf(this.#results)) {
      row.push(line);
      if (this.#format !== 'json') for (const byte of line) if (byte === 0x22) isInQuotes = !isInQuotes;
      if (isInQuotes || !isWhole(line)) continue;
      this.#header ??= Buffer.concat(row).toString();
      for (const part of row.splice(0)) wholeBytes += part.length;
    }
    const rest = Buffer.concat(row);
    if (rest.length === 0) return;
    const width = this.#cells(rest.toString()).length;
    if (width > 0 && (this.#format === 'json' || width === this.#cells(this.#header ?? '').length)) {
      appendFileSync(this.#results, '\n'); // an editor has only dropped the last line break
      return;
    }
    appendFileSync(`${this.#results}.cut`, rest);
    truncateSync(this.#results, wholeBytes);
    this.#console.tell(`the last row of ${this.#results} was cut off, and is now in ${this.#results}.cut`);
  }

  /** Empty if it is malformed. */
  #cells(row: string): readonly string[] {
    try {
      if (this.#format === 'json') return [JSON.stringify(JSON.parse(row))];
      return parse(row, { bom: true, delimiter: this.#format === 'csv' ? ',' : '\t' })[0] ?? [];
    } catch {
      return [];
    }
  }
}
