import { checkLinkedCells } from './blank-lines.ts';
import type { Cell } from './blank-lines.ts';

/** Where the values of jobs come from: one `:::` or `::::` of the command line. */
export interface ValueSource {
  readonly type: 'values' | 'file';
  /** The values, or the path of a file with one per line; `-` is standard input. */
  readonly items: readonly string[];
  /** `:::+`: the values belong to those of the source before, one to one. */
  readonly isLinked: boolean;
}

/** Splits the words after the options into the command and its sources. */
export function splitCommandLine(words: readonly string[]): {
  readonly command: string;
  readonly words: readonly string[];
  readonly sources: readonly ValueSource[];
} {
  const isMark = (word: string): boolean => /^:::(:?)(\+?)$/.test(word);
  const end = words.findIndex(isMark);
  const command = (end < 0 ? words : words.slice(0, end)).join(' ');
  if (end < 0) return { command, words, sources: [] };
  const sources: { type: ValueSource['type']; items: string[]; isLinked: boolean }[] = [];
  for (const word of words.slice(end)) {
    if (isMark(word))
      sources.push({
        type: word.startsWith('::::') ? 'file' : 'values',
        items: [],
        isLinked: word.endsWith('+'),
      });
    else sources.at(-1)?.items.push(word);
  }
  return {
    command,
    words: words.slice(0, end),
    // Each file is a source of its own.
    sources: sources.flatMap((source) =>
      source.type === 'values' ? [source] : source.items.map((path) => ({ ...source, items: [path] })),
    ),
  };
}

export type Row = readonly string[];

export interface Table<Each extends Cell = Cell> {
  readonly rows: readonly (readonly Each[])[];
  readonly isLinked: boolean;
}

/**
 * A row with all rows of the sources after it. Linked sources end with the shortest one.
 * @param index of the row in its source
 * @throws Error if a blank line is linked with a value
 */
export function* combinations<Each extends Cell>(
  row: readonly Each[],
  index: number,
  [next, ...others]: readonly Table<Each>[],
): Generator<readonly Each[]> {
  if (next === undefined) yield row;
  else if (next.isLinked) {
    const partner = next.rows[index];
    if (partner === undefined) return;
    checkLinkedCells([...row.slice(-1), ...partner]);
    yield* combinations([...row, ...partner], index, others);
  } else
    for (const [at, columns] of next.rows.entries()) yield* combinations([...row, ...columns], at, others);
}

/**
 * `--link`: all sources side by side. Shorter ones begin again until the longest has ended.
 * @throws Error if a blank line is linked with a value
 */
export async function* sideBySide(
  first: AsyncIterable<readonly Cell[]>,
  others: readonly Table[],
): AsyncGenerator<readonly Cell[]> {
  const longest = Math.max(...others.map(({ rows }) => rows.length));
  const at = (rows: Table['rows'], index: number): readonly Cell[] => rows[index % rows.length] ?? [];
  const kept: (readonly Cell[])[] = [];
  /** @param own undefined once the first source has ended */
  const rowAt = (index: number, own?: readonly Cell[]): readonly Cell[] => {
    const row = [...(own ?? at(kept, index)), ...others.flatMap(({ rows }) => at(rows, index))];
    checkLinkedCells([...(own ?? []), ...others.flatMap(({ rows }) => rows[index] ?? [])], row);
    return row;
  };
  let index = 0;
  for await (const row of first) {
    if (index < longest) kept.push(row);
    yield rowAt(index++, row);
  }
  for (; index > 0 && index < longest; index++) yield rowAt(index);
}

/** How many rows a job gets. */
export interface Grouping {
  /** 0 takes a row, but its job gets no value. Undefined: as many as fit into a command. */
  readonly rows?: number | undefined;
  /** The rows of the last command are spread over this many jobs (`-X`, `-m`). */
  readonly spread?: number | undefined;
}

/** @param shareOf the part of the longest command that a row takes */
export async function* grouped<Each>(
  source: AsyncIterable<Each>,
  { rows: most, spread = 1 }: Grouping,
  shareOf: (row: Each) => number,
): AsyncGenerator<readonly Each[]> {
  let rows: Each[] = [];
  let share = 0;
  for await (const row of source) {
    const added = most === undefined ? shareOf(row) : 0;
    if (rows.length > 0 && (share + added > 1 || rows.length === most)) {
      yield rows;
      [rows, share] = [[], 0];
    }
    share += added;
    // A full group is spread too if it turns out to be the last.
    if (rows.push(row) < (most ?? Infinity) || (spread > 1 && most !== 0)) continue;
    yield rows;
    rows = [];
  }
  const each = Math.max(1, Math.ceil(rows.length / spread));
  for (let start = 0; start < rows.length; start += each) yield rows.slice(start, start + each);
}
