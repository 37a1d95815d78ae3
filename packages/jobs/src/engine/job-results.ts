import { stringify } from 'csv-stringify/sync';
import { fill } from './command-template.ts';
import type { JobValues } from './command-template.ts';
import { columnsOf } from './job-log.ts';
import type { JobRecord } from './job-log.ts';

export interface ResultPaths {
  readonly stdout: string;
  readonly stderr: string;
  readonly seq: string;
}

/** Longest name of a file, on all usual file systems. */
const fileNameBytes = 255;

/**
 * Where GNU parallel puts the output of a job.
 * @param results `DIR` for a tree of folders that the values name, or a path with placeholders
 * @param isSorted by the names of the columns. An unsorted tree has them in the order of the command line.
 * @throws Error if there is no such place
 */
export function resultPaths(results: string, job: JobValues, isSorted = true): ResultPaths {
  const filled = fill(results, job);
  if (filled !== results && !filled.endsWith('/'))
    return { stdout: filled, stderr: `${filled}.err`, seq: `${filled}.seq` };
  const columns = job.values.map((value, index) => [job.names[index] ?? String(index + 1), value] as const);
  const number = (name: string): number => Number.parseFloat(name) || 0;
  if (isSorted) columns.sort(([a], [b]) => number(a) - number(b) || (a < b ? -1 : 1));
  const names = columns.flat();
  if (filled === results && names.length === 0)
    throw new Error(`expected --results with {#}, because no value names the jobs, got '${results}'`);
  const tree = filled === results ? names.map(folderName) : [];
  const folder = [filled.replace(/\/$/, ''), ...tree].join('/');
  return { stdout: `${folder}/stdout`, stderr: `${folder}/stderr`, seq: `${folder}/seq` };
}

function folderName(text: string): string {
  const name = text.replaceAll('\\', '\\\\').replaceAll('\t', '\\t').replaceAll('/', '\\_');
  if (Buffer.byteLength(name) > fileNameBytes)
    throw new Error(`too long for the name of a folder, so use --results FILE.csv: ${text}`);
  return name === '..' ? '\\..' : name; // GNU parallel would write outside of the folder
}

export type TableFormat = 'csv' | 'tsv' | 'json';

/** @returns undefined if each job gets files of its own */
export function tableFormat(results: string): TableFormat | undefined {
  return (['csv', 'tsv', 'json'] as const).find((format) => results.endsWith(`.${format}`));
}

export const separatorOf = (format: 'csv' | 'tsv'): string => (format === 'csv' ? ',' : '\t');

/** The cells of the header, as a reader gets them. */
export function tableColumns({ values, names }: JobValues): readonly string[] {
  const columns = values.map((_, index) => withoutFormula(names[index] ?? `V${index + 1}`));
  return [...Object.keys(columnsOf()), ...columns, 'Stdout', 'Stderr'];
}

export const tableHeader = (format: TableFormat, job: JobValues): string =>
  format === 'json' ? '' : row(format, tableColumns(job));

export function tableLine(
  format: TableFormat,
  { values }: JobValues,
  record: JobRecord,
  [stdout, stderr]: readonly [string, string],
): string {
  const columns = columnsOf(record);
  if (format === 'json')
    return `${JSON.stringify({ ...columns, V: values, Stdout: stdout, Stderr: stderr })}\n`;
  return row(format, [...Object.values(columns), ...values, stdout, stderr].map(String).map(withoutFormula));
}

/** A spreadsheet would run it. A number with a sign is harmless, which the library's `escape_formulas` does not know. */
const isFormula = (cell: string): boolean => /^\s*[=+@-]/.test(cell) && Number.isNaN(Number(cell));

const withoutFormula = (cell: string): string => (isFormula(cell) ? `'${cell}` : cell);

function row(format: 'csv' | 'tsv', cells: readonly string[]): string {
  // A spreadsheet may split at any of these, and so find a formula in the middle of a cell.
  return stringify([cells], { delimiter: separatorOf(format), quoted_match: /[\s,;]/ });
}
