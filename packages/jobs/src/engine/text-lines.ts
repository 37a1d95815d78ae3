import { maxCommandBytes } from './plan-jobs.ts';

/**
 * The lines of a text as people save it: UTF-8 or UTF-16, with or without a byte order mark, and with the line ends of any system.
 * @param delimiter ends a line instead, and then all other characters are kept
 * @returns the lines that each part of the stream completes. One that no command could hold is cut off, and is the last.
 */
export async function* textLines(
  stream: AsyncIterable<Uint8Array>,
  delimiter: string | undefined,
): AsyncGenerator<readonly string[]> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let lineEnd: string | RegExp | undefined = delimiter;
  let rest = '';
  for await (const part of stream) {
    decoder ??= new TextDecoder(encodingOf(part));
    rest += decoder.decode(part, { stream: true });
    if (rest.includes('\n')) lineEnd ??= /\r*\n/;
    else if (/\r[^\r]/.test(rest)) lineEnd ??= /\r\n?|\n/;
    const lines = rest.split(lineEnd ?? '\n');
    rest = lines.pop() ?? '';
    yield lines;
    if (rest.length > maxCommandBytes) break;
  }
  rest += decoder?.decode() ?? '';
  if (rest !== '') yield [delimiter === undefined ? rest.replace(/\r$/, '') : rest];
}

export function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8';
}
