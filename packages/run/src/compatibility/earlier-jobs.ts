// How release 0.1 made jobs of a command line.
import { buffer } from 'node:stream/consumers';
import type { CommandLine, LineJobs } from '../client/command-line.ts';
import type { OpenValues } from '../client/value-files.ts';
import { messageOf, wrongInput } from '../errors.ts';
import { fill, formerlyQuoted, placeholdersIn, takesCommands, valuesOf } from '../jobs/command-template.ts';
import type { JobValues, Placeholder } from '../jobs/command-template.ts';
import type { Job } from '../jobs/job-queue.ts';
import { combinations, splitCommandLine } from '../jobs/job-values.ts';
import type { Table, ValueSource } from '../jobs/job-values.ts';
import { variablesFor } from '../jobs/job-variables.ts';
import { checkedPath } from '../job-paths.ts';
import { templateChecks } from '../jobs/template-checks.ts';
import { checkValuesStayText } from '../jobs/value-check.ts';

/** Whether 0.1 had all the options with which a command line reads its values and fills them in. */
export function hasEarlierMeaning(line: CommandLine): boolean {
  const { csv, delimiter, trim, skipsEmpty, skipsFirstLine, isLinked, grouping, replace, isQuoted } = line;
  const later = [csv, delimiter, trim, skipsEmpty, skipsFirstLine, isLinked, grouping, replace, isQuoted];
  return [...later, line.isShuffled].every((option) => option === undefined || option === false);
}

/** 0.1 had no `{%}`, took `{0}` for `{1}` and `{#.}` for `{#}`, and gave a missing column an empty value. */
function earlierValuesOf(placeholder: Placeholder, job: JobValues): readonly string[] | undefined {
  const { key } = placeholder;
  const all = (values: readonly string[]) => valuesOf({ ...placeholder, key: '' }, job, values);
  if (key === '') return all(job.values);
  if (key === '#') return all([String(job.seq)]);
  const column = Number(key);
  if (/^-?\d+$/.test(key)) return all([job.values.at(column > 0 ? column - 1 : column) ?? '']);
  return job.names.includes(key) ? all([job.values[job.names.indexOf(key)] ?? '']) : undefined;
}

export function earlierFill(template: string, job: JobValues, quote?: (value: string) => string): string {
  return fill(template, job, { quote, valuesOf: earlierValuesOf });
}

/** Values are always quoted, also where the command begins with one. */
function earlierCommand(template: string, job: JobValues, quote = formerlyQuoted): string {
  const hasPlaceholder = placeholdersIn(template).some((found) => earlierValuesOf(found, job) !== undefined);
  if (hasPlaceholder) return earlierFill(template, job, quote);
  return [template, ...job.values.map(quote)].join(' ');
}

/** 0.1 wrote a space for a line break into its logs. */
export const earlierLogged = (command: string): string => command.replaceAll('\n', ' ');

/** The jobs of a command line for which {@link hasEarlierMeaning} holds. All values are read before the first job, as they are. */
export class EarlierJobs implements LineJobs {
  readonly canRepeat = true;
  readonly #line: CommandLine;
  readonly #open: OpenValues;
  readonly #command: string;
  readonly #sources: readonly ValueSource[];
  readonly #variables: Job['variables'];
  readonly #check: (job: JobValues) => void;
  #lines: Promise<(readonly string[])[]> | undefined;

  constructor(line: CommandLine, open: OpenValues, tell: (text: string) => void) {
    const files = (line.argFiles ?? []).flatMap((path) => ['::::', path]);
    const { command, sources } = splitCommandLine([...line.words, ...files]);
    this.#line = line;
    this.#open = open;
    this.#command = command;
    this.#sources = sources.length > 0 ? sources : [{ type: 'file', items: ['-'], isLinked: false }];
    this.#variables = variablesFor('', line.variables ?? [], process.env);
    this.#check = earlierChecks(command, tell);
  }

  job(row: JobValues): Job {
    const { inputs = [], returns = [], tag } = this.#line;
    const command = earlierCommand(this.#command, row);
    const paths = (texts: readonly string[]) => texts.map((text) => checkedPath(earlierFill(text, row)));
    try {
      this.#check(row);
      return {
        ...row,
        command,
        formerCommand: earlierLogged(command),
        variables: this.#variables,
        tag: tag === undefined || tag === '{}' ? undefined : earlierFill(tag, row), // a job without values gets its host
        inputs: paths(inputs),
        returns: paths(returns),
      };
    } catch (thrown) {
      throw wrongInput(thrown);
    }
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Job> {
    const { names, tables } = await this.#tables().catch((thrown: unknown) =>
      Promise.reject(wrongInput(thrown)),
    );
    let seq = 0;
    for (const values of combinations([], 0, tables)) yield this.job({ seq: ++seq, values, names });
  }

  async #tables(): Promise<{ readonly names: readonly string[]; readonly tables: readonly Table[] }> {
    const { colsep, hasHeader = false } = this.#line;
    const separator = colsep === undefined ? undefined : new RegExp(colsep);
    this.#lines ??= Promise.all(this.#sources.map((source) => this.#linesOf(source)));
    const names: string[] = [];
    let length = 0;
    const tables = (await this.#lines).map((lines, index): Table => {
      const rows = lines.map((line) => (separator === undefined ? [line] : cellsOf(line, separator)));
      if (hasHeader) names.push(...(rows.shift() ?? []));
      // A linked source that is shorter than its partner begins again.
      if (this.#sources[index]?.isLinked === true && length > 0 && rows.length > 0)
        return { rows: Array.from({ length }, (_, at) => rows[at % rows.length] ?? []), isLinked: true };
      length = rows.length;
      return { rows, isLinked: false };
    });
    return { names, tables };
  }

  async #linesOf({ type, items }: ValueSource): Promise<readonly string[]> {
    if (type === 'values') return items;
    const [path = '-'] = items;
    const data = await buffer(this.#open(path));
    // Only standard input lost its byte order mark.
    const text = new TextDecoder('utf-8', { ignoreBOM: path !== '-' }).decode(data).replace(/\n$/, '');
    return text === '' ? [] : text.split('\n');
  }
}

/** A group of the expression that has not matched gives undefined. */
function cellsOf(line: string, separator: RegExp): readonly string[] {
  return line.split(separator).map((cell: string | undefined) => cell ?? '');
}

/** 0.1 ran the commands that the checks of placeholders refuse, so the first refusal is only told. But no value may become code. */
function earlierChecks(command: string, tell: (text: string) => void): (job: JobValues) => void {
  const template = { command, inputs: [], returns: [] };
  let check: ((job: JobValues) => void) | undefined;
  let hasTold = false;
  return (job) => {
    // Every release has run such commands unchecked.
    if (!takesCommands(command, job, {}))
      checkValuesStayText((quote) => earlierCommand(command, job, quote), formerlyQuoted);
    if (hasTold) return;
    try {
      check ??= templateChecks(template, [], tell);
      check(job);
    } catch (thrown) {
      hasTold = true;
      tell(messageOf(thrown));
    }
  };
}
