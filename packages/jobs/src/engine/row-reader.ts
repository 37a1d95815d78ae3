import { CsvError, parse } from 'csv-parse/sync';
import type { Row } from './job-values.ts';
import { maxCommandBytes } from './plan-jobs.ts';

/** How lines become values. */
export interface RowOptions {
  /** A regular expression between columns; with `csv` the character itself. */
  readonly colsep?: string | undefined;
  readonly csv?: boolean | undefined;
  /** The first line of each source names its columns, which tabs separate by default. */
  readonly hasHeader?: boolean | undefined;
  /** Removes spaces on the left, right, both or no side. Default: both for columns, none for whole lines. */
  readonly trim?: 'l' | 'r' | 'lr' | 'rl' | 'n' | undefined;
  readonly skipsEmpty?: boolean | undefined;
}

/**
 * Reads one source, line by line. A table with a header or `--csv` has a known shape, and what does not fit is an error. Other lines mean what
 * they mean to GNU parallel, with a warning where that is seldom what people want.
 */
export class RowReader {
  names: Row | undefined;
  readonly #file: string | undefined;
  readonly #options: RowOptions;
  readonly #separator: RegExp | undefined;
  readonly #tell: (text: string) => void;
  readonly #told = new Set<string>();
  #line = 0;
  #width: number | undefined;
  /** The beginning of a record whose quoted cell has line breaks. */
  #open: { readonly text: string; readonly line: number } | undefined;

  /** @param file undefined for values of the command line, which are as their user has meant them */
  constructor(file: string | undefined, options: RowOptions, tell: (text: string) => void) {
    const { csv = false, colsep = options.hasHeader === true ? '\t' : undefined } = options;
    if (!csv && /\[:\w+:\]|\\[AEhHKpPQRzZ]/.test(colsep ?? ''))
      throw new Error(
        `--colsep: expected a regular expression of JavaScript, got one of Perl: ${colsep ?? ''}`,
      );
    this.#file = file;
    this.#options = options;
    this.#separator = csv || colsep === undefined ? undefined : new RegExp(colsep);
    this.#tell = tell;
  }

  /** @returns undefined if the line gives no job @throws Error with the place and the cause */
  read(line: string): Row | undefined {
    const { csv = false, hasHeader = false, skipsEmpty = false } = this.#options;
    this.#line++;
    if (line.startsWith('PK\x03\x04')) this.#fail('this is a ZIP archive, such as .xlsx; save it as CSV');
    if (line.includes('\0'))
      this.#fail('a NUL byte; use -0 if it separates the values, or save the file as UTF-8');
    if (line.length > maxCommandBytes)
      this.#fail(`too long for a command, which has at most ${maxCommandBytes} bytes`);
    if (line.includes('\uFFFD'))
      this.#fail('not UTF-8, perhaps Latin-1; convert it: iconv -f latin1 -t utf-8');
    const isTable = csv || this.#separator !== undefined;
    const row = csv ? this.#csvCells(line) : this.#cells(line);
    if (row === undefined) return undefined;
    if (row.every((cell) => cell.trim() === '')) {
      if (skipsEmpty) return undefined;
      this.#warn(
        isTable ? 'blank rows are skipped' : 'a blank line gives a job with an empty value; -r skips it',
      );
      if (isTable && this.#file !== undefined) return undefined;
    } else if (isTable && this.#file !== undefined) this.#checkShape(row, line);
    else if (this.#options.trim === undefined && line !== line.trim())
      this.#warn('spaces around a value are part of it; --trim lr removes them');
    if (!hasHeader || this.names !== undefined) return row;
    this.names = row;
    return undefined;
  }

  skip(): void {
    this.#line++;
  }

  /** @throws Error if the source has ended within a record */
  end(): void {
    if (this.#open !== undefined) this.#fail('a quote is never closed');
  }

  #cells(line: string): Row {
    if (this.#separator === undefined) return [trimmed(line, this.#options.trim ?? 'n')];
    // A group of the expression that has not matched gives undefined.
    const cells: readonly (string | undefined)[] = line.split(this.#separator);
    return cells.map((cell = '') => trimmed(cell, this.#options.trim ?? 'lr'));
  }

  #csvCells(line: string): Row | undefined {
    const open = this.#open;
    const text = open === undefined ? line : `${open.text}\n${line}`;
    // Whether a line closes the record does not depend on the lines before it. Parsing them again would take quadratic time.
    const staysOpen =
      open !== undefined && (!line.includes('"') || this.#csvRecord(`"\n${line}`) === undefined);
    const cells = staysOpen ? undefined : this.#csvRecord(text);
    this.#open = cells === undefined ? { text, line: open?.line ?? this.#line } : undefined;
    if (text.length > maxCommandBytes) this.end();
    return cells;
  }

  /** @returns undefined if the text ends within a quoted cell */
  #csvRecord(text: string): Row | undefined {
    const { colsep = ',', trim = 'lr' } = this.#options;
    const delimiter = colsep === '\\t' ? '\t' : colsep.replace(/^\\(?=\W)/, '');
    if (!text.includes('"')) return text.split(delimiter).map((cell) => trimmed(cell, trim));
    try {
      const [cells] = parse(text, {
        delimiter,
        record_delimiter: '\0',
        ltrim: trim.includes('l'),
        rtrim: trim.includes('r'),
      });
      return cells;
    } catch (thrown) {
      if (thrown instanceof CsvError && thrown.code === 'CSV_QUOTE_NOT_CLOSED') return undefined;
      return this.#fail(
        `a quote in the middle of a cell; double it and quote the cell, or name the right separator with --colsep`,
      );
    }
  }

  #checkShape(row: Row, line: string): void {
    const { csv = false, hasHeader = false, colsep = csv ? ',' : undefined } = this.#options;
    const doubt = (text: string): void =>
      csv || (hasHeader && colsep !== undefined) ? this.#fail(text) : this.#warn(text);
    if (!csv && row.some((cell) => cell.startsWith('"'))) doubt('a cell is quoted; --csv reads quotes');
    if (this.#width === undefined) {
      const bare = line.replace(/"[^"]*"/g, '');
      const other = [';', '\t', ',', '|'].find(
        (mark) => bare.includes(mark) && row.some((cell) => cell.includes(mark)),
      );
      const advice = `the separator seems to be ${JSON.stringify(other)}; name it with --colsep`;
      if (/^sep=.$/.test(line))
        doubt('remove this line of a spreadsheet, and name the separator with --colsep');
      if (other !== undefined && row.length === 1) doubt(advice);
      else if (other === ';' && colsep === ',') this.#warn(advice); // with decimal commas
      if (row.length > 1 && row.slice(1).every((cell) => cell === ''))
        this.#warn(`only the first cell is filled; ${titleAdvice}`);
      this.#width = row.length;
    } else if (row.length !== this.#width)
      doubt(
        `not as many columns as the first row, which has ${this.#width}${this.#width === 1 ? `; ${titleAdvice}` : ''}`,
      );
    else if (this.names?.every((name, index) => name === row[index]) === true)
      doubt('the header comes again');
  }

  get #place(): string {
    return this.#file === undefined
      ? `value ${this.#line}`
      : `${this.#file}, line ${this.#open?.line ?? this.#line}`;
  }

  #warn(text: string): void {
    if (this.#file !== undefined && !this.#told.has(text)) this.#tell(`${this.#place}: ${text}`);
    this.#told.add(text);
  }

  #fail(text: string): never {
    throw new Error(`${this.#place}: ${text}`);
  }
}

const titleAdvice = 'if that is a title, remove it or use --skip-first-line';

function trimmed(text: string, sides: string): string {
  const left = sides.includes('l') ? text.trimStart() : text;
  return sides.includes('r') ? left.trimEnd() : left;
}
