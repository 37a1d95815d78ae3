import { shellQuoted } from './command-template.ts';
import { scanCommand } from './shell-scanner.ts';
import { ExposedValue, ShellText } from './shell-text.ts';
import type { Place } from './shell-text.ts';

type Quote = (value: string) => string;

const viaVariable = 'begin the command with v={}; and write $v there';
const explanations: Readonly<Record<Place, string>> = {
  quotes:
    'stands in quotes or after a backslash; values are quoted already, so put the placeholder outside, and write $(…) instead of backquotes',
  'here-document': `stands in a here-document, where quotes do not protect it; ${viaVariable}`,
  'end-of-here-document': `would end its here-document; choose another delimiter, or ${viaVariable}`,
  comment: 'has a line break and stands in a comment; remove the placeholder or the comment',
  arithmetic: 'stands where bash evaluates a number, a subscript or the name of a variable',
  redirection: 'follows >&, where bash expands it twice; write &> instead',
};

/**
 * Checks that bash takes no value of a job for code.
 * @param fillWith builds the job's command, and passes each value that is meant as text through its argument
 * @param quote how the command that runs has its values quoted
 * @throws Error
 */
export function checkValuesStayText(fillWith: (quote: Quote) => string, quote: Quote = shellQuoted): void {
  const values: string[] = [];
  const outline = fillWith((value) => `\0${values.push(value) - 1}\0`); // no command can have a NUL byte
  // Values that need no quotes can do nothing but end a here-document.
  if (!outline.includes('<<') && values.every((value) => quote(value) === value)) return;
  const parts = outline
    .split(/\0(\d+)\0/)
    .flatMap((part, index) => (index % 2 === 0 ? ShellText.of(part) : partsOf(values[Number(part)], quote)));
  try {
    scanCommand(ShellText.join(parts));
  } catch (cause) {
    if (!(cause instanceof ExposedValue)) throw cause;
    throw new Error(
      `the shell would take a value for code, because it ${explanations[cause.place]}: ${cause.value}`,
      { cause },
    );
  }
}

/** Tells the characters of a value from the quotes that are added to it. */
function partsOf(value = '', quote: Quote): readonly ShellText[] {
  const quoted = quote(value);
  if (quoted === value) return [ShellText.of(value, value)];
  return [...quoted.matchAll(/(['"])(.*?)\1/gs)].flatMap(([, mark = '', content = '']) => [
    ShellText.of(mark),
    ShellText.of(content, value),
    ShellText.of(mark),
  ]);
}
