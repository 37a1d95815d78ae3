// Options that only sessions with commits have.
import { isRecord } from './check-options.ts';
import type { Checks } from './check-options.ts';
import { ignoreSpare } from './warnings.ts';

/** For options that are not checked yet. Like `checkOptions`, it ignores what they inherit. */
export function asksForCommits(options: unknown): boolean {
  return isRecord(options) && Object.hasOwn(options, 'commits') && options['commits'] === true;
}

/** The checks for a session without commits: any value of this option is ignored with a warning. */
export function withoutCommits<Options extends object>(
  owner: string,
  checks: Checks<Options>,
  name: keyof Options & string,
): Checks<Options> {
  const ignore = (): void => ignoreSpare(`${owner} without 'commits'`, name);
  return { ...checks, [name]: ignore };
}
