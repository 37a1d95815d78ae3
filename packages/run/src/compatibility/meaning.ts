// Chooses between the meanings that releases give to a run.
import { existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { SwitchOptions } from '@rserpool/pool/internal';
import { CommandLineJobs } from '../client/command-line.ts';
import type { CommandLine, LineJobs } from '../client/command-line.ts';
import type { HistoryOptions } from '../client/job-history.ts';
import { hasLines, sentPathOf } from '../client/sent-file.ts';
import { ValueFiles } from '../client/value-files.ts';
import type { WrapPipe } from '../client/value-files.ts';
import { wrongInput } from '../errors.ts';
import type { HaltRule } from '../jobs/job-queue.ts';
import { EarlierJobs, hasEarlierMeaning } from './earlier-jobs.ts';
import { earlierConventions } from './earlier-settings.ts';
import type { Conventions } from './earlier-settings.ts';
import { originOf } from './log-origin.ts';
import type { Sweep } from './log-origin.ts';
import { defaultRules, recordedRules, runRulesOf } from './run-rules.ts';
import type { RunRules } from './run-rules.ts';

interface Context extends Omit<Sweep, 'jobLog'>, Pick<SwitchOptions, 'compatibility'> {
  readonly client?: SwitchOptions | undefined;
  readonly jobLog?: string | undefined;
  readonly halt?: HaltRule | undefined;
  readonly splitsValues?: boolean | undefined;
  readonly wrapPipe?: WrapPipe | undefined;
  readonly tell: (text: string) => void;
}

/** The row of a run, and what its log is to record of that. */
export function rulesOfRun(context: Context): RunRules & Pick<HistoryOptions, 'label'> {
  const { client, compatibility = client?.compatibility, jobLog, tell } = context;
  const switched = runRulesOf({ ...client, compatibility });
  // Release 0.3 took 0.1 only from the client's option, which runs without a registrar lack.
  const isAsked = switched.readsEarlierLines ? client?.compatibility === '0.1' : switched !== defaultRules;
  const recorded = isAsked ? undefined : recordedRules(jobLog);
  const rules = isAsked ? switched : (recorded ?? defaultRules);
  if (jobLog === undefined) return rules;
  const { meaning } = rules;
  if (!isAsked && rules !== defaultRules) tell(continuedText(jobLog, meaning));
  const guessesOrigin = rules.guessesOrigin && recorded === undefined && hasLines(jobLog);
  const label = guessesOrigin ? undefined : { meaning, isDefault: rules === defaultRules };
  return { ...rules, guessesOrigin, label };
}

const continuedText = (jobLog: string, meaning: string): string =>
  `${jobLog} is continued with the meaning of release ${meaning}, which began it; a new log gives today's`;

/**
 * The meaning of 0.1 holds if the rules ask for it, or if the run continues a log that 0.1 has written.
 * @throws RSerPoolError invalid-argument
 */
export async function meaningOf(
  line: CommandLine,
  context: Context,
  { readsEarlierLines: isAsked, guessesOrigin }: RunRules,
): Promise<{ readonly jobs: LineJobs; readonly conventions: Conventions }> {
  const { directory, halt, tell } = context;
  const files = new ValueFiles(directory, tell, context.wrapPipe);
  const isPossible = hasEarlierMeaning(line);
  if (isAsked && !isPossible)
    tell(
      '--compatibility 0.1 does not apply to a command line with options for values that 0.1 did not have',
    );
  if (!isPossible || !(guessesOrigin ? await isEarlier(line, context, files, isAsked) : isAsked))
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
  if (jobLog === undefined || log === undefined || line.each !== undefined) return isAsked;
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
        earlier: continuedText(jobLog, '0.1'),
        unknown: `if release 0.1 began ${jobLog}, continue it with --compatibility 0.1`,
      };
  // If this release has written beside the log, it has begun the log, or has given this warning before.
  const notice = release === 'unknown' && existsSync(sentPathOf(jobLog)) ? undefined : notices[release];
  if (notice !== undefined && difference !== undefined) tell(`${notice} (${difference})`);
  return isAsked || release === 'earlier';
}
