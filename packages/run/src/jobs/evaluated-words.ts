// Bash evaluates some words as numbers or as names of variables, after it has removed their quotes. It then expands their array subscripts,
// so that 'a[$(date)]' runs a command.
import type { ShellText } from './shell-text.ts';

/** What can run a command in arithmetic. `$name` cannot, and may be a part of an associative array's key. */
export const substitutions = /`|\$(?![\w ])/g;

const assignment = /^([A-Za-z_]\w*)(\[.*\])?\+?=/s;
const numericComparison = /^-(eq|ne|lt|le|gt|ge)$/;
const declaration = /^(declare|typeset|local|export|readonly)$/;

export const isAssignment = ({ text }: ShellText): boolean => assignment.test(text);

/** Checks the commands of one script, in their order. All methods throw ExposedValue. */
export class EvaluatedWords {
  /** Variables that evaluate what is assigned to them: those of bash, and those that the script has declared with -i. */
  readonly #integers = new Set(['RANDOM', 'SRANDOM', 'SECONDS', 'OPTIND', 'HISTCMD']);

  /** @param words of a simple command, without its redirections */
  checkCommand(words: readonly ShellText[]): void {
    const nameAt = words.findIndex((word) => !isAssignment(word) && !/^(builtin|command)$/.test(word.text));
    const name = words[nameAt]?.text ?? '';
    const operands = words.slice(nameAt + 1);
    if (declaration.test(name)) this.#checkDeclaration(operands);
    else if (/^(let|read|unset)$/.test(name)) operands.forEach(checkSubscripts);
    else if (/^(printf|test|\[)$/.test(name))
      operands.filter((_, index) => operands[index - 1]?.text === '-v').forEach(checkSubscripts);
    const assignments = nameAt < 0 || declaration.test(name) ? words : words.slice(0, nameAt);
    assignments.filter((word) => this.#integers.has(variableOf(word))).forEach(checkSubscripts);
  }

  /** @param words those between `[[` and `]]` */
  checkCondition(words: readonly ShellText[]): void {
    for (const [index, word] of words.entries()) {
      const [before, after] = [words[index - 1]?.text ?? '', words[index + 1]?.text ?? ''];
      if (before === '-v' || numericComparison.test(before) || numericComparison.test(after))
        checkSubscripts(word);
    }
  }

  #checkDeclaration(operands: readonly ShellText[]): void {
    const options = operands.flatMap(({ text }) => (/^-\w+$/.test(text) ? [text] : [])).join('');
    for (const word of operands) {
      if (options.includes('i')) this.#integers.add(variableOf(word));
      const hasSubscriptInName = /^[^=]*\[/.test(word.text);
      if (hasSubscriptInName || options.includes('n')) checkSubscripts(word);
      // If the variable is an array, a quoted list is parsed again.
      if (/^[^=]*=['"]+\(.*\)['"]+$/s.test(word.text))
        word.rejectValuesWith(/`|\$(?![\w ])|[<>]\(/g, 'arithmetic');
    }
  }
}

const variableOf = ({ text }: ShellText): string => /^\w+/.exec(text)?.[0] ?? text;

/** @throws ExposedValue */
export function checkSubscripts(word: ShellText): void {
  const start = word.text.indexOf('[');
  if (start >= 0) word.slice(start).rejectValuesWith(substitutions, 'arithmetic');
}
