// Chooses between the meanings that releases 0.1 and 0.2 give to a command line of `run`.
import { existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { CommandLineJobs } from '../client/command-line.ts';
import type { CommandLine, LineJobs } from '../client/command-line.ts';
import { sentPathOf } from '../client/sent-file.ts';
import { ValueFiles } from '../client/value-files.ts';
import { wrongInput } from '../errors.ts';
import type { HaltRule } from '../jobs/job-queue.ts';
import { EarlierJobs, hasEarlierMeaning } from './earlier-jobs.ts';
import { earlierConventions } from './earlier-settings.ts';
import type { Conventions } from './earlier-settings.ts';
import { originOf } from './log-origin.ts';
import type { Sweep } from './log-origin.ts';

interface Context extends Omit<Sweep, 'jobLog'> {
  readonly client?: { readonly compatibility?: '0.1' | '0.2' | undefined } | undefined;
  readonly jobLog?: string | undefined;
  readonly halt?: HaltRule | undefined;
  readonly splitsValues?: boolean | undefined;
  readonly tell: (text: string) => void;
}

/**
 * The meaning of 0.1 holds if the client asks for it, or if the run continues a log that 0.1 has written.
 * @throws RSerPoolError invalid-argument
 */
export async function meaningOf(
  line: CommandLine,
  context: Context,
): Promise<{ readonly jobs: LineJobs; readonly conventions: Conventions }> {
  const { directory, halt, tell } = context;
  const files = new ValueFiles(directory, tell);
  const isAsked = context.client?.compatibility === '0.1';
  const isPossible = hasEarlierMeaning(line);
  if (isAsked && !isPossible)
    tell(
      '--compatibility 0.1 does not apply to a command line with options for values that 0.1 did not have',
    );
  if (!isPossible || !(await isEarlier(line, context, files, isAsked)))
    return { jobs: new CommandLineJobs(line, context, files), conventions: {} };
  try {
    const jobs = new EarlierJobs(line, (path) => files.open(path), tell);
    return { jobs, conventions: earlierConventions(halt) };
  } catch (thrown) {
    throw wrongInput(thrown);
  }
}

/** Says so where a log is continued, and the meaning may not be the one that its user expects. */
async function isEarlier(
  line: CommandLine,
  context: Context,
  files: ValueFiles,
  isAsked: boolean,
): Promise<boolean> {
  const { directory, jobLog, tell } = context;
  const log = jobLog === undefined ? undefined : statSync(jobLog, { throwIfNoEntry: false });
  if (jobLog === undefined || log === undefined || log.size === 0 || line.each !== undefined) return isAsked;
  const paths: string[] = [];
  const open = (path: string): AsyncIterable<Uint8Array> => {
    paths.push(path);
    return files.sample(path);
  };
  const quiet = (): void => undefined;
  const planners = {
    earlier: () => new EarlierJobs(line, open, quiet),
    later: () => new CommandLineJobs(line, { ...context, tell: quiet }, { open, isPipe: () => false }),
  };
  const isUnchanged = (path: string): boolean =>
    !files.isPipe(path) && statSync(resolve(directory, path)).mtimeMs <= log.mtimeMs;
  const hasSameValues = (): boolean => paths.length > 0 && paths.every(isUnchanged);
  const { release, difference } = await originOf({ ...context, jobLog }, planners, hasSameValues);
  const notices: Partial<Record<typeof release, string>> = isAsked
    ? { later: `${jobLog} has jobs of a later release, which run again with --compatibility 0.1` }
    : {
        earlier: `${jobLog} is continued with the meaning of release 0.1, which began it; a new log gives today's`,
        unknown: `if release 0.1 began ${jobLog}, continue it with --compatibility 0.1`,
      };
  // If this release has written beside the log, it has begun the log, or has given this warning before.
  const notice = release === 'unknown' && existsSync(sentPathOf(jobLog)) ? undefined : notices[release];
  if (notice !== undefined && difference !== undefined) tell(`${notice} (${difference})`);
  return isAsked || release === 'earlier';
}
