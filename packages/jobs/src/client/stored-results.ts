import { existsSync } from 'node:fs';
import type { JobRecord } from '../engine/job-log.ts';
import type { Job } from '../engine/job-queue.ts';
import { resultPaths, tableFormat } from '../engine/job-results.ts';
import type { TableFormat } from '../engine/job-results.ts';
import { storedRows } from './result-table.ts';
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
    return (_, line) =>
      (rows ??= rowsOf(results, format)).has(idOf(line)) ? undefined : `a row of ${results}`;
  }
  return (job) => {
    const { stdout } = resultPaths(results, job);
    // A stored tree may be unsorted.
    return existsSync(stdout) || existsSync(resultPaths(results, job, false).stdout) ? undefined : stdout;
  };
}

function rowsOf(table: string, format: TableFormat): TextTable {
  const rows = new TextTable();
  for (const { cells } of storedRows(table, format)) {
    const [seq, , seconds] = cells;
    rows.set(idOf({ seq: Number(seq), startedAtMs: Number(seconds) * 1_000 }), 0);
  }
  return rows;
}
