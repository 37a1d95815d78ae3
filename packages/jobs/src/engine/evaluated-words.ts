// Bash evaluates some words as numbers or as names of variables, after it has removed their quotes. It then expands their array subscripts,
// so that 'a[$(date)]' runs a command.
import type { ShellText } from './shell-text.ts';

/** What can run a command in arithmetic. `$name` cannot, and may be a part of an associative array's key. */
export const substitutions = /`|\$(?![\w ])/g;

const assignment = /^([A-Za-z_]\w*)(\[.*\])?\+?=/s;
const numericComparison = /^-(eq|ne|lt|le|gt|ge)$/;
/** `-p` is an option of `time` and of `command`. */
const commandPrefix = /^(builtin|command|-p|--)$/;
const declaration = /^(declare|typeset|local|export|readonly)$/;

export const isAssignment = ({ text }: ShellText): boolean => assignment.test(text);

/** Checks the commands of one script, in their order. All methods throw ExposedValue. */
export class EvaluatedWords {
  /** Variables that evaluate what is assigned to them: those of bash, and those that the script has declared with -i. */
  readonly #integers = new Set(['RANDOM', 'SRANDOM', 'SECONDS', 'OPTIND', 'HISTCMD']);

  /** @param words of a simple command, without its redirections */
  checkCommand(words: readonly ShellText[]): void {
    const nameAt = words.findIndex((word) => !isAssignment(word) && !commandPrefix.test(word.text));
    const name = words[nameAt]?.text ?? '';
    const operands = words.slice(nameAt + 1);
    if (declaration.test(name)) this.#checkDeclaration(operands);
    else if (/^(let|read|unset)$/.test(name)) operands.forEach(checkSubscripts);
    else if (/^(test|\[)$/.test(name)) following(operands, /^-v$/).forEach(checkSubscripts);
    else if (name === 'printf') checkOptionWithName(operands, 'v');
    else if (name === 'wait') checkOptionWithName(operands, 'p');
    else if (/^(compgen|complete)$/.test(name))
      for (const list of following(operands, /^-\w*W$/))
        list.rejectValuesWith(/`|\$(?![\w ])|[<>]\(/g, 'arithmetic');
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

const following = (words: readonly ShellText[], option: RegExp): ShellText[] =>
  words.filter((_, index) => option.test(words[index - 1]?.text ?? ''));

/** The option takes the name of a variable, in the next word or in its own. A value in the first operand can be that option too. */
function checkOptionWithName(operands: readonly ShellText[], letter: string): void {
  const optionCount = operands.findIndex(({ text }) => !/^['"]*-/.test(text));
  const options = operands.slice(0, optionCount < 0 ? undefined : optionCount);
  options.filter(({ text }) => new RegExp(`^['"]*-\\w*${letter}`).test(text)).forEach(checkSubscripts);
  following(operands, new RegExp(`^-\\w*${letter}$`)).forEach(checkSubscripts);
}

const variableOf = ({ text }: ShellText): string => /^\w+/.exec(text)?.[0] ?? text;

/** @throws ExposedValue */
export function checkSubscripts(word: ShellText): void {
  const start = word.text.indexOf('[');
  if (start >= 0) word.slice(start).rejectValuesWith(substitutions, 'arithmetic');
}
