import { decodeTextStream, splitLines } from '@rserpool/runtime/text';
import { maxCommandBytes } from '../engine/plan-jobs.ts';

/**
 * The lines of a list or table, as they arrive.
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
  // A NUL that is no delimiter is rejected by `RowReader`, with its line and a hint at -0.
  for await (const part of decodeTextStream(stream, name, { allowNul: true })) {
    const lines = delimiter === undefined ? splitLines(rest + part) : (rest + part).split(delimiter);
    rest = lines.pop() ?? '';
    yield lines;
    if (rest.length > maxCommandBytes) break;
  }
  if (rest !== '') yield [rest];
}
