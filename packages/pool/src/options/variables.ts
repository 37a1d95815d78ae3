// Reads the variables RSERPOOL_*, for the library and for the command.
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

/** The settings whose absence can leave a process more open than any of their values, by their names on the command line. */
const guards =
  /^(access|allow|allow-drain|require-label|scope|sign|(slurm-)?credential|token(-file)?|tls(-.+)?|sip-tls-(certificate|key)|cookie-max-age|(.+-)?keys?)$/;

/**
 * Whether a setting protects something and has no value. Templates leave such gaps, and a secret that a template has lost must
 * not count as absent.
 * @param name as on the command line: `tls-key`
 * @internal
 */
export function isEmptyGuard(name: string, value: unknown): boolean {
  if (Array.isArray(value)) return value.some((item) => isEmptyGuard(name, item));
  return guards.test(name) && (value === null || (typeof value === 'string' && /^[\s,]*$/.test(value)));
}

/** Why {@link isEmptyGuard} is an error. @internal */
export const emptyGuardText =
  'expected a value, but it is empty; to do without this protection, remove it altogether';

/** `max-sessions` is RSERPOOL_MAX_SESSIONS. @internal */
export function variableName(name: string): string {
  return `RSERPOOL_${name.replaceAll('-', '_').toUpperCase()}`;
}

/**
 * @param name as on the command line
 * @returns undefined if the variable is not set, or is empty and protects nothing
 * @throws RSerPoolError invalid-argument
 * @internal
 */
export function readVariable(
  name: string,
  environment: Readonly<Record<string, string | undefined>> = process.env,
): string | undefined {
  const text = environment[variableName(name)];
  if (isEmptyGuard(name, text))
    throw new RSerPoolError(ErrorCode.invalidArgument, `${variableName(name)}: ${emptyGuardText}`);
  return text?.trim() === '' ? undefined : text;
}

/** Splits at commas and spaces, but only at spaces beside a scheme: sctp://10.1.1.1,10.2.1.1 is one address. @internal */
export function severalValues(text: string): string[] {
  return text.split(text.includes('://') ? /\s+/ : /[\s,]+/).filter(Boolean);
}
