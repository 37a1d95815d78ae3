import { EventEmitter } from 'node:events';
import { abandonMethod, unfinishedMethod } from '@rserpool/rpc-engine';
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import { wrongArgument } from '@rserpool/pool/internal';
import { isNative } from './class-source.ts';
import type { Call } from '../calls/call-types.ts';

export type Method = (this: object, input: unknown, call: Call) => unknown;

/** Names that callers' objects have themselves, or under which hooks see them. */
const takenNames = ['then', 'close', 'session', unfinishedMethod, abandonMethod];
/** Node's modules whose classes applications extend. */
const baseModules = [
  'events',
  'stream',
  'net',
  'http',
  'async_hooks',
  'worker_threads',
  'child_process',
  'dgram',
  'tls',
];

/**
 * The methods that clients may call.
 * @param chosen may name inherited methods, except those of JavaScript's and Node's own classes
 * @throws RSerPoolError invalid-argument
 */
export function servedMethods(target: object, chosen: readonly string[]): Map<string, Method> {
  const methods = new Map<string, Method>();
  for (const owner of ancestryOf(target).own)
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(owner)))
      if (typeof value === 'function' && name !== 'constructor' && !methods.has(name))
        methods.set(name, value as Method);
  checkNames('methods', chosen, methods);
  for (const name of methods.keys()) if (!chosen.includes(name)) methods.delete(name);
  const taken = takenNames.find((name) => methods.has(name));
  if (taken === undefined) return methods;
  throw wrongHandler(
    `method '${taken}': the client reserves the name '${taken}', so the method needs another name`,
  );
}

/** @throws RSerPoolError invalid-argument */
export function checkNames(
  option: string,
  names: readonly string[],
  methods: Pick<ReadonlySet<string>, 'has'>,
): void {
  const unknown = names.find((name) => !methods.has(name));
  if (unknown !== undefined) throw wrongArgument(option, 'names of methods', unknown);
}

/** An object and those of its prototypes that the application has written, and the name of the built-in class below them. */
export function ancestryOf(target: object): { readonly own: readonly object[]; readonly base: string } {
  const own = [];
  for (let owner: object | null = target; owner !== null; owner = Reflect.getPrototypeOf(owner)) {
    const Class: unknown = Object.getOwnPropertyDescriptor(owner, 'constructor')?.value;
    if (owner !== target && typeof Class === 'function' && isBuiltIn(Class, Class.name))
      return { own, base: Class.name };
    own.push(owner);
  }
  return { own, base: 'Object' };
}

function isBuiltIn(Class: object, name: string): boolean {
  if (Class === EventEmitter || isNative(Class)) return true;
  const homes = [globalThis, ...baseModules.map((module) => process.getBuiltinModule(module))];
  return homes.some((home) => home !== undefined && Reflect.get(home, name) === Class);
}

export function wrongHandler(text: string): RSerPoolError {
  return new RSerPoolError(ErrorCode.invalidArgument, `serve: ${text}`);
}
