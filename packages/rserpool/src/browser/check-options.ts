// Released versions ignored unknown options and coerced many wrong values. So only what has never worked is an error, and the rest warns.
import { meantName } from '@rserpool/core';
import type { CallOptions, PageOptions, SessionOptions } from './types.ts';

/** The results of `typeof` that each option allows. */
export type OptionTypes<Options> = Readonly<Record<keyof Options, readonly string[]>>;

export const connectOptionTypes: OptionTypes<PageOptions> = {
  timeoutMs: ['number'],
  silenceTimeoutMs: ['number'],
  maxStepAttempts: ['number'],
  maxResendBytes: ['number'],
  headers: ['object', 'function'],
  fetch: ['function'],
  onReconnect: ['function'],
};
export const sessionOptionTypes: OptionTypes<SessionOptions> = {
  from: ['string'],
  storage: ['object'],
  name: ['string'],
};
export const callOptionTypes: OptionTypes<CallOptions> = {
  timeoutMs: ['number'],
  signal: ['object'],
  key: ['string'],
};

const maxWarnings = 100;
/** The warnings that were given. Tests clear it. */
export const warnings = new Set<string>();

/** @param owner the function or method that has got the options */
export function warnOfWrongOptions(
  owner: string,
  options: unknown,
  types: OptionTypes<Record<string, unknown>>,
): void {
  if (options === undefined || options === null) return;
  if (typeof options !== 'object') {
    warnOnce(`${owner} expects an object of options, and ignores a ${typeof options}`);
    return;
  }
  const known = new Map(Object.entries(types));
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || value === null) continue;
    const allowed = known.get(name);
    if (allowed === undefined) {
      const meant = meantName(name, [...known.keys()]);
      warnOnce(
        `${owner} has no option '${name}', and ignores it${meant ? `; did you mean '${meant}'?` : ''}`,
      );
    } else if (!allowed.includes(typeof value))
      warnOnce(`${owner}: the option '${name}' must be of type ${allowed.join(' or ')}, got ${typeof value}`);
  }
}

/** @throws TypeError */
export function checkCallOptions(method: string, options: CallOptions): void {
  const { key = '' } = options as { key?: unknown };
  // An id object, such as a Date or an ObjectId, is sent as its JSON.
  if (typeof key !== 'string' && !(typeof key === 'object' && JSON.stringify(key).startsWith('"')))
    throw new TypeError(`the option 'key' must be a string, got ${key === null ? 'null' : typeof key}`);
  checkSignal(options);
  // Programs pass `save` as a callback, whatever arguments that gets.
  if (method !== 'save') warnOfWrongOptions(method, options, callOptionTypes);
}

/** @throws TypeError */
export function checkSignal(options: CallOptions): void {
  const { signal } = options as { signal?: Partial<AbortSignal> | null };
  if (signal !== undefined && signal !== null && typeof signal.addEventListener !== 'function')
    throw new TypeError("the option 'signal' must be an AbortSignal, such as controller.signal");
}

export function warnOnce(text: string): void {
  if (warnings.has(text) || warnings.size >= maxWarnings) return;
  warnings.add(text);
  console.warn(`rserpool: ${text}`);
}
