// Formatters are the methods that loggers call on an error. Those of a subclass do not always work on the copy that a step throws. A log
// line must not prevent a compensation, so they then cause a warning and give the output of a plain CallError.
import { inspect } from 'node:util';
import { CallError, messageOf } from '../../call-error.ts';
import type { WarnOfLoss } from './recorded-value.ts';

interface Formatter {
  readonly name: string;
  readonly key: PropertyKey;
  readonly formatPlain: (error: CallError) => unknown;
}

const formatters: readonly Formatter[] = [
  { name: 'toJSON', key: 'toJSON', formatPlain: (error) => Object.fromEntries(Object.entries(error)) },
  { name: 'toString', key: 'toString', formatPlain: String },
  { name: 'inspect.custom', key: inspect.custom, formatPlain: (error) => error },
];

export function formatterNamesOf(prototype: object): string[] {
  return formatters.filter(({ key }) => Object.hasOwn(prototype, key)).map(({ name }) => name);
}

interface GuardOptions {
  /** The error's classes that `instanceof` has not matched, and whose code is therefore unknown. */
  readonly unmatched: readonly { readonly name: string; readonly formatters?: readonly string[] }[];
  /** The plain output omits these, since the formatter may have redacted them. */
  readonly fieldNames: readonly string[];
  readonly warn: WarnOfLoss;
}

export function guardFormatters(error: CallError, { unmatched, fieldNames, warn }: GuardOptions): void {
  const prototype = Object.getPrototypeOf(error) as object;
  for (const { name, key, formatPlain } of formatters) {
    const define = (value: (...args: unknown[]) => unknown): void =>
      void Reflect.defineProperty(error, key, { value, writable: true, configurable: true });
    const fallBack = (advice: string): unknown => {
      warn(`'${name}' of a step's error gives the output of a plain CallError. ${advice}`);
      return formatPlain(withoutFields(error, fieldNames));
    };
    const format: unknown = Reflect.get(prototype, key);
    const owner = unmatched.find((Class) => Class.formatters?.includes(name));
    if (owner !== undefined) define(() => fallBack(`Check 'error instanceof ${owner.name}' first.`));
    else if (typeof format === 'function' && format !== Reflect.get(CallError.prototype, key))
      define((...args) => {
        try {
          return Reflect.apply(format, error, args);
        } catch (thrown) {
          return fallBack(`It can read public fields and getters only, and threw: ${messageOf(thrown)}`);
        }
      });
    else if (key === 'toJSON' && !fieldsFitJson(error, fieldNames))
      define(() =>
        fallBack("JSON cannot hold one of its fields, such as a BigInt. Give the class a 'toJSON' method."));
  }
}

function fieldsFitJson(error: CallError, fieldNames: readonly string[]): boolean {
  try {
    JSON.stringify(Object.entries(error).filter(([name]) => fieldNames.includes(name)));
    return true;
  } catch {
    return false;
  }
}

function withoutFields(error: CallError, fieldNames: readonly string[]): CallError {
  const others = Object.entries(error).filter(([name]) => !fieldNames.includes(name));
  return Object.assign(new CallError(error.code, error.message), Object.fromEntries(others), {
    stack: error.stack,
  });
}
