import { createReadStream, fstatSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { messageOf } from '@rserpool/runtime';

export type WrapPipe = (pipe: Readable) => AsyncIterable<Uint8Array>;

/** @param path `-` is standard input @param wrapPipe applies if another program writes the input */
export function openInput(path: string, wrapPipe: WrapPipe | undefined): AsyncIterable<Uint8Array> {
  const open = (): Readable => (path === '-' ? process.stdin : createReadStream(path));
  if (wrapPipe === undefined) return open();
  const stats = path === '-' ? fstatSync(0) : statSync(path);
  return stats.isFIFO() || stats.isSocket() ? wrapPipe(open()) : open();
}

/** The files and pipes from which a run reads its values. */
export class ValueFiles {
  readonly #directory: string;
  readonly #tell: (text: string) => void;
  readonly #wrapPipe: WrapPipe | undefined;

  constructor(directory: string, tell: (text: string) => void, wrapPipe?: WrapPipe) {
    this.#directory = directory;
    this.#tell = tell;
    this.#wrapPipe = wrapPipe;
  }

  isPipe(path: string): boolean {
    return (
      /^(-$|\/dev\/(stdin|fd))/.test(path) ||
      statSync(resolve(this.#directory, path), { throwIfNoEntry: false })?.isFile() === false
    );
  }

  /** @param path `-` is standard input */
  async *open(path: string): AsyncGenerator<Uint8Array, void> {
    if (path === '-' && process.stdin.isTTY)
      this.#tell('reading values from the terminal, until Ctrl+D; see --help');
    try {
      yield* openInput(path === '-' ? path : resolve(this.#directory, path), this.#wrapPipe);
    } catch (cause) {
      throw new Error(`cannot read values from ${path}: ${messageOf(cause)}`, { cause });
    }
  }
}
