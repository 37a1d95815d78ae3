import { closeSync, fstatSync, ftruncateSync, openSync, readSync, statSync, writeFileSync } from 'node:fs';
import { messageOf } from '@rserpool/runtime';

/** The lines of a file with their ends; the last one may have none. Nothing if it is missing, or a device. */
export function* linesOf(path: string): Generator<Buffer> {
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return;
  const file = openSync(path, 'r');
  try {
    for (let rest = Buffer.alloc(0); ;) {
      const part = Buffer.allocUnsafe(Math.max(65_536, rest.length));
      const readBytes = readSync(file, part);
      if (readBytes === 0) return yield* rest.length > 0 ? [rest] : [];
      rest = Buffer.concat([rest, part.subarray(0, readBytes)]);
      for (let end = rest.indexOf(10); end >= 0; end = rest.indexOf(10)) {
        yield rest.subarray(0, end + 1);
        rest = rest.subarray(end + 1);
      }
    }
  } finally {
    closeSync(file);
  }
}

export const isWhole = (line: Buffer): boolean => line.at(-1) === 10;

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
