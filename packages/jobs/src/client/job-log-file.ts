import { truncateSync } from 'node:fs';
import { decodeText } from '@rserpool/runtime/text';
import { wrongInput } from '../errors.ts';
import { isMangled, jobLogHeader, loggedJob } from '../engine/job-log.ts';
import type { LoggedJob } from '../engine/job-log.ts';
import { isWhole, linesOf, RecordFile, withoutEnd } from './line-file.ts';

/**
 * The lines that can make a job done, without their ends. A last line that has no end is not among them: if a crash has cut it off,
 * `echo 12` could look like `echo 1`.
 * @param tell hears of that line, and of the first one that another program has changed
 * @throws RSerPoolError invalid-argument if the file is no job log in UTF-8
 */
export function* readJobLog(path: string, tell: (text: string) => void): Generator<string> {
  let [number, hasTold] = [0, false];
  for (const data of logLinesOf(path)) {
    const place = `${path}, line ${++number}`;
    const line = withoutEnd(data).toString();
    if (!isWhole(data)) {
      if (loggedJob(line) !== undefined)
        tell(`${place}: the line has no end, so it may be cut off, and its job does not count as done`);
      return;
    }
    if (!hasTold && isMangled(line)) {
      tell(
        `${place}: expected nine columns with tabs between them, and no quotes around them; such lines make no job done`,
      );
      hasTold = true;
    }
    yield line;
  }
}

/**
 * The jobs that a log tells of. A failure counts also in a last line without an end, although its command may be cut off: an editor
 * that drops the last line end must not hide unfinished work.
 * @throws RSerPoolError invalid-argument if the file is no job log in UTF-8
 */
export function* readLoggedJobs(path: string): Generator<LoggedJob> {
  for (const data of logLinesOf(path)) {
    const line = withoutEnd(data).toString();
    const job = isMangled(line) ? undefined : loggedJob(line);
    if (job !== undefined && (isWhole(data) || !job.hasSucceeded)) yield job;
  }
}

/**
 * Opens a log to add to it. A last line without an end is removed.
 * @throws RSerPoolError invalid-argument if the file is something else
 */
export function openJobLog(path: string): { readonly file: RecordFile; readonly isContinued: boolean } {
  let wholeBytes = 0;
  for (const line of logLinesOf(path))
    if (isWhole(line)) wholeBytes += line.length;
    else truncateSync(path, wholeBytes);
  const file = new RecordFile(path);
  if (wholeBytes === 0) file.append(jobLogHeader);
  return { file, isContinued: wholeBytes > 0 };
}

/** Commands are logged with their CRs. So a CR ends a line only if another line of a log follows it, or nothing. */
const nextLogLine = /\r*(\d+(\t[^\t\r]*){5}(\t-?\d+){2}\t|Seq\t|\n?$)/y;

/** To make a decoder for each line would take most of the time. */
const linesPerBatch = 1_000;

/** The lines with their ends. All that have one are valid UTF-8. */
function* logLinesOf(path: string): Generator<Buffer> {
  let isFirst = true;
  const batch: Buffer[] = [];
  for (const line of linesOf(path, nextLogLine)) {
    if (isFirst) checkFirstLine(line.toString().trim(), path);
    isFirst = false;
    if (batch.push(line) === linesPerBatch) yield* checked(batch.splice(0), path);
  }
  yield* checked(batch, path);
}

/** UTF-16 does not pass, because the run would append UTF-8 to it. */
function checkFirstLine(line: string, path: string): void {
  if (!jobLogHeader.startsWith(line) && !/^\d+(\t[^\t]*){8}/.test(line))
    throw wrongInput(
      `--joblog: ${path} is no job log: expected the columns Seq, Host, ... with tabs between them, in UTF-8`,
    );
}

/** A NUL stands for a line break in a command. A line that a crash has cut off can end inside a character. */
function checked(lines: readonly Buffer[], path: string): readonly Buffer[] {
  try {
    decodeText(Buffer.concat(lines.filter(isWhole)), path, { allowNul: true });
    return lines;
  } catch (thrown) {
    throw wrongInput(thrown);
  }
}
