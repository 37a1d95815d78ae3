// A lazy field is an accessor that holds only the field's text, and becomes an ordinary field at its first use. Until then its value does not
// exist, so no reference can change it, and nothing has to be checked or encoded.
import { define } from './value-notes.ts';

const byGetter = new WeakMap<object, { readonly name: string; readonly text: string }>();

/** @param decode makes it an ordinary field of the state */
export function defineLazy(state: object, name: string, text: string, decode: () => void): void {
  function get(): unknown {
    if (getterOf(state, name) === get) decode();
    return Reflect.get(state, name);
  }
  function set(this: object, value: unknown): void {
    define(this, name, value);
  }
  byGetter.set(get, { name, text });
  Object.defineProperty(state, name, { get, set, enumerable: true, configurable: true });
}

/** @returns undefined unless the field is lazy, and unused */
export function lazyTextOf(state: object, name: string): string | undefined {
  const get = getterOf(state, name);
  const field = get && byGetter.get(get);
  return field?.name === name ? field.text : undefined;
}

function getterOf(state: object, name: string): object | undefined {
  const property: { readonly get?: object } | undefined = Object.getOwnPropertyDescriptor(state, name);
  return property?.get;
}
