import { isUtf8 } from 'node:buffer';
import { appendFileSync, createReadStream, rmSync } from 'node:fs';

/** Output of one job that stays in memory; the rest waits in a file. */
const maxHeldBytes = 65_536;

type Write = (data: Uint8Array) => Promise<void>;

/** Prints output while its job runs. */
interface Follower {
  /** How much of what has arrived may be printed now. */
  wholeBytes(data: Uint8Array): number;
  /** Has to call {@link JobOutput.take} at once. The job waits for the promise. */
  print(): Promise<void>;
}

/** What a job has written to one of its outputs, and is not printed yet. */
export class JobOutput {
  readonly #newPath: () => string;
  readonly #maxBytes: number;
  #sizeBytes = 0;
  #held: Uint8Array[] = [];
  #heldBytes = 0;
  #file: string | undefined;
  #follower: Follower | undefined;
  /** It knows whether the last part has ended its line. */
  #tagger: ((data: Buffer) => Buffer) | undefined;
  /** {@link text} had to replace bytes that are not UTF-8. */
  wasAltered = false;

  constructor(newPath: () => string, maxBytes: number) {
    this.#newPath = newPath;
    this.#maxBytes = maxBytes;
  }

  get isEmpty(): boolean {
    return this.#heldBytes === 0 && this.#file === undefined;
  }

  get isFollowed(): boolean {
    return this.#follower !== undefined;
  }

  /** For a message; empty if it is no longer in memory. */
  get lastLine(): string {
    return Buffer.concat(this.#held).subarray(-300).toString().trim().split('\n').at(-1) ?? '';
  }

  /**
   * @returns resolves when a follower has printed it; nothing otherwise
   * @throws Error if it is too much. Then nothing is kept, because a part could be taken for the whole.
   */
  append(data: Uint8Array): Promise<void> | undefined {
    this.#sizeBytes += data.length;
    if (this.#sizeBytes > this.#maxBytes) {
      this.discard();
      throw new Error(
        `more output than the limit of ${this.#maxBytes} bytes; see --max-output, or --return a file`,
      );
    }
    const wholeBytes = this.#follower?.wholeBytes(data) ?? 0;
    this.#hold(data.subarray(0, wholeBytes));
    const printing = wholeBytes > 0 ? this.#follower?.print() : undefined;
    this.#hold(data.subarray(wholeBytes));
    return printing;
  }

  /** The follower begins with what has arrived so far. */
  follow(follower: Follower): void {
    this.#follower = follower;
    if (!this.isEmpty) void follower.print();
  }

  /**
   * Removes what has arrived so far.
   * @param tag what to write before each line
   * @param endsAtReturn a carriage return ends a line too
   * @returns prints it
   */
  take(write: Write, tag: string | undefined, endsAtReturn = false): () => Promise<void> {
    const [file, rest] = [this.#file, Buffer.concat(this.#held)];
    this.#file = undefined;
    this.discard();
    const tagged = tag === undefined ? undefined : (this.#tagger ??= lineTagger(tag, endsAtReturn));
    return async () => {
      if (file !== undefined) {
        for await (const part of createReadStream(file)) {
          const data = part as Buffer; // there is no encoding
          await write(tagged?.(data) ?? data);
        }
        rmSync(file, { force: true });
      }
      if (rest.length > 0) await write(tagged?.(rest) ?? rest);
    };
  }

  print(write: Write, tag: string | undefined): Promise<void> {
    return this.take(write, tag)();
  }

  /** Everything at once, for what needs it in one piece. */
  async text(): Promise<string> {
    const parts: Uint8Array[] = [];
    await this.print((data) => Promise.resolve(void parts.push(data)), undefined);
    const data = Buffer.concat(parts);
    this.wasAltered ||= !isUtf8(data);
    return data.toString();
  }

  discard(): void {
    if (this.#file !== undefined) rmSync(this.#file, { force: true });
    this.#file = undefined;
    this.#held = [];
    this.#heldBytes = 0;
  }

  #hold(data: Uint8Array): void {
    if (data.length === 0) return;
    this.#held.push(data);
    this.#heldBytes += data.length;
    if (this.#heldBytes <= maxHeldBytes) return;
    this.#file ??= this.#newPath();
    appendFileSync(this.#file, Buffer.concat(this.#held));
    this.#held = [];
    this.#heldBytes = 0;
  }
}

/** Output need not be text, so this treats each byte as a character. */
function lineTagger(tag: string, endsAtReturn: boolean): (data: Buffer) => Buffer {
  const start = Buffer.from(`${tag}\t`).toString('latin1');
  const innerEnds = endsAtReturn ? /\n(?!$)|\r(?!\n|$)/g : /\n(?!$)/g;
  let last = '\n';
  return (data) => {
    const text = data.toString('latin1');
    const isLineStart = last === '\n' || (endsAtReturn && last === '\r' && !text.startsWith('\n'));
    last = text.slice(-1);
    return Buffer.from((isLineStart ? start : '') + text.replace(innerEnds, (end) => end + start), 'latin1');
  };
}
