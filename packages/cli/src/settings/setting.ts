import { looksSecret } from '@rserpool/pool/internal';
import { messageOf } from '@rserpool/runtime';
import { isBareNumber, parseSizeBytes, parseTimeMs } from '@rserpool/runtime/quantities';
import * as z from 'zod';

/**
 * A setting can be an option on the command line, an environment variable, or an entry of the configuration file. The key `maxSessions` in
 * a {@link SettingTable} becomes `--max-sessions`, `RSERPOOL_MAX_SESSIONS` and `max-sessions:`.
 */
export interface Setting<Value, Initial = Value> {
  /** The option's argument for `--help`: `<n>`; undefined for a switch. */
  readonly argument: string | undefined;
  readonly description: string;
  /** Parses the value in the configuration file, and also the result of `fromText`. */
  readonly schema: z.ZodType<Value>;
  /** Converts the texts of the option for the schema: several if it was repeated, none for a switch. */
  fromText(texts: readonly string[]): unknown;
  readonly initial: Initial;
  /** Possible values, for `--help` and completion. */
  readonly choices?: readonly string[];
  /** Heading in `--help`; undefined for the command's own options, which come first. */
  readonly group?: string;
  /** How `--help` shows the initial value. */
  toText?(value: Value): string;
  /** What `--help` gives as the default of a setting that has no initial value. */
  readonly defaultText?: string | undefined;
  /** For a switch that also has the option `--no-…`: the description of that option. */
  readonly negation?: string;
  /** A letter for the option, such as the `k` of `-k`. */
  readonly short?: string;
  /** The option can be repeated, and its environment variable can have several values, separated by commas or spaces. */
  readonly repeatable?: boolean;
  /** The variable of this name belongs to other commands, where it means something else. */
  readonly ignoresEnvironment?: boolean;
  /** A time for which a bare number other than 0 is an error, except in a configuration file, where it is milliseconds. */
  readonly needsUnit?: boolean;
  /** A time above Node's longest timer is an error, except in a configuration file, where it is cut to that. */
  readonly isTimer?: boolean;
}

export type SettingTable = Readonly<Record<string, Setting<unknown>>>;

/** The parsed values of a table's settings. */
export type SettingValues<Table extends SettingTable> = {
  readonly [Name in keyof Table]: Table[Name] extends Setting<infer Value, infer Initial>
    ? Value | Initial
    : never;
};

const last = (texts: readonly string[]): string => texts.at(-1) ?? '';

/** Parses a number. Returns any other text unchanged, so that the error message can show it. */
const numberFrom = (text: string): unknown =>
  text.trim() === '' || Number.isNaN(Number(text)) ? text : Number(text);

/** Templates put numbers and switches of a configuration file in quotes. */
function unquoted<Value>(schema: z.ZodType<Value>): z.ZodType<Value> {
  return z.preprocess((value) => {
    if (value === 'true' || value === 'false') return value === 'true';
    return typeof value === 'string' ? numberFrom(value) : value;
  }, schema);
}

export function text(argument: string, description: string): Setting<string, undefined> {
  return {
    argument,
    description,
    schema: z.string().min(1),
    fromText: last,
    initial: undefined,
  };
}

/** A repeatable option; in the configuration file, a string or a list. */
export function texts(argument: string, description: string): Setting<readonly string[]> {
  return {
    argument,
    description: `${description} (repeatable)`,
    schema: z.preprocess(
      (value) => (typeof value === 'string' ? [value] : value),
      z.array(z.string().min(1)),
    ),
    fromText: (given) => given,
    initial: [],
    repeatable: true,
  };
}

interface IntegerRange {
  readonly min: number;
  readonly max?: number;
}

export function integer(
  argument: string,
  description: string,
  range: IntegerRange,
): Setting<number, undefined> {
  return {
    argument,
    description,
    schema: unquoted(
      z
        .int()
        .min(range.min)
        .max(range.max ?? Number.MAX_SAFE_INTEGER),
    ),
    fromText: (given) => numberFrom(last(given)),
    initial: undefined,
  };
}

export function positiveNumber(argument: string, description: string): Setting<number, undefined> {
  return {
    argument,
    description,
    schema: unquoted(z.number().refine((value) => value > 0, 'expected a number above 0')),
    fromText: (given) => numberFrom(last(given)),
    initial: undefined,
  };
}

/** A number of bytes, which may have a unit: `1400`, `10kB`. */
export function byteCount(description: string, range: IntegerRange): Setting<number, undefined> {
  return withUnits(integer('<bytes>', description, range), parseSizeBytes);
}

/** A number of whole seconds, which may have a unit: `30`, `5min`. */
export function wholeSeconds(description: string, range: IntegerRange): Setting<number, undefined> {
  return withUnits(integer('<seconds>', description, range), (given) => {
    const ms = parseTimeMs(given);
    return ms === undefined ? undefined : ms / 1_000;
  });
}

function withUnits(
  setting: Setting<number, undefined>,
  parse: (text: string) => number | undefined,
): Setting<number, undefined> {
  const convert = (value: unknown): unknown =>
    typeof value === 'string' && !isBareNumber(value) ? (parse(value) ?? value) : value;
  return { ...setting, schema: z.preprocess(convert, setting.schema) };
}

/**
 * A time, in milliseconds: `500ms`, `10s`, `5min` or `1h`.
 * @param argument with `<seconds>`, a bare number is seconds. For `<time>`, see {@link Setting.needsUnit}
 */
export function duration(
  argument: '<time>' | '<seconds>',
  description: string,
  { minMs, defaultText }: { readonly minMs: number; readonly defaultText?: string },
): Setting<number, undefined> {
  const needsUnit = argument === '<time>';
  const read = (text: string): number => parseDuration(text, needsUnit ? 'ms' : 's', minMs);
  return { ...parsed(argument, description, read, durationText), needsUnit, defaultText };
}

/** A {@link duration} that is passed to one of Node's timers, which would fire at once for a time above 24.8 days. */
export function timerDuration(...parameters: Parameters<typeof duration>): Setting<number, undefined> {
  return { ...duration(...parameters), isTimer: true };
}

/** @returns milliseconds @throws Error */
export function parseDuration(text: string, bareUnit: 'ms' | 's', minMs: number): number {
  const ms = parseTimeMs(text, bareUnit);
  if (ms !== undefined && ms >= minMs) return ms;
  const meaning = bareUnit === 'ms' && isBareNumber(text) && ms !== 0 ? ', which means milliseconds' : '';
  throw new Error(
    `expected a time of at least ${durationText(minMs)}, such as 500ms or 10s, got '${text}'${meaning}`,
  );
}

function durationText(ms: number): string {
  return ms >= 1_000 && ms % 1_000 === 0 ? `${ms / 1_000}s` : `${ms}ms`;
}

/** A part of something: `5`, or `5%`, is 0.05. */
export function percent(description: string): Setting<number, undefined> {
  const read = (text: string): number => {
    const value = /^\d+(\.\d+)?%?$/.test(text) ? Number.parseFloat(text) / 100 : 0;
    if (value > 0) return value;
    throw new Error(`expected a percentage above 0, got '${text}'`);
  };
  return parsed('<percent>', description, read, (value) => `${Math.round(100 * value)}%`);
}

export function choice<const Choice extends string>(
  argument: string,
  description: string,
  choices: readonly [Choice, ...Choice[]],
): Setting<Choice, undefined> {
  return {
    argument,
    description,
    schema: z.enum(choices),
    fromText: last,
    initial: undefined,
    choices,
  };
}

/** A switch without an argument; `true` or `false` in the configuration file and the environment. */
export function flag(description: string): Setting<boolean> {
  return {
    argument: undefined,
    description,
    schema: unquoted(z.boolean()),
    fromText: ([given]) => given === undefined || given === 'true' || (given === 'false' ? false : given),
    initial: false,
  };
}

/** A switch whose default depends on other settings. `--no-…`, or `false` in the configuration file and the environment, turns it off. */
export function negatableFlag(description: string, negation: string): Setting<boolean, undefined> {
  return { ...flag(description), negation, initial: undefined };
}

/**
 * A text that `read` parses. For invalid text, `read` throws an Error that says what was expected.
 * @param toText how `--help` shows a default value
 */
export function parsed<T>(
  argument: string,
  description: string,
  read: (text: string) => T,
  toText?: (value: T) => string,
): Setting<T, undefined> {
  return {
    argument,
    description,
    schema: z.preprocess(
      (value) => (typeof value === 'number' ? String(value) : value), // `id: 7` in a file
      z.string().transform((value, context) => {
        try {
          return read(value);
        } catch (error) {
          context.addIssue({
            code: 'custom',
            message: messageOf(error),
          });
          return z.NEVER;
        }
      }),
    ),
    fromText: last,
    initial: undefined,
    ...(toText && { toText }),
  };
}

/** Repeatable `name=value` with numbers; in the configuration file, a mapping. */
export function numbers<const Name extends string>(
  argument: string,
  description: string,
  names: readonly [Name, ...Name[]],
): Setting<Partial<Record<Name, number>>> {
  return {
    argument,
    description: `${description} (repeatable)`,
    schema: z.partialRecord(z.enum(names), unquoted(z.number().min(0)), {
      error: (issue) => unknownEntryText(issue, names),
    }),
    fromText: (given) =>
      Object.fromEntries(
        given.map((entry) => {
          const [name = '', value = ''] = entry.split('=', 2);
          return [name, numberFrom(value)];
        }),
      ),
    initial: {},
    repeatable: true,
  };
}

/** Puts settings under a heading in `--help`, unless they already have one. */
export function inGroup<Table extends SettingTable>(group: string, table: Table): Table {
  return Object.fromEntries(
    Object.entries(table).map(([name, setting]) => [name, { group, ...setting }]),
  ) as Table; // the same names with the same types
}

/** The names for `numbers`, taken from an object with the defaults. */
export function namesOf<Name extends string>(
  defaults: Readonly<Record<Name, number>>,
): readonly [Name, ...Name[]] {
  return Object.keys(defaults) as [Name, ...Name[]]; // the type of the parameter guarantees these keys
}

/** Adds a default value to a setting. */
export function withDefault<Value>(setting: Setting<Value, unknown>, initial: Value): Setting<Value> {
  return { ...setting, initial };
}

/** The error message for an entry that is not in `known`. For other problems it returns undefined, and zod uses its own message. */
export function unknownEntryText(issue: z.core.$ZodRawIssue, known: readonly string[]): string | undefined {
  if (issue.code !== 'unrecognized_keys') return undefined;
  const names = issue.keys.map((name) => (looksSecret(name) ? '…' : name));
  return `unknown entry ${names.join(', ')}: expected one of ${known.join(', ')}`;
}

const largest = 0xffffffff;

/** An identifier of a registrar or pool element: decimal, or hexadecimal with 0x. */
export function identifier(description: string): Setting<number, undefined> {
  return parsed('<id>', description, (text) => {
    const id = /^(0x[\da-f]{1,8}|\d{1,10})$/i.test(text) ? Number(text) : NaN;
    if (id >= 1 && id <= largest) return id;
    throw new Error(`expected an identifier from 1 to 0xffffffff, got '${text}'`);
  });
}
