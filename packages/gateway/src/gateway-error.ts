import { ErrorCode, RSerPoolError } from '@rserpool/pool';

/** The error for a wrong option or argument. */
export function invalid(text: string): RSerPoolError {
  return new RSerPoolError(ErrorCode.invalidArgument, text);
}

export function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}
