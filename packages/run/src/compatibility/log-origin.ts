// The job logs of releases up to 0.3 do not record their meaning, but a sweep has to end as it began. This guess is frozen.
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { parse } from 'csv-parse/sync';
import { isWhole, linesOf } from '../client/line-file.ts';
import { messageOf } from '../errors.ts';
import { loggedJob, oneLine } from '../jobs/job-log.ts';
import type { Job } from '../jobs/job-queue.ts';
import { isFormula, tableFormat } from '../jobs/job-results.ts';
import { earlierLogged } from './earlier-jobs.ts';

/** Jobs, lines of the log and lines of the table that are compared. Looking at more would keep the run waiting. */
const maxCompared = 20_000;

export interface Sweep {
  readonly directory: string;
  readonly basefiles: readonly string[];
  readonly jobLog: string;
  readonly results?: string | undefined;
}

export interface LogOrigin {
  /** `unknown`: either release could have written it. `unrelated`: it has no job of this command line. */
  readonly release: 'earlier' | 'later' | 'unknown' | 'unrelated';
  /** For people: one way in which the meanings of this command line differ. */
  readonly difference?: string | undefined;
}

type Planner = () => AsyncIterable<Job>;

interface Plan {
  readonly jobs: readonly Job[];
  /** Why there are no further jobs. */
  readonly refusal?: string;
}

/**
 * Holds a log against the jobs that 0.1 and later releases make of a command line.
 * @param hasSameValues whether the values are known to be those that the writer of the log had
 */
export async function originOf(
  sweep: Sweep,
  planners: Readonly<Record<'earlier' | 'later', Planner>>,
  hasSameValues: () => boolean,
): Promise<LogOrigin> {
  const [before, now] = [await planOf(planners.earlier), await planOf(planners.later)];
  if (before.refusal !== undefined) return { release: 'unrelated' };
  const difference = now.refusal ?? differenceOf(before.jobs, now.jobs, sweep);
  const earlierJobs = new Map(before.jobs.map((job) => [earlierLogged(job.command), job]));
  const laterCommands = new Set(now.jobs.map(({ command }) => oneLine(command)));
  // Behind a refusal, the later commands are not known.
  const comparedJobs = now.refusal === undefined ? Infinity : now.jobs.length + 1;
  let [isRelated, isEarlier] = [false, false];
  for (const { command, seq, sentBytes } of firstLines(sweep.jobLog).flatMap(
    (line) => loggedJob(line) ?? [],
  )) {
    const [job, isLater] = [earlierJobs.get(command), laterCommands.has(command)];
    if (job === undefined && isLater) return { release: 'later', difference };
    if (job === undefined) continue;
    isRelated = true;
    isEarlier ||= (!isLater && job.seq <= comparedJobs) || sentBytes === requestBytes(job, seq, sweep);
  }
  if (!isRelated) return { release: now.refusal === undefined ? 'unrelated' : 'unknown', difference };
  // A later release would have refused the same values before its first job.
  isEarlier ||= (now.refusal !== undefined && hasSameValues()) || hasBareFormula(sweep.results);
  return { release: isEarlier ? 'earlier' : 'unknown', difference };
}

async function planOf(planner: Planner): Promise<Plan> {
  const jobs: Job[] = [];
  try {
    for await (const job of planner()) if (jobs.push(job) === maxCompared) break;
    return { jobs };
  } catch (thrown) {
    return { jobs, refusal: messageOf(thrown) };
  }
}

function firstLines(path: string): readonly string[] {
  const lines: string[] = [];
  for (const line of linesOf(path)) if (!isWhole(line) || lines.push(line.toString()) === maxCompared) break;
  return lines;
}

/** The column Send of 0.1, for a job without signature or limits whose files the machine had. Later requests are longer. */
function requestBytes({ command, inputs, returns }: Job, seq: number, sweep: Sweep): number {
  const files = [...sweep.basefiles, ...inputs].map((path) => {
    const { size = 0, mode = 0 } = statSync(resolve(sweep.directory, path), { throwIfNoEntry: false }) ?? {};
    return { path, sizeBytes: size, mode: mode & 0o777, sha256: '0'.repeat(64) };
  });
  const text = JSON.stringify({ command, returns, variables: { PARALLEL_SEQ: String(seq) }, files });
  return 1 + Buffer.byteLength(JSON.stringify({ type: 'job', text }));
}

const separatorOf = (results = ''): string | undefined =>
  ({ csv: ',', tsv: '\t', json: undefined })[tableFormat(results) ?? 'json'];

/** Later releases put a `'` before each cell that looks like a formula. */
function hasBareFormula(results = ''): boolean {
  const delimiter = separatorOf(results);
  if (delimiter === undefined) return false;
  const leniency = { relax_column_count: true, skip_records_with_error: true };
  return parse(firstLines(results).join(''), { delimiter, ...leniency }).some((row) => row.some(isFormula));
}

function differenceOf(before: readonly Job[], now: readonly Job[], { results }: Sweep): string | undefined {
  const isTable = separatorOf(results) !== undefined;
  for (const [index, { seq, command, formerCommand, commandAt, variables = {}, values }] of now.entries()) {
    const earlier = before[index];
    if (earlier === undefined) break;
    if (earlier.command !== (formerCommand ?? command))
      return `job ${seq} is ${JSON.stringify(earlier.command)} in 0.1, and ${JSON.stringify(command)} since 0.2`;
    if (commandAt !== undefined) return '{%} is replaced since 0.2';
    const sent = Object.keys(variables).find((name) => earlier.variables?.[name] === undefined);
    if (sent !== undefined) return `jobs get ${sent} from their machine in 0.1, and from here since 0.2`;
    const formula = isTable ? values.find(isFormula) : undefined;
    if (formula !== undefined) return `the table has '${formula} for ${formula} since 0.2`;
  }
  return before.length === now.length ? undefined : `0.1 makes ${before.length} jobs, and 0.2 ${now.length}`;
}
