// How the CallError of a step is written to the journal, and thrown again. A replay may run in a process that has never seen the error's
// class, so classes are recorded by name, and are matched when the handler uses `instanceof`.
import { decodeText, textOfValue } from '@rserpool/core';
import { CallError, matchesSubclass, messageOf } from '../../call-error.ts';
import type { ErrorClass } from '../../call-error.ts';
import { formatterNamesOf, guardFormatters } from './error-formatters.ts';
import { serialise } from './recorded-value.ts';
import type { WarnOfLoss } from './recorded-value.ts';
import type { EncodedOutcome } from './step-log.ts';

interface ClassRecord {
  readonly name: string;
  readonly methods: readonly string[];
  readonly formatters?: readonly string[];
}

interface ErrorRecord {
  readonly code: string;
  readonly message: string;
  readonly data: unknown;
  /** The error's subclasses of CallError, most derived first. Release 0.4 wrote neither these nor `fields`. */
  readonly classes?: readonly ClassRecord[];
  /** Its other enumerable properties, and the values of its subclasses' getters. */
  readonly fields?: Readonly<Record<string, unknown>>;
  /** The names in `fields` that belong to getters. */
  readonly getters?: readonly string[];
}

/** What an error's classes contribute to its record. */
interface ErrorShape {
  readonly classes: readonly ClassRecord[];
  readonly getters: readonly string[];
  /** Fields of a copy, which may not be enumerable. */
  readonly copiedFields: readonly string[];
  /** The instance that the application constructed. Undefined in a replay. */
  readonly original: EncodedOutcome['thrown'];
}

/** A later step may throw a copy again, whose prototypes do not show its classes. */
const shapesOfCopies = new WeakMap<CallError, ErrorShape>();

/** These are not recorded as fields. `name` stays 'CallError', as its type promises and as programs test it. */
const standardProperties = new Set(['name', 'code', 'message', 'data', 'stack', 'cause']);

/** @throws TransportError if `error.data` cannot be serialised */
export function encodeError(error: CallError, warn: WarnOfLoss): EncodedOutcome {
  const { code, message, data } = error;
  const { classes, getters, copiedFields, original } = shapesOfCopies.get(error) ?? shapeOf(error);
  if (classes.some(({ name }) => name === ''))
    warn(
      "A subclass of CallError has no name, so 'instanceof' cannot recognise it in a replay. Name the class.",
    );
  let record: ErrorRecord = { code, message, data, classes, getters };
  serialise(record, 'error', warn);
  for (const name of new Set([...copiedFields, ...Object.keys(error), ...getters])) {
    if (standardProperties.has(name)) continue;
    try {
      const larger = { ...record, fields: { ...record.fields, [name]: Reflect.get(error, name) as unknown } };
      serialise(larger, 'error', warn);
      record = larger;
    } catch (thrown) {
      warn(`The handler gets ${error.constructor.name} without its property '${name}': ${messageOf(thrown)}`);
    }
  }
  return { kind: 'error', text: textOfValue(record, 'error'), thrown: original };
}

function shapeOf(error: CallError): ErrorShape {
  const prototypes = subclassPrototypesOf(error);
  const classes = prototypes.map((prototype) => ({
    name: prototype.constructor.name,
    methods: methodNamesOf(prototype),
    formatters: formatterNamesOf(prototype),
  }));
  const getters = prototypes.flatMap(getterNamesOf).filter((name) => !Object.hasOwn(error, name));
  return { classes, getters, copiedFields: [], original: error };
}

export function decodeError(
  { text, thrown }: EncodedOutcome,
  warn: WarnOfLoss,
  onMisuse: (message: string) => void,
): CallError {
  const { code, message, data, classes = [], fields = {}, getters = [] } = decodeText(text) as ErrorRecord;
  const error = new CallError(code, message, { data });
  const fieldNames = Object.keys(fields).filter((name) => !getters.includes(name));
  shapesOfCopies.set(error, { classes, getters, copiedFields: fieldNames, original: thrown });
  Reflect.setPrototypeOf(error, prototypeBeforeMatch(classes, warn));
  const matches = (Class: ErrorClass): boolean => {
    const depth = classes.findIndex(({ name }) => name === Class.name);
    if (depth < 0 || (thrown === undefined && Class.name === '')) return false;
    if (thrown !== undefined && !Object.prototype.isPrototypeOf.call(Class.prototype, thrown)) {
      warn(
        `Two subclasses of CallError are named '${Class.name}', so 'instanceof' confuses them in a replay. Rename one, or compare 'error.code'.`,
      );
      return false;
    }
    const unmatched = classes.slice(0, depth);
    Reflect.setPrototypeOf(error, withMissingMethods(Class.prototype, unmatched, onMisuse));
    for (const name of fieldNames)
      if (Object.hasOwn(error, name)) Reflect.defineProperty(error, name, { enumerable: true });
    guardFormatters(error, { unmatched, fieldNames, warn });
    return true;
  };
  // Not enumerable before a match, or loggers would print what the class's `toJSON` redacts.
  for (const [name, value] of Object.entries(fields))
    Object.defineProperty(error, name, { value, writable: true, configurable: true });
  return Object.defineProperty(error, matchesSubclass, { value: matches });
}

/** Until `instanceof` has matched a subclass, its methods are undefined. Programs for release 0.4 can rely on that, so it only causes a warning. */
function prototypeBeforeMatch(classes: readonly ClassRecord[], warn: WarnOfLoss): object {
  if (classes.every(({ methods }) => methods.length === 0)) return CallError.prototype;
  return new Proxy(Object.create(CallError.prototype) as object, {
    get(target, property, receiver): unknown {
      const owner = classes.find(({ methods }) => methods.some((method) => method === property));
      if (owner !== undefined) warn(missingMethodText(owner.name, String(property)));
      return Reflect.get(target, property, receiver);
    },
  });
}

function missingMethodText(className: string, method: string): string {
  return `the method '${method}' of a step's error is only available after 'error instanceof ${className}'. Add that check, or use a field or a getter.`;
}

/** Extends a prototype by classes that are known only by name. Their methods fail, so that neither an overridden one runs nor `?.()` skips one. */
function withMissingMethods(
  base: object,
  classes: readonly ClassRecord[],
  onMisuse: (message: string) => void,
): object {
  const stubs: PropertyDescriptorMap = {};
  for (const { name, methods } of classes.toReversed())
    for (const method of methods) {
      const fail = (): never => {
        const message = missingMethodText(name, method);
        onMisuse(message);
        throw new TypeError(message);
      };
      stubs[method] = { value: fail, writable: true };
    }
  return Object.keys(stubs).length === 0 ? base : (Object.create(base, stubs) as object);
}

/** Without those that loggers and the language call on any object. */
function methodNamesOf(prototype: object): string[] {
  return Object.entries(Object.getOwnPropertyDescriptors(prototype))
    .filter(
      ([name, { value }]) => typeof value === 'function' && name !== 'toJSON' && !(name in Object.prototype),
    )
    .map(([name]) => name);
}

/** Stops at the prototype of CallError, which may belong to another copy of this package. */
function subclassPrototypesOf(value: object): object[] {
  const prototype = Reflect.getPrototypeOf(value);
  const isSubclass = prototype !== null && Reflect.getPrototypeOf(prototype) instanceof CallError;
  return isSubclass ? [prototype, ...subclassPrototypesOf(prototype)] : [];
}

function getterNamesOf(prototype: object): string[] {
  return Object.entries(Object.getOwnPropertyDescriptors(prototype))
    .filter(([, property]) => property.get !== undefined)
    .map(([name]) => name);
}
