/**
 * Whether all that a value holds is in its own properties: it is no instance of a class, such as a Map, and inherits from no other object.
 * Objects of other realms count too, since test runners such as Jest have their own `Object`.
 */
export function isPlainObject(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  const prototype = Reflect.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null || Object.hasOwn(prototype, 'isPrototypeOf');
}
