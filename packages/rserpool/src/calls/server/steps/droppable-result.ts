import { types } from 'node:util';

/** Whether a step that has returned this unserialisable value may count as a success, with a placeholder as its result. */
export function isDroppable(result: unknown): boolean {
  // Operators read strings, and native code reads bytes, without the traps of a proxy. The handler could silently take the wrong branch.
  if (!isObject(result) || ArrayBuffer.isView(result) || types.isAnyArrayBuffer(result)) return false;
  const found = new Set([result]);
  for (const value of found) {
    if (isPendingWork(value) || types.isNativeError(value) || value instanceof Error) return false;
    for (const member of membersOf(value)) if (isObject(member)) found.add(member);
  }
  return true;
}

/** A generator has not even started, and `items.map(send)` without `Promise.all`, or `source.pipe(sink)`, may still fail. */
function isPendingWork(value: object): boolean {
  // The result of an HTTP client often includes a Node stream that has ended.
  const streamEnds: unknown[] = [Reflect.get(value, 'readableEnded'), Reflect.get(value, 'writableEnded')];
  if (streamEnds.some((hasEnded) => typeof hasEnded === 'boolean')) return streamEnds.includes(false);
  const hasMethod = (name: PropertyKey): boolean => typeof Reflect.get(value, name) === 'function';
  return (
    hasMethod('then') || hasMethod(Symbol.asyncIterator) || (hasMethod('next') && hasMethod(Symbol.iterator))
  );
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
