// What programs for the first release may pass to the library. docs/reference/older-releases.md lists it.
import { warnOnce } from '../options/warnings.ts';

/** Options that a registrar still accepts. */
export interface RetiredRegistrarOptions {
  /** @deprecated The option has no effect: a server is removed when it does not answer its registrar. Default: none. */
  readonly maxBadElementReports?: number | undefined;
}

/** The check of an option that has no effect any more. */
export function retired(_value: unknown, what: string): undefined {
  warnOnce(`the option '${what}' has no effect`);
}

/** An integer above 1 is no fraction, so it is in the units of RFC 5356 section 3.1. */
export function asFraction(value: unknown, what: string): unknown {
  if (typeof value !== 'number' || !Number.isInteger(value) || value <= 1 || value > 0xffffffff) return value;
  warnOnce(`${what} above 1 is read in units of 1/0xffffffff; give a fraction from 0 to 1 (0.5 is 50 %)`);
  return value / 0xffffffff;
}
