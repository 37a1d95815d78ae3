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
import { wrongInput } from '../errors.ts';
import type { JobRecord } from '../engine/job-log.ts';
import type { Job } from '../engine/job-queue.ts';
import { resultPaths, tableColumns, tableFormat, tableHeader, tableLine } from '../engine/job-results.ts';
import type { TableFormat } from '../engine/job-results.ts';
import type { JobOutput } from './job-output.ts';
import { RecordFile } from './line-file.ts';
import { storedRows } from './result-table.ts';
import type { StoredRow } from './result-table.ts';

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
  #header: readonly string[] | undefined;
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
    if (isContinued) this.#mendTable(this.#format);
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
    const header = this.#isHeaderChecked ? '' : this.#missingHeader(format, job);
    this.#isHeaderChecked = true;
    const text = header + tableLine(format, job, record, [await stdout.text(), await stderr.text()]);
    if (this.#table === undefined) await this.#console.print(Buffer.from(text));
    return this.#table?.append(text);
  }

  #missingHeader(format: TableFormat, job: Job): string {
    if (this.#header === undefined) return tableHeader(format, job);
    const names = (cells: readonly string[]): string => cells.filter((name) => !/^V\d+$/.test(name)).join();
    if (format === 'json' || names(tableColumns(job)) === names(this.#header)) return '';
    throw wrongInput(`--results: ${this.#results} has other columns than this run; use a new file`);
  }

  /** A crash can cut off the last row, which would swallow the next one. */
  #mendTable(format: TableFormat): void {
    let wholeBytes = 0;
    let unfinished: StoredRow | undefined;
    for (const row of storedRows(this.#results, format)) {
      if (row.hasEnd) {
        this.#header ??= row.cells;
        for (const line of row.lines) wholeBytes += line.length;
      } else unfinished = row;
    }
    if (unfinished === undefined) return;
    const width = unfinished.cells.length;
    if (width > 0 && (format === 'json' || width === this.#header?.length)) {
      appendFileSync(this.#results, '\n'); // an editor has only dropped the last line break
      return;
    }
    appendFileSync(`${this.#results}.cut`, Buffer.concat(unfinished.lines));
    truncateSync(this.#results, wholeBytes);
    this.#console.tell(`the last row of ${this.#results} was cut off, and is now in ${this.#results}.cut`);
  }
}
