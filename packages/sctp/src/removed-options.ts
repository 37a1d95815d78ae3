// Ignoring a removed setting would change a program's behaviour without notice, so it is an error.
import { SctpError } from './sctp-error.ts';

/** The upgrade step for `compatibility` as an option, a flag, a variable or an entry of a file. All packages give this text. */
export const compatibilityAdvice =
  "removed in 1.0. Remove it while you still run 0.8.0, and when no retries are pending, because that can change idempotency keys and defaults. See 'Upgrade from 0.8.0' in the changelog.";

const removedOptions = {
  compatibility: compatibilityAdvice,
  environment: 'removed in 1.0. Remove it; SCTP takes no settings from the environment.',
};

/** @throws SctpError invalid-argument */
export function rejectRemovedOptions(options: object): void {
  for (const [name, advice] of Object.entries(removedOptions))
    if (Reflect.get(options, name) !== undefined)
      throw new SctpError('invalid-argument', `${name}: ${advice}`);
}

/**
 * For the entry points of programs that use SCTP alone. A pool checks the variable itself, unless its option `environment` is false.
 * @throws SctpError invalid-argument
 */
export function rejectRemovedVariable(): void {
  if (process.env['RSERPOOL_COMPATIBILITY']?.trim())
    throw new SctpError('invalid-argument', `RSERPOOL_COMPATIBILITY: ${compatibilityAdvice}`);
}
