// A lazy field is an accessor that holds only the field's text, and becomes an ordinary field at its first use. Until then its value does not
// exist, so no reference can change it, and nothing has to be checked or encoded.
import { define } from './value-notes.ts';
import { usageError } from './diagnoses.ts';

interface LazyField {
  readonly state: object;
  readonly name: string;
  readonly text: string;
  /** Makes it an ordinary field of the state. */
  readonly decode: () => void;
}

/** An entry goes at the first use. V8 keeps accessors in its old generation, from where they would keep each decoded value alive for long. */
const byGetter = new WeakMap<object, LazyField>();

export function defineLazy(field: LazyField): void {
  const { name } = field;
  function get(): unknown {
    const own = byGetter.get(get);
    if (own === undefined || getterOf(own.state, name) !== get)
      throw usageError(
        `this.${name} was copied by its property descriptor, which session state does not support. Copy the state with { ...this }.`,
      );
    own.decode();
    byGetter.delete(get);
    return Reflect.get(own.state, name);
  }
  function set(this: object, value: unknown): void {
    define(this, name, value);
  }
  byGetter.set(get, field);
  Object.defineProperty(field.state, name, { get, set, enumerable: true, configurable: true });
}

/** @returns undefined unless the field is lazy, and unused */
export function lazyTextOf(state: object, name: string): string | undefined {
  const get = getterOf(state, name);
  const field = get && byGetter.get(get);
  return field?.state === state && field.name === name ? field.text : undefined;
}

function getterOf(state: object, name: string): object | undefined {
  const property: { readonly get?: object } | undefined = Object.getOwnPropertyDescriptor(state, name);
  return property?.get;
}
