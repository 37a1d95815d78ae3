import {
  describeType,
  emptyGuardText,
  isEmptyGuard,
  looksSecret,
  readVariable,
  severalValues,
  variableName,
} from '@rserpool/pool/internal';
import { maxTimerMs } from '@rserpool/runtime';
import { isBareNumber } from '@rserpool/runtime/quantities';
import { type Command, Option } from 'commander';
import * as z from 'zod';
import { CommandError, ExitCode } from '../exit-code.ts';
import { readOptionFile, wrongOption } from './option-file.ts';
import { type Setting, type SettingTable, type SettingValues, unknownEntryText } from './setting.ts';
import { parseConfig } from './parse-config.ts';
import { withoutRetiredEntries } from './retired-entries.ts';

/** The settings that hold a secret, or the path of one. */
const secretSettings = /(token|tls-key|keys|credential|(token|key|psk)-file)$/;

const longestTimerText = "24.8d, the limit of Node's timers";

/** Adds `--config` and one option for each setting. */
export function addSettings(command: Command, table: SettingTable): void {
  for (const [name, setting] of Object.entries(table)) {
    command.addOption(optionOf(name, setting));
    if (setting.negation !== undefined) command.addOption(negationOf(name, setting));
  }
  command.addOption(
    new Option(
      '--config <file>',
      'read options from a YAML or JSON file; the command line and the environment take precedence',
    ),
  );
}

/** The settings as the user gave them, not yet parsed. */
export interface GivenSettings {
  readonly options: Readonly<Record<string, unknown>>;
  readonly environment: NodeJS.ProcessEnv;
  /** Already parsed, since a file with a mistake is refused as a whole. */
  readonly file: Readonly<Record<string, unknown>>;
  /** The file's path, and its entries as they are written. */
  readonly written?: { readonly path: string; readonly content: unknown };
  /** One for each entry of the file that is ignored. */
  readonly warnings: readonly string[];
}

/**
 * Collects the settings from the command line, the environment and the file of `--config`, which may contain only settings of `table`.
 * @throws CommandError usage, with the place, what was expected and what was given
 */
export async function givenSettings(
  command: Command,
  table: SettingTable,
  environment: NodeJS.ProcessEnv = process.env,
): Promise<GivenSettings> {
  const options: Record<string, unknown> = command.opts();
  const path = options['config'] ?? readVariable('config', environment);
  if (typeof path !== 'string' || path === '') return { options, environment, file: {}, warnings: [] };
  const entries = withoutEmptyEntries(
    path,
    (await parseConfig(path, readOptionFile('--config', path))) ?? {},
  );
  const { content, warnings } = withoutRetiredEntries(command, path, entries);
  const file = configValues(path, content, table);
  return { options, environment, file, written: { path, content }, warnings };
}

/**
 * Parses the settings of a table. The command line takes precedence over the environment, and the environment over the file.
 * @throws CommandError usage, as {@link givenSettings}; RSerPoolError invalid-argument for an empty variable that protects something
 */
export function settingValues<Table extends SettingTable>(
  given: GivenSettings,
  table: Table,
): SettingValues<Table> {
  const values = Object.entries(table).map(([name, setting]) => {
    const found = givenTexts(given, name, setting);
    if (found !== undefined) return [name, fromTexts(found.source, setting, found.texts)];
    if (!Object.hasOwn(given.file, name)) return [name, setting.initial];
    return [name, exceedsTimer(setting, given.file[name]) ? maxTimerMs : given.file[name]];
  });
  return Object.fromEntries(values) as SettingValues<Table>; // each value was parsed with the schema of its setting
}

/** What the command line, or else the environment, says about a setting. */
function givenTexts(
  { options, environment }: GivenSettings,
  name: string,
  setting: Setting<unknown>,
): { readonly source: string; readonly texts: readonly string[] } | undefined {
  const written = writtenName(name);
  if (options[name] === false) return { source: `--no-${written}`, texts: ['false'] };
  if (options[name] !== undefined) {
    const texts = z.array(z.string()).safeParse(options[name]).data ?? [];
    if (isEmptyGuard(written, texts)) throw wrongOption(`--${written}`, emptyGuardText);
    return { source: `--${written}`, texts };
  }
  const variable = setting.ignoresEnvironment === true ? undefined : readVariable(written, environment);
  if (variable === undefined) return undefined;
  const texts = setting.repeatable === true ? severalValues(variable) : [variable];
  return { source: variableName(written), texts };
}

/** One warning for each time in the configuration file that is in effect, and would be an error on the command line. */
export function timeWarnings(
  given: GivenSettings,
  table: SettingTable,
): readonly { readonly event: string; readonly text: string }[] {
  const { written } = given;
  if (written === undefined) return [];
  return Object.entries(table).flatMap(([name, setting]) => {
    if (givenTexts(given, name, setting) !== undefined) return [];
    const time = String(valueAt(written.content, [writtenName(name)]));
    const entry = `${written.path}: ${writtenName(name)}: ${time.trim()}`;
    if (exceedsTimer(setting, given.file[name]))
      return { event: 'time too long', text: `${entry} is cut to ${longestTimerText}.` };
    if (!lacksUnit(setting, time)) return [];
    return { event: 'time without a unit', text: `${entry} means milliseconds. ${unitAdvice(time)}` };
  });
}

function exceedsTimer(setting: Setting<unknown>, value: unknown): boolean {
  return setting.isTimer === true && typeof value === 'number' && value > maxTimerMs;
}

function lacksUnit(setting: Setting<unknown>, text: string): boolean {
  return setting.needsUnit === true && isBareNumber(text) && Number(text) !== 0;
}

function unitAdvice(text: string): string {
  const amount = text.trim();
  return `Write ${amount}ms for milliseconds, or ${amount}s for seconds.`;
}

/** Options of the command line for these values, so that another process gets the same. */
export function optionTexts(
  values: Readonly<Record<string, unknown>>,
  table: SettingTable,
): readonly string[] {
  return Object.entries(values).flatMap(([name, value]) => {
    const option = `--${writtenName(name)}`;
    if (value === false && table[name]?.negation !== undefined) return [`--no-${writtenName(name)}`];
    if (value === undefined || value === false) return [];
    if (value === true) return [option];
    const entries =
      typeof value === 'object' && !Array.isArray(value) ? Object.entries(value ?? {}) : undefined;
    const texts = entries?.map(([key, number]) => `${key}=${String(number)}`) ?? [value].flat().map(String);
    return texts.map((text) => `${option}=${text}`);
  });
}

/** `maxSessions` is written `max-sessions`. */
export function writtenName(name: string): string {
  return name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

function optionOf(name: string, setting: Setting<unknown>): Option {
  const short = setting.short === undefined ? '' : `-${setting.short}, `;
  const flags = `${short}--${writtenName(name)}${setting.argument === undefined ? '' : ` ${setting.argument}`}`;
  const { initial } = setting;
  const isPlain = typeof initial === 'string' || typeof initial === 'number';
  const hasInitial = initial !== undefined && !Array.isArray(initial);
  const shown =
    (hasInitial ? setting.toText?.(initial) : undefined) ?? (isPlain ? initial : setting.defaultText);
  const unit = setting.argument === '<seconds>' ? '; a bare number is seconds' : '';
  const description = setting.description + unit;
  const option = new Option(flags, description + (shown === undefined ? '' : ` (default: ${shown})`));
  option.negate = false; // --no-x is a setting of that name, also in the environment and in files
  if (setting.group !== undefined) option.helpGroup(`${setting.group}:`);
  if (setting.choices !== undefined) option.choices(setting.choices);
  // Keep the text, and check it later together with the file, so that both give the same messages.
  if (setting.argument !== undefined) {
    option.argParser<string[]>((value, previous: string[] | undefined) => [...(previous ?? []), value]);
  }
  return option;
}

/** Commander stores `false` under the name of the switch. */
function negationOf(name: string, { negation, group }: Setting<unknown>): Option {
  const option = new Option(`--no-${writtenName(name)}`, negation);
  return group === undefined ? option : option.helpGroup(`${group}:`);
}

/** @param source the option or variable, for error messages */
function fromTexts(source: string, setting: Setting<unknown>, given: readonly string[]): unknown {
  const value = setting.fromText(given);
  if (typeof value === 'string' && lacksUnit(setting, value))
    throw wrongOption(source, `a time needs a unit. ${unitAdvice(value)}`);
  const result = setting.schema.safeParse(value);
  if (exceedsTimer(setting, result.data))
    throw wrongOption(source, `expected at most ${longestTimerText}, got '${String(value)}'`);
  if (result.success) return result.data;
  const problems = result.error.issues.map((issue) => {
    const path = [source, ...issue.path.map(String)].join(' ');
    return `${path}: ${problemText(issue, valueText(valueAt(value, issue.path)))}`;
  });
  throw new CommandError(ExitCode.usage, problems.join('\n'));
}

function configValues(
  path: string,
  content: unknown,
  table: SettingTable,
): Readonly<Record<string, unknown>> {
  const names = Object.keys(table).map(writtenName);
  const schema = z.strictObject(
    Object.fromEntries(
      Object.entries(table).map(([name, setting]) => [writtenName(name), setting.schema.optional()]),
    ),
    { error: (issue) => unknownEntryText(issue, names) },
  );
  const result = schema.safeParse(content);
  if (!result.success) {
    const problems = result.error.issues.map((issue) => {
      const at = issue.path.length === 0 ? '' : `${issue.path.map(String).join('.')}: `;
      return `${path}: ${at}${problemText(issue, entryText(content, issue.path))}`;
    });
    problems.push(`${path}: see the options of the same names in --help`);
    throw new CommandError(ExitCode.usage, problems.join('\n'));
  }
  const values = new Map(Object.entries(result.data));
  return Object.fromEntries(
    Object.keys(table)
      .filter((name) => values.has(writtenName(name)))
      .map((name) => [name, values.get(writtenName(name))]),
  );
}

/** Templates write `peer:` or `peer: ""` when they have no value. */
function withoutEmptyEntries(path: string, content: unknown): unknown {
  if (typeof content !== 'object' || content === null || Array.isArray(content)) return content;
  const entries = Object.entries(content);
  const lost = entries.find(([name, value]) => isEmptyGuard(name, value));
  if (lost !== undefined) throw wrongOption(`${path}: ${lost[0]}`, emptyGuardText);
  return Object.fromEntries(entries.filter(([, value]) => value !== null && value !== ''));
}

function valueAt(root: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce<unknown>(
    (value, key) => (typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined),
    root,
  );
}

/** Describes a rejected entry of a configuration file. A file that is a single scalar may be a key file, named by mistake. */
function entryText(content: unknown, path: readonly PropertyKey[]): string {
  const value = valueAt(content, path);
  const [name] = path;
  const mayBeSecret = name === undefined ? !Array.isArray(value) : secretSettings.test(String(name));
  return mayBeSecret ? describeType(value) : valueText(value);
}

/** Mappings are never shown, because wrong indentation can put a secret entry into any of them. */
function valueText(value: unknown): string {
  const isFlat = [value].flat().every((item) => typeof item !== 'object' && item !== undefined);
  return isFlat && !looksSecret(JSON.stringify(value)) ? JSON.stringify(value) : describeType(value);
}

function problemText(issue: z.core.$ZodIssue, got: string): string {
  const gotText = `got ${got}`;
  switch (issue.code) {
    case 'invalid_type':
      return `expected ${issue.expected === 'int' ? 'a whole number' : `a value of type ${issue.expected}`}, ${gotText}`;
    case 'too_small':
      return issue.origin === 'string'
        ? `expected a text, ${gotText}`
        : `expected at least ${issue.minimum}, ${gotText}`;
    case 'too_big':
      return `expected at most ${issue.maximum}, ${gotText}`;
    case 'invalid_value':
      return `expected one of ${issue.values.map(String).join(', ')}, ${gotText}`;
    default:
      return issue.message;
  }
}
