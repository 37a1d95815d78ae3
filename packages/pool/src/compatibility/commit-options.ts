// Options that only sessions with commits have. Release 0.7 warned of them as unknown names, so without commits they are no error.
import { isRecord } from '../options/check-options.ts';
import type { Checks } from '../options/check-options.ts';
import { ignoreSpare } from './deprecations.ts';

/** For options that are not checked yet. Like `checkOptions`, it ignores what they inherit. */
export function asksForCommits(options: unknown): boolean {
  return isRecord(options) && Object.hasOwn(options, 'commits') && options['commits'] === true;
}

/** Release 0.7 only warned of names such as 'form', so no name may count as a misspelling of a newer option. A spread of the result loses that option. */
export function withoutMisspellings<Options extends object>(
  checks: Checks<Options>,
  name: keyof Options & string,
): Checks<Options> {
  return Object.defineProperty({ ...checks }, name, { value: checks[name], enumerable: false });
}

/** The checks for a session without commits: any value of this option is ignored with a warning. */
export function withoutCommits<Options extends object>(
  owner: string,
  checks: Checks<Options>,
  name: keyof Options & string,
): Checks<Options> {
  const ignore = (): void => ignoreSpare(`${owner} without 'commits'`, name);
  return withoutMisspellings<Options>({ ...checks, [name]: ignore }, name);
}
