import { decodeTextStream, lineFeedEnd, splitLines } from '@rserpool/runtime/text';
import { maxCommandBytes } from '../engine/plan-jobs.ts';

/**
 * The lines of a list or table, as they arrive.
 *
 * A CR alone ends a line only in an input that has no LF so far. `awk` and `paste` leave the CR of a CRLF in the middle of a line, and each
 * half of that line would be a wrong job. `RowReader` trims such a CR from a cell, or rejects it.
 * @param name for errors
 * @param delimiter ends a line instead, and then all other characters are kept
 * @returns the lines that each part of the stream completes. One that no command could hold is cut off, and is the last.
 * @throws TextEncodingError
 */
export async function* textLines(
  stream: AsyncIterable<Uint8Array>,
  name: string,
  delimiter: string | undefined,
): AsyncGenerator<readonly string[]> {
  let rest = '';
  let lineEnd: string | RegExp | undefined = delimiter;
  // A NUL that is no delimiter is rejected by `RowReader`, with its line and a hint at -0.
  for await (const part of decodeTextStream(stream, name, { allowNul: true })) {
    if (part.includes('\n')) lineEnd ??= lineFeedEnd;
    const lines = lineEnd === undefined ? splitLines(rest + part) : (rest + part).split(lineEnd);
    rest = lines.pop() ?? '';
    yield lines;
    if (rest.length > maxCommandBytes) break;
  }
  if (rest !== '') yield [delimiter === undefined ? rest.replace(/\r$/, '') : rest];
}
