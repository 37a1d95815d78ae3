// The JSON form of a value passes through built-ins that programs replace, for example to format dates or to revive them. The packed form does
// not, so it may stand in for JSON only while they are the originals. These checks run no getter and no replaced method.

type Check = () => boolean;

/** @returns undefined for an accessor */
function valueOf(owner: object, name: PropertyKey): unknown {
  const property = Object.getOwnPropertyDescriptor(owner, name);
  return property !== undefined && Object.hasOwn(property, 'value') ? property.value : undefined;
}

/** A bound function and a proxy are native too, but have no name in their source text, or another one in their property. */
function isNative(method: unknown, name: string): boolean {
  if (typeof method !== 'function' || valueOf(method, 'name') !== name) return false;
  const source = Function.prototype.toString.call(method).replace(/\s+/g, ' ');
  return source === `function ${name}() { [native code] }`;
}

/** The original is recognised by its source text, since it may have been replaced while this module was loaded, and restored later. */
function checkOfMethod(owner: object, key: string, name = key): Check {
  let original: unknown;
  return () => {
    const method = valueOf(owner, key);
    if (original === undefined && isNative(method, name)) original = method;
    return method === original && original !== undefined;
  };
}

const holds = (check: Check): boolean => check();

/** Fake timers replace `Date` by a class with another prototype, or with this one. */
export const datePrototype: object = globalThis.Date.prototype;

const hasOriginalStringify = checkOfMethod(JSON, 'stringify');
const hasOriginalParse = checkOfMethod(JSON, 'parse');
const hasOriginalDate = checkOfMethod(globalThis, 'Date');
const originalJson = JSON;

const containerChecks = [
  checkOfMethod(Object, 'keys'),
  checkOfMethod(Array.prototype, 'constructor', 'Array'),
  checkOfMethod(Array.prototype, 'slice'),
];

const dateChecks = [
  hasOriginalDate,
  checkOfMethod(datePrototype, 'constructor', 'Date'),
  ...['toJSON', 'toISOString', 'getTime'].map((name) => checkOfMethod(datePrototype, name)),
  ...['FullYear', 'Month', 'Date', 'Hours', 'Minutes', 'Seconds', 'Milliseconds'].map((field) =>
    checkOfMethod(datePrototype, `getUTC${field}`),
  ),
];

/** Whether the JSON form of plain objects and arrays depends on nothing but their own properties. */
export function writesPlainJson(): boolean {
  return (
    // The descriptor of an accessor would inherit these two.
    !('value' in Object.prototype) &&
    !('writable' in Object.prototype) &&
    JSON === originalJson &&
    hasOriginalStringify() &&
    Object.getPrototypeOf(Array.prototype) === Object.prototype &&
    !('toJSON' in Array.prototype) &&
    containerChecks.every(holds)
  );
}

/** Whether the JSON form of a date without properties depends on nothing but its time. */
export function writesPlainDates(): boolean {
  return (
    Object.getPrototypeOf(datePrototype) === Object.prototype &&
    !(Symbol.toStringTag in datePrototype) &&
    dateChecks.every(holds)
  );
}

/** Whether reading the JSON form of a value would run no code of the program. */
export function readsPlainJson(): boolean {
  return JSON === originalJson && hasOriginalParse() && hasOriginalDate();
}
