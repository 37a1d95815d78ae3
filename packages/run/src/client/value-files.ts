import { createReadStream, fstatSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../errors.ts';

/** @param path `-` is standard input */
export type OpenValues = (path: string) => AsyncIterable<Uint8Array>;

export type WrapPipe = (pipe: Readable) => AsyncIterable<Uint8Array>;

/** @param path `-` is standard input @param wrapPipe applies if another program writes the input */
export function openInput(path: string, wrapPipe: WrapPipe | undefined): AsyncIterable<Uint8Array> {
  const open = (): Readable => (path === '-' ? process.stdin : createReadStream(path));
  if (wrapPipe === undefined) return open();
  const stats = path === '-' ? fstatSync(0) : statSync(path);
  return stats.isFIFO() || stats.isSocket() ? wrapPipe(open()) : open();
}

/** Enough for the jobs that are checked before a run begins. */
const maxSampleBytes = 4 * 2 ** 20;
/** The writer of a pipe may wait for results before it goes on. */
const samplingMs = 1_000;

interface Sample {
  readonly parts: readonly Uint8Array[];
  /** The part behind them, which may still be on its way. */
  readonly next: Promise<IteratorResult<Uint8Array>>;
  readonly rest: AsyncIterable<Uint8Array>;
  readonly isWhole: boolean;
}

/** The files and pipes from which a run reads its values. */
export class ValueFiles {
  readonly #directory: string;
  readonly #tell: (text: string) => void;
  readonly #wrapPipe: WrapPipe | undefined;
  /** What was taken from each pipe, and has to be given again. */
  readonly #samples = new Map<string, Promise<Sample>>();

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

  async *open(path: string): AsyncGenerator<Uint8Array> {
    const sample = await this.#samples.get(path);
    if (sample === undefined) return yield* this.#read(path);
    yield* sample.parts;
    const next = await sample.next;
    if (next.done !== true) yield next.value;
    yield* sample.rest;
  }

  /** The first lines. {@link open} still gives them afterwards, also of a pipe. */
  async *sample(path: string): AsyncGenerator<Uint8Array> {
    const isPipe = this.isPipe(path);
    const stream = this.#read(path);
    const sampling = this.#samples.get(path) ?? sampleOf(stream, isPipe);
    if (isPipe) this.#samples.set(path, sampling);
    const { parts, isWhole } = await sampling;
    if (!isPipe) await stream.return(undefined);
    const data = Buffer.concat(parts);
    yield isWhole ? data : data.subarray(0, data.lastIndexOf('\n') + 1);
  }

  async *#read(path: string): AsyncGenerator<Uint8Array, void> {
    if (path === '-' && process.stdin.isTTY)
      this.#tell('reading values from the terminal, until Ctrl+D; see --help');
    try {
      yield* openInput(path === '-' ? path : resolve(this.#directory, path), this.#wrapPipe);
    } catch (cause) {
      throw new Error(`cannot read values from ${path}: ${messageOf(cause)}`, { cause });
    }
  }
}

async function sampleOf(rest: AsyncGenerator<Uint8Array>, isPipe: boolean): Promise<Sample> {
  const parts: Uint8Array[] = [];
  const timeUp: Promise<undefined>[] = [];
  for (let sizeBytes = 0; ;) {
    const next = rest.next();
    const result = await Promise.race([next, ...timeUp]);
    if (result === undefined || result.done === true || sizeBytes >= maxSampleBytes)
      return { parts, next, rest, isWhole: result?.done === true };
    sizeBytes += result.value.length;
    if (parts.push(result.value) === 1 && isPipe) timeUp.push(sleep(samplingMs, undefined, { ref: false }));
  }
}
