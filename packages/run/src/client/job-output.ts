import { isUtf8 } from 'node:buffer';
import { appendFileSync, createReadStream, rmSync } from 'node:fs';

/** Output of one job that stays in memory; the rest waits in a file. */
const maxHeldBytes = 65_536;

/** What a job has written to one of its outputs. It is printed as a whole when the job has ended. */
export class JobOutput {
  readonly #newPath: () => string;
  readonly #maxBytes: number;
  #sizeBytes = 0;
  #held: Uint8Array[] = [];
  #heldBytes = 0;
  #file: string | undefined;
  /** {@link text} had to replace bytes that are not UTF-8. */
  wasAltered = false;

  constructor(newPath: () => string, maxBytes: number) {
    this.#newPath = newPath;
    this.#maxBytes = maxBytes;
  }

  get isEmpty(): boolean {
    return this.#heldBytes === 0 && this.#file === undefined;
  }

  /** For a message; empty if it is no longer in memory. */
  get lastLine(): string {
    return Buffer.concat(this.#held).subarray(-300).toString().trim().split('\n').at(-1) ?? '';
  }

  /** @throws Error if it is too much. Then nothing is kept, because a part could be taken for the whole. */
  append(data: Uint8Array): void {
    this.#sizeBytes += data.length;
    if (this.#sizeBytes > this.#maxBytes) {
      this.discard();
      throw new Error(
        `more output than the limit of ${this.#maxBytes} bytes; see --max-output, or --return a file`,
      );
    }
    this.#held.push(data);
    this.#heldBytes += data.length;
    if (this.#heldBytes <= maxHeldBytes) return;
    this.#file ??= this.#newPath();
    appendFileSync(this.#file, Buffer.concat(this.#held));
    this.#held = [];
    this.#heldBytes = 0;
  }

  /** @param tag what to write before each line */
  async print(write: (data: Uint8Array) => Promise<void>, tag: string | undefined): Promise<void> {
    const tagged = tag === undefined ? undefined : lineTagger(tag);
    if (this.#file !== undefined)
      for await (const part of createReadStream(this.#file)) {
        const data = part as Buffer; // there is no encoding
        await write(tagged?.(data) ?? data);
      }
    const rest = Buffer.concat(this.#held);
    if (rest.length > 0) await write(tagged?.(rest) ?? rest);
    this.discard();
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
}

/** Output need not be text, so this treats each byte as a character. */
function lineTagger(tag: string): (data: Buffer) => Buffer {
  const start = Buffer.from(`${tag}\t`).toString('latin1');
  let isLineStart = true;
  return (data) => {
    const text = data.toString('latin1');
    const tagged = (isLineStart ? start : '') + text.replace(/\n(?!$)/g, () => `\n${start}`);
    isLineStart = text.endsWith('\n');
    return Buffer.from(tagged, 'latin1');
  };
}
