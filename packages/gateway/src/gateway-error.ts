import { ErrorCode, RSerPoolError } from '@rserpool/pool';

/** The error for a wrong option or argument. */
export function invalid(text: string): RSerPoolError {
  return new RSerPoolError(ErrorCode.invalidArgument, text);
}
