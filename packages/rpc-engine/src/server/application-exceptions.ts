// Exceptions of the application's code that the engine itself runs: constructors, migrations and getters.
import { redactCredentials } from '@rserpool/pool-engine';
import { notData } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { hiddenException, isDiagnosis } from '../diagnoses.ts';
import type { CallServerOptions } from './server-options.ts';

type Server = Pick<CallServerOptions, 'host' | 'service'>;

/** Logs the exception. @returns what the caller may read of it */
export function reportException({ host, service }: Server, event: string, thrown: unknown): string {
  host.log('error', event, { text: redactCredentials(String(thrown)) });
  return service.shownMessage?.(thrown) ?? hiddenException;
}

/** The failure of a call whose result or state cannot be serialised. */
export function unserialisable(server: Server, thrown: unknown): CallFailure {
  const failure = { ...notData(thrown), done: 'yes' } as const;
  if (isDiagnosis(thrown)) return failure;
  return { ...failure, message: reportException(server, 'handler threw', thrown) };
}
