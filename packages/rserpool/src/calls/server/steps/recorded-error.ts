// How the CallError of a step is written to the journal, and thrown again. A replay may run in a process that has never seen the error's
// class, so classes are recorded by name, and are matched when the handler uses `instanceof`.
import { types } from 'node:util';
import { decodeText, textOfValue } from '@rserpool/core';
import { CallError, matchesSubclass, messageOf } from '../../call-error.ts';
import type { ErrorClass } from '../../call-error.ts';
import { asDiscardError } from './discarded-rejections.ts';
import { formatterNamesOf, guardFormatters } from './error-formatters.ts';
import { sharedNameText } from './known-error-classes.ts';
import type { KnownErrorClasses } from './known-error-classes.ts';
import { serialise } from './recorded-value.ts';
import type { WarnOfLoss } from './recorded-value.ts';
import type { EncodedOutcome } from './step-log.ts';

interface ClassRecord {
  readonly name: string;
  readonly methods: readonly string[];
  readonly formatters?: readonly string[];
  readonly statics?: readonly string[];
}

interface ErrorRecord {
  readonly code: string;
  readonly message: string;
  readonly data: unknown;
  /** The error's subclasses of CallError, most derived first. Release 0.4 wrote neither these nor `fields`. */
  readonly classes?: readonly ClassRecord[];
  /** The values of its other properties, including those of its subclasses' prototypes. */
  readonly fields?: Readonly<Record<string, unknown>>;
  /** The names in `fields` that loggers do not see: getters, and inherited or non-enumerable properties. */
  readonly hidden?: readonly string[];
}

/** What an error's classes contribute to its record. */
interface ErrorShape {
  readonly classes: readonly ClassRecord[];
  readonly hidden: readonly string[];
  /** Fields of a copy, which may not be enumerable. */
  readonly copiedFields: readonly string[];
  /** The instance that the application constructed. Undefined in a replay. */
  readonly original: EncodedOutcome['thrown'];
}

/** A later step may throw a copy again, whose prototypes do not show its classes. */
const shapesOfCopies = new WeakMap<CallError, ErrorShape>();

/** These are not recorded as fields. `name` stays 'CallError', as its type promises and as programs test it. */
const standardProperties = new Set(['name', 'code', 'message', 'data', 'stack', 'cause']);
const functionProperties = new Set(['length', 'name', 'prototype']);

/** Once a call's errors exceed the first limit, only short fields are recorded, so that unread response bodies do not fill the journal. */
const maxErrorChars = 2_000_000;
const maxShortFieldChars = 256;

/**
 * @param recordedChars the total length of the call's earlier errors
 * @throws TransportError if `error.data` cannot be serialised
 */
export function encodeError(
  error: CallError,
  recordedChars: number,
  knownClasses: KnownErrorClasses,
  warn: WarnOfLoss,
): EncodedOutcome {
  const { code, message, data } = error;
  const { classes, hidden, copiedFields, original } = shapesOfCopies.get(error) ?? shapeOf(error);
  if (classes.some(({ name }) => name === ''))
    warn(
      "A subclass of CallError has no name, so 'instanceof' cannot recognise it in a replay. Name the class.",
    );
  const ownName: unknown = Object.getOwnPropertyDescriptor(error, 'name')?.value;
  if (typeof ownName === 'string' && ownName !== 'CallError')
    warn(
      `The handler gets this error with the name 'CallError' instead of '${ownName}'. Compare 'error.code', and do not set 'name'.`,
    );
  for (const symbol of Object.getOwnPropertySymbols(error))
    if (Object.prototype.propertyIsEnumerable.call(error, symbol))
      warn(`The handler gets this error without its property ${String(symbol)}. Use a string as its key.`);
  let record: ErrorRecord = { code, message, data, classes, hidden };
  serialise(record, 'error', warn);
  for (const name of new Set([...copiedFields, ...Object.keys(error), ...hidden])) {
    if (standardProperties.has(name)) continue;
    try {
      const value = readProperty(error, name);
      if (recordedChars > maxErrorChars && textOfValue(value, name).length > maxShortFieldChars)
        throw new RangeError(
          `the call's errors exceed ${maxErrorChars} characters. Shorten the property, or move it to 'data'.`,
        );
      const larger = { ...record, fields: { ...record.fields, [name]: value } };
      serialise(larger, 'error', warn);
      record = larger;
    } catch (thrown) {
      warn(`The handler gets ${error.constructor.name} without its property '${name}': ${messageOf(thrown)}`);
    }
  }
  if (original === error)
    for (const prototype of subclassPrototypesOf(error)) knownClasses.add(prototype, warn);
  return { kind: 'error', text: textOfValue(record, 'error'), thrown: original };
}

/** A lazy getter may return a promise. The application has not asked for it, so its rejection must not end the process. */
function readProperty(error: CallError, name: string): unknown {
  const value: unknown = Reflect.get(error, name);
  const reachable = new Set([value]);
  for (const item of reachable) {
    if (types.isPromise(item)) void Promise.prototype.then.call(item, undefined, () => undefined);
    else if (isPlainContainer(item))
      for (const property of Object.values(Object.getOwnPropertyDescriptors(item)))
        reachable.add(property.value);
  }
  return value;
}

function isPlainContainer(value: unknown): value is object {
  if (typeof value !== 'object' || value === null || types.isProxy(value)) return false;
  return Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
}

function shapeOf(error: CallError): ErrorShape {
  const prototypes = subclassPrototypesOf(error);
  const classes = prototypes.map((prototype) => ({
    name: prototype.constructor.name,
    methods: methodNamesOf(prototype),
    formatters: formatterNamesOf(prototype),
    statics: Object.getOwnPropertyNames(prototype.constructor).filter(
      (name) => !functionProperties.has(name),
    ),
  }));
  // A plain CallError may come from another pool, and its hidden properties describe that call.
  const owners = prototypes.length === 0 ? [] : [error, ...prototypes];
  const visible = new Set(Object.keys(error));
  const hidden = owners
    .flatMap(valueNamesOf)
    .filter((name) => !visible.has(name) && !standardProperties.has(name));
  return { classes, hidden, copiedFields: [], original: error };
}

interface DecodeOptions {
  readonly warn: WarnOfLoss;
  readonly onMisuse: (message: string) => void;
  readonly knownClasses: KnownErrorClasses;
  /** The class names that the first run has found to be shared by two classes. They are kept in the journal. */
  readonly ambiguousNames: { has(className: string): boolean; add(className: string): void };
}

export function decodeError(
  { text, thrown }: EncodedOutcome,
  { warn, onMisuse, knownClasses, ambiguousNames }: DecodeOptions,
): CallError {
  const { code, message, data, classes = [], fields = {}, hidden = [] } = decodeText(text) as ErrorRecord;
  const error = new CallError(code, message, { data });
  const fieldNames = Object.keys(fields).filter((name) => !hidden.includes(name));
  shapesOfCopies.set(error, { classes, hidden, copiedFields: fieldNames, original: thrown });
  Reflect.setPrototypeOf(error, prototypeBeforeMatch(classes, warn));
  const matches = (Class: ErrorClass): boolean => {
    const depth = classes.findIndex(({ name }) => name === Class.name);
    if (depth < 0 || (thrown === undefined && Class.name === '')) return false;
    if (thrown !== undefined && !Object.prototype.isPrototypeOf.call(Class.prototype, thrown)) {
      warn(sharedNameText(Class.name));
      ambiguousNames.add(Class.name);
      return false;
    }
    if (thrown === undefined && ambiguousNames.has(Class.name)) {
      onMisuse(sharedNameText(Class.name));
      throw asDiscardError(new TypeError(sharedNameText(Class.name)));
    }
    knownClasses.add(Class.prototype, warn);
    const unmatched = classes.slice(0, depth);
    Reflect.setPrototypeOf(error, withMissingMembers(Class.prototype, unmatched, onMisuse));
    for (const name of fieldNames)
      if (Object.hasOwn(error, name)) defineVisible(error, name, Reflect.get(error, name));
    guardFormatters(error, { unmatched, fieldNames, warn });
    return true;
  };
  // Hidden before a match, or loggers would print what the class redacts. What the handler assigns is visible, as on any error.
  for (const [name, value] of Object.entries(fields))
    Object.defineProperty(error, name, {
      get: () => value,
      set(this: object, assigned: unknown) {
        defineVisible(this, name, assigned);
      },
      configurable: true,
    });
  return Object.defineProperty(error, matchesSubclass, { value: matches });
}

function defineVisible(target: object, name: string, value: unknown): void {
  Reflect.defineProperty(target, name, { value, enumerable: true, writable: true, configurable: true });
}

/** Until `instanceof` has matched a subclass, its methods are undefined. Programs for release 0.4 can rely on that, so it only causes a warning. */
function prototypeBeforeMatch(classes: readonly ClassRecord[], warn: WarnOfLoss): object {
  if (classes.every(({ methods }) => methods.length === 0)) return CallError.prototype;
  return new Proxy(Object.create(CallError.prototype) as object, {
    get(target, property, receiver): unknown {
      const owner = classes.find(({ methods }) => methods.some((method) => method === property));
      if (owner !== undefined) warn(missingMemberText(owner.name, `method '${String(property)}'`));
      return Reflect.get(target, property, receiver);
    },
  });
}

function missingMemberText(className: string, member: string): string {
  return `the ${member} of a step's error is only available after 'error instanceof ${className}'. Add that check, or use an instance field or a getter.`;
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
    const message = missingMemberText(className, member);
    onMisuse(message);
    throw new TypeError(message);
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

/** The getters and data properties of an object, without its methods. */
function valueNamesOf(object: object): string[] {
  return Object.entries(Object.getOwnPropertyDescriptors(object))
    .filter(([, { value }]) => typeof value !== 'function')
    .map(([name]) => name);
}
