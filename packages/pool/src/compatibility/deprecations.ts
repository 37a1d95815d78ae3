// What programs for the first release may pass to the library. docs/reference/older-releases.md lists it.
import { emitWarning } from '@rserpool/transport';

/** The warnings that were given. Tests clear it. */
export const warned = new Set<string>();

export function warnOnce(text: string, type = 'DeprecationWarning'): void {
  if (warned.has(text)) return;
  warned.add(text);
  emitWarning(`rserpool: ${text}`, type);
}

/** Options that a registrar still accepts. */
export interface RetiredRegistrarOptions {
  /** @deprecated The option has no effect: a server is removed when it does not answer its registrar. Default: none. */
  readonly maxBadElementReports?: number | undefined;
}

/** The check of an option that has no effect any more. */
export function retired(_value: unknown, what: string): undefined {
  warnOnce(`the option '${what}' has no effect`);
}

/** Programs share one object of settings between servers and clients. */
export function ignoreSpare(owner: string, name: string): void {
  warnOnce(`${owner} has no option '${name}', and ignores it`, 'Warning');
}

/** An integer above 1 is no fraction, so it is in the units of RFC 5356 section 3.1. */
export function asFraction(value: unknown, what: string): unknown {
  if (typeof value !== 'number' || !Number.isInteger(value) || value <= 1 || value > 0xffffffff) return value;
  warnOnce(`${what} above 1 is read in units of 1/0xffffffff; give a fraction from 0 to 1 (0.5 is 50 %)`);
  return value / 0xffffffff;
}

/** A method that is bound as a listener gets the name of a signal, or an event. */
export function isListenerArgument(value: unknown): boolean {
  return typeof value === 'string' ? value.startsWith('SIG') : value instanceof Event;
}
