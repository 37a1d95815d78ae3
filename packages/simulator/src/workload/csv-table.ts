// Reads a table of requests as people save it. What could mean two things is refused.
import { commonSeparators } from '@rserpool/runtime/csv';
import { decodeText, splitLines } from '@rserpool/runtime/text';
import { parse } from 'csv-parse/sync';
import type { Options } from 'csv-parse/sync';
import { dateOf, decimalMarkOf, numberOf, unitsMs } from './csv-cells.ts';
import type { DecimalMark } from './csv-cells.ts';
import { columnsOf, columnsText, poolIndexOf, wishesOf } from './csv-columns.ts';
import type { Column, Columns, Wishes } from './csv-columns.ts';
import { partsOf } from './file-parts.ts';
import { Recorder, checkCount, quoted } from './recording.ts';
import type { Recording } from './recording.ts';

interface Layout extends Columns {
  readonly delimiter: string;
  /** The header, or else the first row. */
  readonly first: readonly string[];
  readonly hasHeader: boolean;
  /** Of `first`, from 1. */
  readonly line: number;
}

interface Row {
  readonly line: number;
  readonly time: string;
  readonly size: string;
  readonly server: number;
  readonly service: string | undefined;
}

/** Titles and comments may stand above the header. */
const mostTitleLines = 50;
/** How logs, R, pandas and databases write that a cell has no value. */
const missingValue = /^(|-|NA|N\/A|NaN|None|NULL|null|\\N)$/;
/** A date without separators, such as 20260301140559. Read as a number, each of its minutes would have 100 seconds. */
const compactDate = /^20\d\d(0[1-9]|1[0-2])[0-3]\d[0-2]\d([0-5]\d){2}(\d{3}|[.,]\d+)?$/;

/** @param columns what the user says about them: `arrival=ts:s` @throws Error */
export function readCsvTable(bytes: Buffer, columns: readonly string[]): Recording {
  const lineEnds = countLineEnds(bytes);
  const wishes = wishesOf(columns);
  const layout = layoutOf(bytes, wishes) ?? refuse(bytes, wishes);
  if (wishes.has('status')) throw new Error('--column status is for JSON: delete the rows of failures');
  checkCount(lineEnds - layout.line); // before the slow part
  const { time, size, server } = layout;
  const recorder = new Recorder(size.role === 'duration');
  const rows = rowsOf(bytes, layout, poolIndexOf(layout.first, wishes, layout), recorder);
  const mark = markOf(rows, layout.delimiter);
  const forms = new Set<string>();
  const stampsMs: number[] = [];
  for (const row of rows) {
    const date = dateOf(row.time);
    const timeMs = date?.ms ?? millisecondsOf(row.line, row.time, time, mark);
    const durationMs = millisecondsOf(row.line, row.size, size, mark);
    forms.add(date === undefined ? 'numbers' : `dates ${date.hasZone ? 'with' : 'without'} a time zone`);
    if (forms.size > 1)
      throw new Error(`line ${row.line}: ${quoted(time.name)} mixes ${[...forms].join(' and ')}`);
    stampsMs.push(timeMs);
    recorder.add(
      {
        arrivalMs: time.role === 'end' ? timeMs - durationMs : timeMs,
        waitMs: 0,
        durationMs,
        server: row.server,
        wasServed: true,
        isRepeatable: true,
      },
      row.service,
    );
  }
  recorder.notes.push(`Read ${columnsText(layout)}.`);
  if (layout.isTimeVague)
    recorder.notes.push(
      `Web servers log a request when it ends: then give --column end=${quoted(time.name)}.`,
    );
  if (layout.first.filter(Boolean).every((cell, index) => cell === String(index)))
    recorder.warnings.push(
      `line ${layout.line} is read as a request, but may only number the columns, as pandas does: if so, delete it`,
    );
  if (forms.has('dates without a time zone'))
    recorder.notes.push('The times have no zone, so a change to or from summer time is not seen.');
  if (size.role === 'duration' && server === undefined)
    recorder.warnings.push(
      `the durations include any waiting at busy servers, which the replay adds again: name the column of the server with --column server=NAME, or give --column size=${quoted(size.name)} if nothing waited`,
    );
  const moments = new Set(rows.map((row) => row.time)).size;
  // Times that count from 0 may be meant as bursts, and whole minutes say too little.
  const isClock = rows.length >= 100 && stampsMs.some((ms) => ms > 1e12 && ms % 60_000 !== 0);
  const isSpread = isClock && recorder.spread(stampsMs, time.role === 'end');
  if (!isSpread && rows.length >= 100 && moments < rows.length / 2)
    recorder.warnings.push(
      `${rows.length} requests have only ${moments} different times: if these were rounded, the replay has bursts that never were`,
    );
  return recorder.finish();
}

/** @throws TextEncodingError, since the parser would replace bad bytes */
function countLineEnds(bytes: Buffer): number {
  let count = 0;
  for (const part of partsOf(bytes)) count += splitLines(decodeText(part, 'the table')).length - 1;
  return count;
}

function optionsOf(delimiter: string): Options {
  return { delimiter, bom: true, trim: true, relax_quotes: true, relax_column_count: true };
}

/** Decides the separator, as the first one that gives the wanted columns. The file may still be a log, so bad bytes are no error here. */
export function layoutOf(bytes: Buffer, wishes: Wishes): Layout | undefined {
  const lines = splitLines(bytes.toString('utf8', 0, 1_000_000)).slice(0, mostTitleLines);
  for (const [index, text] of lines.entries())
    for (const delimiter of commonSeparators) {
      const [first = []] = parse(text, { ...optionsOf(delimiter), skip_records_with_error: true });
      const columns = columnsOf(first, wishes);
      if (columns === undefined) continue;
      const hasHeader = [columns.time, columns.size].every(
        (each) => !/^[-+.,]?\d/.test(first[each.index] ?? ''),
      );
      return { ...columns, delimiter, first, hasHeader, line: index + 1 };
    }
  return undefined;
}

function refuse(bytes: Buffer, wishes: Wishes): never {
  const start = quoted(/^.*\S.*/m.exec(bytes.toString('utf8', 0, 10_000))?.[0] ?? '');
  throw new Error(
    wishes.size > 0
      ? `expected columns for an arrival or end and for a size or duration, with ${[...wishes.values()].map(({ name }) => quoted(name)).join(' and ')}; the file begins with ${start}`
      : `expected an access log, or a header such as arrival_s,size_ms; the file begins with ${start}. Name other columns or their numbers: --column arrival=1:s --column size=2:ms`,
  );
}

function rowsOf(bytes: Buffer, layout: Layout, poolIndex: number, recorder: Recorder): Row[] {
  const { delimiter, first, hasHeader, time, size, server } = layout;
  const rows: Row[] = [];
  const take = (cells: string[], line: number): void => {
    if (cells.every((cell) => cell === '')) return;
    if (hasHeader && [time, size].every(({ index }) => cells[index]?.replace('\ufeff', '') === first[index]))
      return;
    if (cells[0]?.startsWith('#') === true && cells.length !== first.length) return;
    // Cells that have slipped would be read as other columns.
    if (cells.slice(first.length).some(Boolean) || first.slice(cells.length).some(Boolean))
      throw new Error(
        `line ${line}: expected ${first.length} cells as in line ${layout.line}, got ${cells.length}`,
      );
    const name = server && (cells[server.index] ?? '');
    if (name !== undefined && missingValue.test(name))
      throw new Error(
        `line ${line}: expected a server in ${quoted(server?.name ?? '')}, got ${quoted(name)}`,
      );
    const [timeCell = '', sizeCell = ''] = [cells[time.index], cells[size.index]];
    rows.push({
      line,
      time: timeCell,
      size: sizeCell,
      server: recorder.serverCalled(name),
      service: cells[poolIndex],
    });
  };
  parse(bytes, {
    ...optionsOf(delimiter),
    record_delimiter: ['\r\n', '\n', '\r'],
    from_line: layout.line,
    on_record: (cells, { lines }) => {
      take(cells, lines);
      return null; // the parser need not keep it
    },
  });
  if (rows.length === 0) throw new Error('no requests below the header');
  return rows;
}

function markOf(rows: readonly Row[], delimiter: string): DecimalMark {
  const usual = delimiter === ';' ? ',' : '.';
  const unusual = usual === '.' ? /^[-+]?\d+,\d{3}(?![\d,.])/ : /^[-+]?\d+\.\d{3}(?![\d,.])/;
  let doubt: string | undefined;
  // A program that pads 1.2 to 1.200 would also pad 120, so beside a plain 120 the mark may separate thousands.
  const hasWhole = (['size', 'time'] as const).map((column) =>
    rows.some((row) => /^[1-9]\d*$/.test(row[column])),
  );
  for (const { line, time, size } of rows)
    for (const [column, cell] of [size, time].entries()) {
      const mark = decimalMarkOf(cell);
      if (mark !== undefined) return mark;
      if (unusual.test(cell) || (hasWhole[column] && /^\d+[.,]\d\d0$/.test(cell)))
        doubt ??= `line ${line}: ${quoted(cell)}`;
    }
  if (doubt === undefined) return usual;
  throw new Error(
    `${doubt} could have decimals or thousands: save the numbers without separators of thousands, and with another number of decimals than three`,
  );
}

export function millisecondsOf(line: number, cell: string, column: Column, mark: DecimalMark): number {
  const { role, name } = column;
  const isTime = role === 'arrival' || role === 'end';
  const number = numberOf(cell, mark);
  const ownUnitMs = unitsMs.get(number?.unit ?? '');
  if (
    number === undefined ||
    (number.unit !== '' && ownUnitMs === undefined) ||
    (!isTime && number.value < 0)
  ) {
    const kind = `a number${isTime ? '' : ' from 0'} such as 1${mark}5${isTime ? ', or a time such as 2026-03-01T14:05:09.250Z,' : ''}`;
    throw new Error(`line ${line}: expected ${kind} in ${quoted(name)}, got ${quoted(cell)}`);
  }
  const unitMs = ownUnitMs ?? column.unitMs;
  if (unitMs === undefined)
    throw new Error(
      `the column ${quoted(name)} has no unit of time: write it into the header, or give --column ${role}=${quoted(name)}:UNIT with s, ms, us or ns`,
    );
  if (isTime && unitMs >= 1 && compactDate.test(cell))
    throw new Error(`line ${line}: expected a time such as 2026-03-01T14:05:09.250Z, got ${quoted(cell)}`);
  const ms = number.value * unitMs;
  if (!isTime && ms > 1e10)
    throw new Error(`line ${line}: expected at most 1e10 ms in ${quoted(name)}, got ${quoted(cell)}`);
  return ms;
}
