// Builds the copy of a recorded error that the handler catches.
import { decodeText } from '@rserpool/call-engine';
import { CallError, matchesSubclass } from '../../call-error.ts';
import type { ErrorClass } from '../../call-error.ts';
import { asDiscardError } from './discarded-rejections.ts';
import { guardFormatters } from './error-formatters.ts';
import { shapesOfCopies } from './error-record.ts';
import type { ClassRecord, ErrorRecord } from './error-record.ts';
import { sharedNameText } from './known-error-classes.ts';
import type { KnownErrorClasses } from './known-error-classes.ts';
import type { WarnOfLoss } from './recorded-value.ts';
import type { EncodedOutcome } from './step-log.ts';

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
