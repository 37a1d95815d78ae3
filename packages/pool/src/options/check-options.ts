import { isPlainObject, meantName } from '@rserpool/pool-engine';
import { parseAddress } from '../network/address.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { describeType, describeValue, looksSecret } from './describe-value.ts';

/**
 * Checks one value that the application passed in.
 * @param what names the value in the error message
 * @returns the value, without entries that are undefined
 * @throws RSerPoolError invalid-argument
 */
export type Check = (value: unknown, what: string) => unknown;

/** One check for each option, so that the compiler finds a forgotten one. */
export type Checks<Options extends object> = { readonly [Name in keyof Required<Options>]: Check };

/** Allows `undefined` for every optional property; `exactOptionalPropertyTypes` forbids it otherwise. */
export type OrUndefined<Options extends object> = { [Name in keyof Options]: Options[Name] | undefined };

/** The options without `undefined` values. */
export type Given<Options extends object> = { [Name in keyof Options]: Exclude<Options[Name], undefined> };

/** The options whose value is a secret, contains one, or is easily confused with one. Errors show only the type and size of their values. */
const secretOptions =
  /^(key|from|token|credential|tls|tlsFiles(\.(key|pskFile))?|cookies(\.keys)?|meta(\..*)?|saveSession|session state.*)$/;

/** @param expected completes the sentence "expected …" */
export function wrongArgument(what: string, expected: string, value: unknown): RSerPoolError {
  const text = secretOptions.test(what) ? describeType(value) : describeValue(value);
  const got = text.length > 80 ? `${text.slice(0, 80)}…` : text;
  return new RSerPoolError(ErrorCode.invalidArgument, `${what}: expected ${expected}, got ${got}`);
}

/** For an option that is wrong whatever its value is. @param text says why, and what to do */
export function misplacedOption(name: string, text: string): RSerPoolError {
  return new RSerPoolError(ErrorCode.invalidArgument, `${name}: ${text}`);
}

/** JavaScript callers can call a constructor that TypeScript calls private. */
export function wrongConstructor(got: string, expected: string): RSerPoolError {
  return new RSerPoolError(ErrorCode.invalidArgument, `${got}: use 'await ${expected}(options)'`);
}

/**
 * Checks a set of options. An undefined option counts as absent. Nothing else is ignored: it rejects every unknown name, and any object
 * whose options could be inherited.
 * @param owner whose options they are, for error messages
 * @param prefix goes before option names in error messages, for options inside another option
 * @returns a copy without undefined values
 * @throws RSerPoolError invalid-argument
 */
export function checkOptions<Options extends object>(
  owner: string,
  options: Options,
  checks: Checks<Options>,
  required: readonly (keyof Options & string)[] = [],
  prefix = '',
): Given<Options> {
  if (!isRecord(options)) throw wrongArgument(owner, 'an object', options);
  plainObject(options, owner);
  const given: Record<string, unknown> = {};
  for (const name of Object.keys(options)) {
    const value = options[name]; // `Object.entries` takes several times as long
    if (value === undefined) continue;
    const check = Object.hasOwn(checks, name) ? checks[name as keyof Options] : undefined;
    if (check === undefined) rejectUnknownOption(owner, name, Object.keys(checks));
    const checked = check(value, prefix + name);
    if (checked !== undefined) given[name] = checked;
  }
  for (const name of required) if (!Object.hasOwn(given, name)) checks[name](undefined, prefix + name);
  return given as Given<Options>; // the check of each option has validated its value
}

/** Picks the named options that are present, to pass them on to an engine. */
export function pick<T extends object, K extends keyof T>(
  options: T,
  names: readonly K[],
): Partial<Pick<T, K>> {
  const picked: Partial<Pick<T, K>> = {};
  for (const name of names) if (options[name] !== undefined) picked[name] = options[name];
  return picked;
}

/** Checks an option that is itself a set of options. */
export function optionSet<Options extends object>(
  checks: Checks<Options>,
  required: readonly (keyof Options & string)[] = [],
): Check {
  return (value, what) => checkOptions(what, value as Options, checks, required, `${what}.`);
}

/** Accepts the keys of `defaults`, each with a number of at least 0. */
export function numbersLike(defaults: object): Check {
  return optionSet(Object.fromEntries(Object.keys(defaults).map((name) => [name, number(0)])));
}

export function check(expected: string, accepts: (value: unknown) => boolean): Check {
  return (value, what) => {
    if (!accepts(value)) throw wrongArgument(what, expected, value);
    return value;
  };
}

export function oneOf(values: readonly string[]): Check {
  return check(`one of ${values.join(', ')}`, (value) => values.some((known) => known === value));
}

/** Accepts Infinity, but not NaN. */
export function number(least: number, unit = ''): Check {
  return check(`a number${unit} from ${least} on`, (value) => typeof value === 'number' && value >= least);
}

export function integer(least: number, most = Number.MAX_SAFE_INTEGER): Check {
  const range = most === Number.MAX_SAFE_INTEGER ? `from ${least} on` : `from ${least} to ${most}`;
  return check(
    `a whole number ${range}`,
    (value) => Number.isInteger(value) && Number(value) >= least && Number(value) <= most,
  );
}

export const uint32 = integer(0, 0xffffffff);
export const identifier = integer(1, 0xffffffff);
/** A duration; Infinity disables the limit. */
export const milliseconds = number(0, ' of milliseconds');
export const flag = check('true or false', (value) => typeof value === 'boolean');
export const callback = check('a function', (value) => typeof value === 'function');
export const anObject = check('an object', isRecord);
export const plainObject: Check = (value, what) => {
  if (isPlainObject(value)) return value;
  const text = `${what}: expected a plain object, such as { name: value }, got ${describeType(value)}`;
  throw new RSerPoolError(ErrorCode.invalidArgument, text);
};
export const text = check('a text that is not empty', (value) => typeof value === 'string' && value !== '');
/** Short enough to fit into a registrar's answer. */
export const poolName = check(
  'a string of 1 to 60,000 characters',
  (value) => typeof value === 'string' && value !== '' && value.length <= 60_000,
);
export const abortSignal = check('an AbortSignal', (value) => value instanceof AbortSignal);

/** Checks every item of a list. */
export function listOf(items: string, each: Check): Check {
  return (value, what) => {
    if (!Array.isArray(value)) throw wrongArgument(what, `a list of ${items}`, value);
    return value.map((item) => each(item, what));
  };
}

export const address: Check = (value, what) => {
  if (typeof value !== 'string') throw wrongArgument(what, "an address like '10.0.0.1:3863'", value);
  parseAddress(value, what);
  return value;
};

/** One address or a list of them. */
export const addressOrList: Check = (value, what) =>
  Array.isArray(value) ? addressList(value, what) : address(value, what);
export const addressList = listOf("addresses like ['10.0.0.1:3863']", address);

/** An unknown option may be a misspelt one, whose default would then hold in its place. @throws RSerPoolError invalid-argument */
export function rejectUnknownOption(owner: string, name: string, known: readonly string[]): never {
  const meant = meantName(name, known);
  const shown = looksSecret(name) ? '…' : name.slice(0, 100);
  const text =
    meant === undefined
      ? `${owner}: there is no option '${shown}'. Remove it; the options are in docs/reference/options.md.`
      : `${owner}: there is no '${name}'; did you mean '${meant}'?`;
  throw new RSerPoolError(ErrorCode.invalidArgument, text);
}

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
