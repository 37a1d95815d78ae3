import { truncateSync } from 'node:fs';
import { wrongInput } from '../errors.ts';
import { isMangled, jobLogHeader } from '../engine/job-log.ts';
import { isWhole, linesOf, RecordFile } from './line-file.ts';

/** @param tell hears of the first line that another program has changed */
export function* readJobLog(path: string, tell: (text: string) => void): Generator<string> {
  let [number, hasTold] = [0, false];
  for (const data of linesOf(path)) {
    if (!isWhole(data)) return;
    const line = data.toString();
    number++;
    if (!hasTold && isMangled(line)) {
      tell(
        `${path}, line ${number}: expected nine columns with tabs between them, and no quotes around them; such lines make no job done`,
      );
      hasTold = true;
    }
    yield line;
  }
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
