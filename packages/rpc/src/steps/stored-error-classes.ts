// Reads stored journals whose errors have classes and fields (docs/reference/formats/calls.md). Nothing writes those any more, but a replay
// must take the branches that the first run took. Classes are recorded by name, and are matched when the handler uses `instanceof`.
import { inspect } from 'node:util';
import { usageError } from '@rserpool/rpc-engine';
import { CallError, matchesSubclass } from '../calls/call-error.ts';
import type { ErrorClass } from '../calls/call-error.ts';
import { asDiscardError } from './discarded-rejections.ts';

interface ClassRecord {
  readonly name: string;
  readonly methods: readonly string[];
  /** The names of those {@link formatters} that the class defines. */
  readonly formatters?: readonly string[];
  readonly statics?: readonly string[];
}

/** What a stored error can have besides its code, message and data. */
export interface StoredErrorShape {
  /** The error's subclasses of CallError, most derived first. */
  readonly classes?: readonly ClassRecord[];
  /** The values of its other properties, including those of its subclasses' prototypes. */
  readonly fields?: Readonly<Record<string, unknown>>;
  /** The names in `fields` that loggers do not see: getters, and inherited or non-enumerable properties. */
  readonly hidden?: readonly string[];
}

export interface ReplayChecks {
  /** Halts the run, because the handler needs something that the journal lacks. */
  readonly onMisuse: (message: string) => void;
  /** Whether the first run has found two classes with this name. */
  readonly isAmbiguous: (className: string) => boolean;
}

/** The methods that loggers call on an error, and what they give for a plain CallError. */
const formatters: readonly { name: string; key: PropertyKey; formatPlain: (error: CallError) => unknown }[] =
  [
    { name: 'toJSON', key: 'toJSON', formatPlain: (error) => Object.fromEntries(Object.entries(error)) },
    { name: 'toString', key: 'toString', formatPlain: String },
    { name: 'inspect.custom', key: inspect.custom, formatPlain: (error) => error },
  ];

/** Gives a replayed error its stored fields, and lets `instanceof` find its classes. */
export function restoreShape(
  error: CallError,
  { classes = [], fields = {}, hidden = [] }: StoredErrorShape,
  { onMisuse, isAmbiguous }: ReplayChecks,
): void {
  if (classes.length === 0 && Object.keys(fields).length === 0) return;
  // The fields are hidden until a class matches, or loggers would print what that class redacts.
  for (const [name, value] of Object.entries(fields))
    Object.defineProperty(error, name, { value, writable: true, configurable: true });
  const visibleFields = Object.keys(fields).filter((name) => !hidden.includes(name));
  const matches = ({ name, prototype }: ErrorClass): boolean => {
    const depth = classes.findIndex((recorded) => recorded.name === name);
    if (depth < 0 || name === '') return false;
    if (isAmbiguous(name)) {
      const message = `Two subclasses of CallError are named '${name}', so 'instanceof' cannot tell them apart in a replay. Compare 'error.code' instead.`;
      onMisuse(message);
      throw asDiscardError(usageError(message));
    }
    const unmatched = classes.slice(0, depth);
    Reflect.setPrototypeOf(error, withMissingMembers(prototype, unmatched, onMisuse));
    for (const field of visibleFields)
      if (Object.hasOwn(error, field)) Reflect.defineProperty(error, field, { enumerable: true });
    guardFormatters(error, unmatched);
    return true;
  };
  Object.defineProperty(error, matchesSubclass, { value: matches });
}

/**
 * Extends a prototype by classes that are known only by name. Their methods and static members fail, so that neither an overridden one is
 * used nor `?.()` skips one.
 */
function withMissingMembers(
  base: object,
  classes: readonly ClassRecord[],
  onMisuse: (message: string) => void,
): object {
  if (classes.length === 0) return base;
  const fail = (className: string, member: string): never => {
    const message = `the ${member} of a step's error is only available after 'error instanceof ${className}'. Add that check, or use an instance field or a getter.`;
    onMisuse(message);
    throw usageError(message);
  };
  class StandIn extends (base.constructor as typeof CallError) {}
  for (const { name, methods, statics = [] } of classes.toReversed()) {
    Object.defineProperty(StandIn, 'name', { value: name });
    for (const method of methods)
      Object.defineProperty(StandIn.prototype, method, {
        value: () => fail(name, `method '${method}'`),
        writable: true,
      });
    for (const member of statics)
      Object.defineProperty(StandIn, member, {
        get: () => fail(name, `static member '${member}'`),
        configurable: true,
      });
  }
  return StandIn.prototype;
}

/**
 * A log line must not prevent a compensation. So a formatter gives the output of a plain CallError if its class is not matched, or if it
 * throws, for example because it reads a #private field.
 */
function guardFormatters(error: CallError, unmatched: readonly ClassRecord[]): void {
  const prototype = Object.getPrototypeOf(error) as object;
  for (const { name, key, formatPlain } of formatters) {
    const format: unknown = Reflect.get(prototype, key);
    const isUnknown = unmatched.some((recorded) => recorded.formatters?.includes(name));
    if (!isUnknown && format === Reflect.get(CallError.prototype, key)) continue;
    const fallBack = (): unknown => {
      const plain = new CallError(error.code, error.message, { data: error.data });
      return formatPlain(Object.assign(plain, { stack: error.stack }));
    };
    const guarded = (...args: unknown[]): unknown => {
      try {
        return isUnknown || typeof format !== 'function' ? fallBack() : Reflect.apply(format, error, args);
      } catch {
        return fallBack();
      }
    };
    Reflect.defineProperty(error, key, { value: guarded, writable: true, configurable: true });
  }
}
