// Reads back the table of `--results`, which a continued run checks and adds to.
import { CsvLineParser } from '@rserpool/runtime/csv';
import { separatorOf } from '../engine/job-results.ts';
import type { TableFormat } from '../engine/job-results.ts';
import { isWhole, linesOf, withoutEnd } from './line-file.ts';

export interface StoredRow {
  /** Of a line of JSON, only the values of Seq, Host and Starttime. Empty if the row is malformed. */
  readonly cells: readonly string[];
  /** Its lines as they are in the file. */
  readonly lines: readonly Buffer[];
  /** False for a last row that ends inside a quoted cell, or without a line end. */
  readonly hasEnd: boolean;
}

export function* storedRows(path: string, format: TableFormat): Generator<StoredRow> {
  const cellsOf = format === 'json' ? jsonCells : csvCells(format);
  let lines: Buffer[] = [];
  for (const line of linesOf(path)) {
    lines.push(line);
    const cells = cellsOf(withoutEnd(line).toString());
    if (cells === undefined) continue;
    yield { cells, lines, hasEnd: isWhole(line) };
    lines = [];
  }
  if (lines.length > 0) yield { cells: [], lines, hasEnd: false };
}

/** @returns for each line in turn, the cells of the row that it completes */
function csvCells(format: 'csv' | 'tsv'): (line: string) => readonly string[] | undefined {
  const parser = new CsvLineParser({ separator: separatorOf(format), allowsStrayQuotes: true });
  // Spreadsheets add a byte order mark, and jobs can print NUL.
  return (line) => parser.read(line.replace(/^\uFEFF/, '').replaceAll('\0', ' '));
}

function jsonCells(line: string): readonly string[] {
  try {
    const { Seq, Host, Starttime } = JSON.parse(line) as Record<string, unknown>; // null throws
    return [Seq, Host, Starttime].map(String);
  } catch {
    return [];
  }
}
