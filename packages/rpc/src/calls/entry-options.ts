// How `serve`, `connect`, `handler` and `testPool` check their options. No option is ignored.
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import { checkOptions, plainObject } from '@rserpool/pool/internal';
import type { Checks, Given } from '@rserpool/pool/internal';

/**
 * Checks the options of `serve`, `connect`, `handler` or `testPool`.
 * @returns a copy without undefined values
 * @throws RSerPoolError invalid-argument
 */
export function checkEntryOptions<Options extends object>(
  owner: string,
  options: Options,
  checks: Checks<Options>,
  required: readonly (keyof Options & string)[] = [],
): Given<Options> {
  // Without any options, the better message names the required one.
  if ((options as unknown) === undefined) checkOptions(owner, {} as Options, checks, required);
  plainObject(options, `the options of ${owner}`);
  return checkOptions(owner, options, checks, required);
}

export function invalid(text: string): RSerPoolError {
  return new RSerPoolError(ErrorCode.invalidArgument, text);
}
