// How release 0.1 ran jobs and stored their results, where later releases differ.
import { constants } from 'node:buffer';
import type { Attempt } from '../client/attempt.ts';
import type { AttemptOptions } from '../client/job-sender.ts';
import type { ReporterOptions } from '../client/job-reporter.ts';
import type { FileEntry, JobRequest } from '../conversation.ts';
import type { HaltRule } from '../jobs/job-queue.ts';
import { resultPaths } from '../jobs/job-results.ts';
import type { ResultStyle } from '../jobs/job-results.ts';
import { earlierFill, earlierLogged } from './earlier-jobs.ts';

/** What a run can do in another way than today's. */
export interface Conventions
  extends
    Pick<ReporterOptions, 'resultStyle' | 'loggedCommand'>,
    Pick<AttemptOptions, 'adaptRequest' | 'adaptAttempt'> {
  readonly halt?: HaltRule | undefined;
  /** The exit code is the number of failed jobs, also after `halt`. */
  readonly countsFailures?: boolean;
  /** Of each output of a job, if that has to become a string of JSON or a cell of a table. */
  readonly maxTextBytes?: number;
  /** A folder for `env` that git ignores altogether is sent whole. */
  readonly sendsIgnoredEnv?: boolean;
  /** A dry run prints no tags, and one command for all blocks of a pipe. */
  readonly printsBareCommands?: boolean;
}

export function earlierConventions(halt: HaltRule | undefined): Conventions {
  const countsFailures = halt?.counts === undefined;
  return {
    resultStyle,
    loggedCommand: earlierLogged,
    adaptRequest: earlierRequest,
    adaptAttempt: earlierAttempt,
    halt: halt && countsFailures ? { ...halt, least: 3 } : halt,
    countsFailures,
    maxTextBytes: constants.MAX_STRING_LENGTH,
    sendsIgnoredEnv: true,
    printsBareCommands: true,
  };
}

/** Columns keep their order, and cells their first character. */
const resultStyle: ResultStyle = {
  paths: (results, job) => resultPaths(results, job, false, earlierFill),
  cell: (text) => (/[\s",]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text),
};

/** Files travelled without their times, and links as what they lead to. */
const withoutTime = <File extends Pick<FileEntry, 'modifiedAtMs'>>(file: File): File => ({
  ...file,
  modifiedAtMs: undefined,
});

export function earlierRequest(request: JobRequest): JobRequest {
  const variables = Object.entries(request.variables).filter(([name]) => name !== 'PARALLEL_JOBSLOT');
  return {
    ...request,
    variables: Object.fromEntries(variables),
    files: request.files.map(withoutTime),
    layout: undefined,
    returnsFailed: undefined,
    sharesTmpdir: true,
    killsAtOnce: true,
  };
}

function earlierAttempt({ files, end, ...attempt }: Attempt): Attempt {
  return { ...attempt, files: files.map(withoutTime), ...(end && { end: { ...end, layout: undefined } }) };
}
