import { fillCommand, placeholdersIn } from './command-template.ts';
import type { JobValues, Placeholder } from './command-template.ts';
import { checkedCommand } from './plan-jobs.ts';
import type { JobTemplate } from './plan-jobs.ts';
import { checkValuesStayText } from './value-check.ts';

/**
 * Looks for placeholders that would not do what their user expects.
 * @param others further texts with placeholders
 * @returns checks a job
 * @throws Error, as does the function
 */
export function templateChecks(
  template: JobTemplate,
  others: readonly string[],
  tell: (text: string) => void,
): (job: JobValues) => void {
  const { command, inputs, returns, words, isGrouped = false } = template;
  const paths = [...inputs, ...returns, ...others];
  if (command.startsWith('-')) throw new Error(`unknown option '${command.split(' ')[0] ?? ''}'`);
  if ([command, ...paths].some((text) => /\{=.*=\}/s.test(text)))
    throw new Error(
      'Perl expressions in {= =} are not supported; change the value in the shell: v={}; echo "${v/R1/R2}"',
    );
  if (paths.some((text) => text.includes('{%}')))
    throw new Error('{%} is known only in the command and in --tagstring');
  const found = [
    ...commandPlaceholders(template),
    ...paths.flatMap((text) => placeholdersIn(text, template)).map((each) => ({ ...each, around: '' })),
  ];
  return (job) => {
    if (job.seq === 1 && !isGrouped)
      for (const placeholder of found) {
        const problem = placeholder.around === '$' ? undefined : columnProblem(placeholder, job);
        if (problem === undefined) continue;
        // In quotes it may belong to awk, jq or a regular expression.
        if (placeholder.around === '' && words === undefined && job.names.length > 0)
          throw new Error(problem);
        tell(problem);
      }
    if (words !== undefined) return;
    checkedCommand(template, job); // the scanner needs much memory for each character
    checkValuesStayText((quote) => fillCommand(command, job, template, quote));
  };
}

function commandPlaceholders(template: JobTemplate): (Placeholder & { readonly around: string })[] {
  const { command } = template;
  return placeholdersIn(command, template).map((each) => ({
    ...each,
    around: aroundOf(command.slice(0, each.index)),
  }));
}

function columnProblem({ text, key }: Placeholder, { names, values }: JobValues): string | undefined {
  if (/^-?\d+$/.test(key))
    return Math.abs(Number(key)) > values.length
      ? `${text} is no column: the first job has ${values.length}`
      : undefined;
  if (names.length === 0 || !/^[\p{L}_][\p{L}\d_ -]*$/u.test(key)) return undefined;
  if (names.indexOf(key) !== names.lastIndexOf(key)) return `several columns are named ${text}`;
  return names.includes(key)
    ? undefined
    : `${text} is no column: the header has ${names.map((name) => JSON.stringify(name)).join(', ')}`;
}

/**
 * Only decides whether an unknown column is an error or a warning, so it ignores comments and here-documents.
 * @returns the quote that is open at the end of a piece of shell; `$` if braces there belong to the shell, curl or git
 */
function aroundOf(text: string): string {
  const open: string[] = [];
  for (let index = 0; index < text.length; index++) {
    const [character, inside] = [text.charAt(index), open.at(-1)];
    if (character === inside) open.pop();
    else if (inside === "'") continue;
    else if (character === '\\') index++;
    else if (character === '(' && (inside !== '"' || text[index - 1] === '$')) open.push(')');
    else if (character === '`' || (inside !== '"' && `"'`.includes(character))) open.push(character);
  }
  const quote = open.at(-1)?.replace(')', '') ?? '';
  return text.endsWith('$') || (quote === '' && /[%@^]$/.test(text)) ? '$' : quote;
}
