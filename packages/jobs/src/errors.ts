import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import { messageOf } from '@rserpool/runtime';

/** Whether a system call has failed with one of these. */
export function hasCode(thrown: unknown, ...codes: readonly string[]): boolean {
  return thrown instanceof Error && 'code' in thrown && codes.includes(String(thrown.code));
}

/** Something that the user has to correct. */
export function wrongInput(cause: unknown): RSerPoolError {
  if (cause instanceof RSerPoolError && cause.code === ErrorCode.invalidArgument) return cause;
  return new RSerPoolError(ErrorCode.invalidArgument, messageOf(cause), { cause });
}
