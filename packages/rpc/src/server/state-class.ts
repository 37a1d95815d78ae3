// Finds what a class would lose when a session moves to another server.
import { EventEmitter } from 'node:events';
import { KeptState } from '@rserpool/rpc-engine';
import { messageOf } from '@rserpool/runtime';
import { privateFieldsOf } from './class-source.ts';
import { ancestryOf, wrongHandler } from './served-methods.ts';

export type SessionClass = new () => object;

const dependencies = "pass dependencies, such as a database pool, in the option 'context'";

/** Built-in classes that hold no data. Listeners that a constructor adds are added again at the next server. */
const bases = new Map<string, SessionClass>([
  ['Object', Object],
  ['EventEmitter', EventEmitter],
  ['EventTarget', EventTarget],
]);

/**
 * @returns the properties of an instance that are no part of the state
 * @throws RSerPoolError invalid-argument
 */
export function checkStateClass(Session: SessionClass, maxStateBytes?: number): ReadonlySet<PropertyKey> {
  const wrong = (text: string): Error => wrongHandler(`class ${Session.name}: ${text}`);
  const lost = 'would be lost when a session moves to another server';
  const { own, base } = ancestryOf(Session.prototype as object);
  const Base = bases.get(base);
  if (Base === undefined)
    throw wrong(
      `the contents of its base class ${base} ${lost}: keep them in a field instead of extending ${base}`,
    );
  const [name] = own.flatMap(({ constructor }) => privateFieldsOf(constructor));
  if (name !== undefined) throw wrong(`'#${name}' ${lost}: use 'private ${name}', and ${dependencies}`);
  const { instance, isInWeakMap } = construct(Session);
  if (isInWeakMap) throw wrong(`its #private fields, or what it keeps in a WeakMap, ${lost}: use 'private'`);
  const [arrow] = Object.entries(instance).find(([, value]) => typeof value === 'function') ?? [];
  if (arrow !== undefined)
    throw wrong(`field '${arrow}' holds a function, and fields are state: make it a method`);
  const outside = new Set(Reflect.ownKeys(new Base()));
  try {
    const kept = new KeptState(() => instance, [], outside, undefined, maxStateBytes);
    kept.replace(instance);
    return outside;
  } catch (thrown) {
    throw wrong(`${messageOf(thrown)}: ${dependencies}`);
  }
}

/** For targets before ES2022, TypeScript, Babel, esbuild and SWC all keep a #private field in a WeakMap. Only watching it shows that. */
function construct(Session: SessionClass): { readonly instance: object; readonly isInWeakMap: boolean } {
  const keys = new Set<object>();
  const set = Reflect.get(WeakMap.prototype, 'set');
  Reflect.set(
    WeakMap.prototype,
    'set',
    function (this: WeakMap<object, unknown>, key: object, value: unknown) {
      keys.add(key);
      return set.call(this, key, value);
    },
  );
  try {
    const instance = new Session();
    return { instance, isInWeakMap: keys.has(instance) };
  } catch (thrown) {
    if (Session.length === 0 || !(thrown instanceof TypeError)) throw thrown;
    const text = `${thrown.message}: the constructor of ${Session.name} gets no arguments, so ${dependencies}`;
    throw new TypeError(text, { cause: thrown });
  } finally {
    Reflect.set(WeakMap.prototype, 'set', set);
  }
}
