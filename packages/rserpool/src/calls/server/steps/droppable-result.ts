// Whether a step that has returned an unserialisable value may count as a success, with a placeholder as its result.
import { types } from 'node:util';

/** Operators read primitives, and native code reads bytes, without the traps of a proxy. The handler could silently take the wrong branch. */
export function canHavePlaceholder(result: unknown): result is object {
  return isObject(result) && !ArrayBuffer.isView(result) && !types.isAnyArrayBuffer(result);
}

/** Names the first part of a result which shows that the step's work has failed or is still running. */
export function signOfIncompleteWork(result: object): string | undefined {
  const found = new Set([result]);
  for (const value of found) {
    const sign = signOf(value);
    if (sign !== undefined) return sign;
    for (const member of membersOf(value)) if (isObject(member)) found.add(member);
  }
  return undefined;
}

function signOf(value: object): string | undefined {
  const get = (name: PropertyKey): unknown => Reflect.get(value, name);
  const hasMethod = (name: PropertyKey): boolean => typeof get(name) === 'function';
  if (types.isNativeError(value) || value instanceof Error) return 'an Error';
  if (hasMethod('then')) return 'a promise that was not awaited';
  if (hasMethod('kill') && get('exitCode') === null && get('signalCode') === null)
    return 'a running child process';
  if (hasMethod('flushHeaders') && get('res') === null) return 'an HTTP request without a response';
  const streamEnds = [get('readableEnded'), get('writableEnded')];
  if (streamEnds.includes(false)) return 'an open stream';
  // The result of an HTTP client often includes a Node stream that has ended.
  if (streamEnds.includes(true)) return undefined;
  const isLazy = hasMethod(Symbol.asyncIterator) || (hasMethod('next') && hasMethod(Symbol.iterator));
  return isLazy ? 'an unread stream or iterator' : undefined;
}

/** The members of a collection. An instance of another class may hold promises or sockets that have nothing to do with the step. */
function membersOf(value: object): Iterable<unknown> {
  if (Array.isArray(value) || types.isMap(value) || types.isSet(value)) return value.values();
  // Jest and `node:vm` have their own `Object.prototype`.
  const prototype = Reflect.getPrototypeOf(value);
  if (prototype !== null && Reflect.getPrototypeOf(prototype) !== null) return [];
  return Object.values(Object.getOwnPropertyDescriptors(value)).map((member): unknown => member.value);
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}
