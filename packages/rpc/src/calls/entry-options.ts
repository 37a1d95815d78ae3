// How `serve`, `connect`, `handler` and `testPool` check their options. No option is ignored.
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import { checkOptions, plainObject } from '@rserpool/pool/internal';
import type { Checks, Given } from '@rserpool/pool/internal';
import { droppedOptions } from './dropped-options.ts';

type DroppedOption = keyof typeof droppedOptions | 'compatibility';

/** Rejects them at compile time, also in an object of options that is no literal. */
export type WithoutDroppedOptions = Readonly<Partial<Record<DroppedOption, never>>>;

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
  for (const [name, advice] of Object.entries(droppedOptions))
    if (Reflect.get(options, name) !== undefined)
      throw invalid(`${owner}: there is no option '${name}'. ${advice}`);
  return checkOptions(owner, options, checks, required);
}

export function invalid(text: string): RSerPoolError {
  return new RSerPoolError(ErrorCode.invalidArgument, text);
}
