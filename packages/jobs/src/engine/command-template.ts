/** The values of one job: what stands after `:::`, or a line of a file, split into columns. */
export interface JobValues {
  /** Number of the job in its run, from 1. */
  readonly seq: number;
  readonly values: readonly string[];
  /** Names of the columns (`--header`). */
  readonly names: readonly string[];
  /** For `{%}`, which stays as it is until the job has a slot. */
  readonly slot?: number | undefined;
}

/** How values get into a command. */
export interface FillOptions {
  /** Stands for the values instead of `{}` (`-I`). */
  readonly replace?: string | undefined;
  /** A word with a placeholder is repeated for each value (`-X`, `-N`). */
  readonly repeatsWords?: boolean | undefined;
}

/** A name or number, and what to do with the value: `{}`, `{.}`, `{2/.}`, `{beta}`. */
const placeholders = /\{([^{}]*?)(\/\.|\/\/|\/|\.)?\}/g;
/** What is left of them with `-I`, after its string. */
const besideReplace = /\{(?!-?\d*\})([^{}]*?)(\/\.|\/\/|\/|\.)?\}/;

const withoutExtension = (value: string): string => value.replace(/\.[^/.]*$/, '');
const baseName = (value: string): string => value.replace(/^.*\//s, '');
const directory = (value: string): string =>
  /^(.*[^/])\/+[^/]+\/*$/s.exec(value)?.[1] ?? (value.startsWith('/') ? '/' : '.');
const changes: Readonly<Record<string, (value: string) => string>> = {
  '.': withoutExtension,
  '/': baseName,
  '//': directory,
  '/.': (value) => withoutExtension(baseName(value)),
};

export interface Placeholder {
  readonly text: string;
  readonly index: number;
  readonly key: string;
  readonly change: string;
}

/** Everything that has the form of a placeholder. */
export function placeholdersIn(
  template: string,
  { replace = '{}' }: FillOptions = {},
): readonly Placeholder[] {
  const pattern =
    replace === '{}' ? placeholders : new RegExp(`${RegExp.escape(replace)}|${besideReplace.source}`, 'g');
  return Array.from(template.matchAll(pattern), ({ 0: text, 1: key = '', 2: change = '', index }) => ({
    text,
    index,
    key,
    change,
  }));
}

/** @returns undefined if it is none for this job, so that `${HOME}` still belongs to the shell */
export function valuesOf(
  { key, change }: Placeholder,
  job: JobValues,
  all = job.values,
): readonly string[] | undefined {
  if (key === '#' || key === '%')
    return change === '' ? [String(key === '#' ? job.seq : (job.slot ?? '{%}'))] : undefined;
  const column = /^-?\d+$/.test(key) ? Number(key) : job.names.indexOf(key) + 1;
  if (column === 0 && !isForAll(key)) return undefined;
  const values = isForAll(key) ? all : [job.values.at(column > 0 ? column - 1 : column) ?? []].flat();
  return values.map((value) => changes[change]?.(value) ?? value);
}

const isForAll = (key: string): boolean => key === '' || key === '0';

interface Style extends FillOptions {
  /** For values that become part of a shell command. */
  readonly quote?: ((value: string) => string) | undefined;
  /** Between values. Default: a space. */
  readonly separator?: string;
}

/** Replaces GNU parallel's placeholders. */
export function fill(template: string, job: JobValues, style: Style = {}): string {
  const { quote, separator = ' ', repeatsWords = false } = style;
  const fillWith = (text: string, all: readonly string[]): string => {
    let [filled, end] = ['', 0];
    for (const found of placeholdersIn(text, style)) {
      const values = valuesOf(found, job, all);
      if (values === undefined) continue;
      const quoted = quote === undefined || found.key === '%' ? values : values.map(quote);
      filled += text.slice(end, found.index) + quoted.join(separator);
      end = found.index + found.text.length;
    }
    return filled + text.slice(end);
  };
  if (!repeatsWords || job.values.length < 2) return fillWith(template, job.values);
  return template.replace(/\S+/g, (word) =>
    placeholdersIn(word, style).some(({ key }) => isForAll(key))
      ? job.values.map((value) => fillWith(word, [value])).join(separator)
      : fillWith(word, job.values),
  );
}

/** Whether the values are commands themselves, as in `:::: commands.txt`. */
export function takesCommands(template: string, job: JobValues, options: FillOptions): boolean {
  if (!template.startsWith('{') && options.replace === undefined) return template === '';
  const [first] = placeholdersIn(template, options);
  return template === '' || (first?.index === 0 && valuesOf(first, job) !== undefined);
}

/**
 * The shell command of a job. Like GNU parallel, it appends the values if the template has no placeholder.
 * @param options.words those of the template, if each is to reach the program as it is (`-q`)
 */
export function fillCommand(
  template: string,
  job: JobValues,
  options: FillOptions & { readonly words?: readonly string[] | undefined } = {},
  quote = shellQuoted,
): string {
  const { replace, repeatsWords, words } = options;
  if (template === '') return job.values.join(' ');
  const hasPlaceholder = placeholdersIn(template, options).some(
    (found) => valuesOf(found, job) !== undefined,
  );
  const appended = hasPlaceholder ? [] : job.values;
  if (words !== undefined) {
    const filled = words.flatMap((word) =>
      fill(word, job, { replace, repeatsWords, separator: '\0' }).split('\0'),
    );
    return [...filled, ...appended].map(quote).join(' ');
  }
  if (!hasPlaceholder) return [template, ...appended.map(quote)].join(' ');
  return fill(template, job, {
    replace,
    repeatsWords,
    quote: takesCommands(template, job, options) ? undefined : quote,
  });
}

/** Quotes as GNU parallel does, so that each can continue the log of the other. */
export function shellQuoted(value: string): string {
  if (value === '') return "''";
  return /^[\w+./-]+$/.test(value) ? value : `'${value.replaceAll("'", `'"'"'`)}'`.replace(/^''|''$/g, '');
}

/** The quoting of stored job logs that keep the empty `''` around a value which begins or ends with a quote. */
export const fullyQuoted = (value: string): string =>
  value.includes("'") ? `'${value.replaceAll("'", `'"'"'`)}'` : shellQuoted(value);
