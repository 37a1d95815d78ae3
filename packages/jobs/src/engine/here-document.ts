import { ShellText } from './shell-text.ts';

/** A redirection with `<<` or `<<-`, whose text begins after the next line break. */
export interface HereDocument {
  readonly delimiter: ShellText;
  readonly stripsTabs: boolean;
}

interface Line {
  /** Without its line break. */
  readonly content: ShellText;
  /** The index of that line break. */
  readonly end: number;
}

/**
 * Finds the end of a here-document.
 * @param isInSubstitution there, bash also ends it at a line that begins with the delimiter and has a `)`
 * @returns the text that bash expands, which is empty if the delimiter is quoted, and the index at which commands go on
 * @throws ExposedValue if a value ends the document
 */
export function readHereDocument(
  source: ShellText,
  start: number,
  { delimiter, stripsTabs }: HereDocument,
  isInSubstitution: boolean,
): { readonly expanded: ShellText; readonly end: number } {
  const word = withoutQuotes(delimiter.text);
  const isQuoted = word !== delimiter.text;
  const lines: ShellText[] = [];
  let at = start;
  while (at < source.text.length) {
    const { content, end } = lineAt(source, at, !isQuoted);
    const text = stripsTabs ? content.text.replace(/^\t+/, '') : content.text;
    const closesSubstitution = isInSubstitution && text.startsWith(word) && text.includes(')', word.length);
    if (text === word || closesSubstitution) {
      const restLength = text.length - word.length;
      source.rejectValueAt(at - 1, 'end-of-here-document');
      if (closesSubstitution) content.rejectValuesWith(/\)/g, 'end-of-here-document');
      // With <<END{#}, the last line has a value too.
      if (!delimiter.hasValue)
        source.slice(at, end - restLength).rejectValuesWith(/./gs, 'end-of-here-document');
      at = closesSubstitution ? end - restLength : end + 1;
      break;
    }
    if (!isQuoted) lines.push(content, ShellText.of('\n'));
    at = end + 1;
  }
  return { expanded: ShellText.join(lines), end: at };
}

/** @param joinsLines a backslash before a line break continues the line */
function lineAt(source: ShellText, start: number, joinsLines: boolean): Line {
  const { text } = source;
  const parts: ShellText[] = [];
  let [partStart, end] = [start, start];
  for (; end < text.length && text[end] !== '\n'; end++) {
    if (!joinsLines || text[end] !== '\\') continue;
    end++;
    if (text[end] !== '\n') continue;
    parts.push(source.slice(partStart, end - 1));
    partStart = end + 1;
  }
  return { content: ShellText.join([...parts, source.slice(partStart, end)]), end };
}

function withoutQuotes(word: string): string {
  return word.replace(
    /\\(.)|\$?'([^']*)'|\$?"((?:\\.|[^"\\])*)"/gs,
    (_, escaped?: string, single?: string, double?: string) =>
      escaped ?? single ?? double?.replace(/\\([$`"\\])/g, '$1') ?? '',
  );
}
