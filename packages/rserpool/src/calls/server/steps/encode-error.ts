// Writes the CallError of a step to the journal.
import { types } from 'node:util';
import { textOfValue } from '@rserpool/call-engine';
import { CallError, messageOf } from '../../call-error.ts';
import { formatterNamesOf } from './error-formatters.ts';
import { shapesOfCopies } from './error-record.ts';
import type { ErrorRecord, ErrorShape } from './error-record.ts';
import type { KnownErrorClasses } from './known-error-classes.ts';
import { serialise } from './recorded-value.ts';
import type { WarnOfLoss } from './recorded-value.ts';
import type { EncodedOutcome } from './step-log.ts';

/** These are not recorded as fields. `name` stays 'CallError', as its type promises and as programs test it. */
export const standardProperties = new Set(['name', 'code', 'message', 'data', 'stack', 'cause']);
const functionProperties = new Set(['length', 'name', 'prototype']);

/** Once a call's errors exceed the first limit, only short fields are recorded, so that unread response bodies do not fill the journal. */
const maxErrorChars = 2_000_000;
const maxShortFieldChars = 256;
/** A getter's value may refer to much of the heap, for example through a socket. */
const maxSearchedValues = 10_000;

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
  if (Object.getOwnPropertyDescriptor(error, name)?.value === value) return value; // no getter has run
  const reachable = new Set([value]);
  for (const item of reachable) {
    if (types.isPromise(item)) void Promise.prototype.then.call(item, undefined, () => undefined);
    else if (reachable.size < maxSearchedValues) for (const child of childrenOf(item)) reachable.add(child);
  }
  return value;
}

/** Runs no getter and no proxy trap. */
function childrenOf(value: unknown): Iterable<unknown> {
  if (typeof value !== 'object' || value === null || types.isProxy(value) || ArrayBuffer.isView(value))
    return [];
  if (types.isMap(value) || types.isSet(value)) return value.values();
  return Object.values(Object.getOwnPropertyDescriptors(value)).map((property): unknown => property.value);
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

/** Without those that loggers and the language call on any object. */
function methodNamesOf(prototype: object): string[] {
  return Object.entries(Object.getOwnPropertyDescriptors(prototype))
    .filter(
      ([name, { value }]) => typeof value === 'function' && name !== 'toJSON' && !(name in Object.prototype),
    )
    .map(([name]) => name);
}

/** Stops at the prototype of CallError, which may belong to another copy of this package. */
export function subclassPrototypesOf(value: object): object[] {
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
