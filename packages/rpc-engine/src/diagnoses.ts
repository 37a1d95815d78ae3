// The message of an exception may hold anything, such as another user's row or a password, so it stays on the server.
// The library's own diagnoses hold nothing of that kind. They are marked, and reach the caller.
import { TransportError } from '@rserpool/pool-engine';

/** All copies of the package in a process share the symbol. */
const mark = Symbol.for('rserpool.diagnosis');

/** Stands in the place of an exception's message. */
export const hiddenException =
  "the server's log has the exception. Only the message of a CallError reaches the caller.";

export function asDiagnosis<Thrown extends Error>(error: Thrown): Thrown {
  return Object.defineProperty(error, mark, { value: true });
}

/** The diagnosis of a mistake in a program's use of the library. */
export function usageError(text: string, options?: ErrorOptions): TypeError {
  return asDiagnosis(new TypeError(text, options));
}

export function isDiagnosis(thrown: unknown): thrown is Error {
  // With a cause, it quotes the exception of a getter.
  if (thrown instanceof TransportError) return thrown.cause === undefined;
  return typeof thrown === 'object' && thrown !== null && Object.hasOwn(thrown, mark);
}
