import { closeSync, fstatSync, ftruncateSync, openSync, readSync, statSync, writeFileSync } from 'node:fs';
import { messageOf } from '@rserpool/runtime';

const [lineFeed, carriageReturn] = [10, 13];

/**
 * The lines of a file that runs append to, with their ends; the last one may have none. They stay bytes, because a line that a crash has
 * cut off is removed by its offset. Nothing if the file is missing, or a device.
 * @param afterReturn a sticky expression: a CR without LF ends a line only where this follows. Default: everywhere
 */
export function* linesOf(path: string, afterReturn = /(?:)/y): Generator<Buffer> {
  for (const part of upToLineFeeds(path)) {
    let start = 0;
    let text: string | undefined;
    for (let at = part.indexOf(carriageReturn); at >= 0; at = part.indexOf(carriageReturn, at + 1)) {
      afterReturn.lastIndex = at + 1;
      if (part[at + 1] === lineFeed || !afterReturn.test((text ??= part.toString('latin1')))) continue;
      yield part.subarray(start, at + 1);
      start = at + 1;
    }
    if (start < part.length) yield start === 0 ? part : part.subarray(start);
  }
}

function* upToLineFeeds(path: string): Generator<Buffer> {
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return;
  const file = openSync(path, 'r');
  try {
    for (let rest = Buffer.alloc(0); ;) {
      const part = Buffer.allocUnsafe(Math.max(65_536, rest.length));
      const readBytes = readSync(file, part);
      if (readBytes === 0) return yield* rest.length > 0 ? [rest] : [];
      rest = Buffer.concat([rest, part.subarray(0, readBytes)]);
      for (let end = rest.indexOf(lineFeed); end >= 0; end = rest.indexOf(lineFeed)) {
        yield rest.subarray(0, end + 1);
        rest = rest.subarray(end + 1);
      }
    }
  } finally {
    closeSync(file);
  }
}

export const isWhole = (line: Buffer): boolean => line.at(-1) === lineFeed || line.at(-1) === carriageReturn;

export function withoutEnd(line: Buffer): Buffer {
  const end = line.at(-1) === lineFeed ? line.length - 1 : line.length;
  return line.subarray(0, line[end - 1] === carriageReturn ? end - 1 : end);
}

/** A file that gets whole records or nothing, also when the disk fills up. */
export class RecordFile {
  readonly #path: string;
  readonly #file: number;

  constructor(path: string, mode?: number) {
    this.#path = path;
    this.#file = openSync(path, 'a', mode);
  }

  /** @returns takes the record back */
  append(text: string): () => void {
    const undo = markEnd(this.#file);
    try {
      writeFileSync(this.#file, text);
      return undo;
    } catch (cause) {
      undo();
      throw new Error(`cannot write ${this.#path}: ${messageOf(cause)}`, { cause });
    }
  }

  close(): void {
    closeSync(this.#file);
  }
}

/** @returns removes what is written to a file from now on, if the system allows that */
export function markEnd(file: number): () => void {
  const { size } = fstatSync(file);
  return () => {
    try {
      ftruncateSync(file, size);
    } catch {
      // It is a pipe or a device.
    }
  };
}
