import { existsSync } from 'node:fs';
import type { JobRecord } from '../engine/job-log.ts';
import type { Job } from '../engine/job-queue.ts';
import { resultPaths, tableFormat } from '../engine/job-results.ts';
import { linesOf } from './line-file.ts';
import { TextTable } from './text-table.ts';

type Line = Pick<JobRecord, 'seq' | 'startedAtMs'>;

/** In whole seconds, since a spreadsheet that saves the table rounds the time. */
const idOf = ({ seq, startedAtMs }: Line): string => `${seq} ${Math.round(startedAtMs / 1_000)}`;

/** @returns what `--results` lacks of the job that a line of the log has, if anything */
export function missingOutputs(results: string | undefined): (job: Job, line: Line) => string | undefined {
  const format = results === undefined ? undefined : tableFormat(results);
  if (results === undefined || results === `-.${format ?? ''}`) return () => undefined;
  if (format !== undefined) {
    let rows: TextTable | undefined;
    return (_, line) => ((rows ??= rowsOf(results)).has(idOf(line)) ? undefined : `a row of ${results}`);
  }
  return (job) => {
    const { stdout } = resultPaths(results, job);
    // A stored tree may be unsorted.
    return existsSync(stdout) || existsSync(resultPaths(results, job, false).stdout) ? undefined : stdout;
  };
}

const jsonRow = /^\{ ?"Seq": ?(\d+),.*?"Starttime": ?([\d.]+)/;
const tableRow = /^"?(\d+)"?[,\t](?:"[^"]*"|[^,\t]*)[,\t]"?([\d.]+)/;

function rowsOf(table: string): TextTable {
  const rows = new TextTable();
  const isJson = tableFormat(table) === 'json';
  for (const line of linesOf(table)) {
    // A line within a cell may look like a row, but hardly has the time of a job.
    const [, seq, seconds] = (isJson ? jsonRow : tableRow).exec(line.toString('latin1', 0, 1_000)) ?? [];
    if (seq !== undefined) rows.set(idOf({ seq: Number(seq), startedAtMs: Number(seconds) * 1_000 }), 0);
  }
  return rows;
}
