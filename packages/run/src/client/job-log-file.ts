import { truncateSync } from 'node:fs';
import { wrongInput } from '../errors.ts';
import { doneJobs, jobLogHeader } from '../jobs/job-log.ts';
import type { ResumeOptions } from '../jobs/job-log.ts';
import type { Job } from '../jobs/job-queue.ts';
import { isWhole, linesOf, RecordFile } from './line-file.ts';
import { TextTable } from './text-table.ts';

/** @returns whether a job is done, as {@link doneJobs} */
export function readJobLog(path: string | undefined, options: ResumeOptions): (job: Job) => boolean {
  function* lines(file: string): Generator<string> {
    for (const line of linesOf(file)) if (isWhole(line)) yield line.toString();
  }
  return path === undefined ? () => false : doneJobs(lines(path), options, new TextTable());
}

/**
 * Opens a log to add to it. A last line that a crash has cut off is removed: `echo 12` could look like `echo 1`.
 * @throws RSerPoolError invalid-argument if the file is something else
 */
export function openJobLog(path: string): { readonly file: RecordFile; readonly isContinued: boolean } {
  let wholeBytes = 0;
  for (const line of linesOf(path)) {
    const first = wholeBytes === 0 ? line.toString().trim() : '';
    if (!jobLogHeader.startsWith(first) && !/^\d+(\t[^\t]*){8}/.test(first))
      throw wrongInput(
        `--joblog: ${path} is no job log: expected the columns Seq, Host, ... with tabs between them, in UTF-8`,
      );
    if (isWhole(line)) wholeBytes += line.length;
    else truncateSync(path, wholeBytes);
  }
  const file = new RecordFile(path);
  if (wholeBytes === 0) file.append(jobLogHeader);
  return { file, isContinued: wholeBytes > 0 };
}
