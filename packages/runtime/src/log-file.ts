import { constants } from 'node:fs';
import { type FileHandle, open, stat } from 'node:fs/promises';
import { messageOf } from './message-of.ts';
import { sleep } from './real-time.ts';

const defaultBatchMs = 50;
/** Time between two tries while the file takes nothing. */
const retryMs = 50;
/** Lines beyond this are dropped while the disk is slow or full. */
const maxWaitingBytes = 8 * 2 ** 20;
/** A full disk is tried again and again, so a try must copy little. */
const maxWriteBytes = 2 ** 18;
/** How long the last lines may take when the file is closed. */
const closeMs = 2_000;
/** A named pipe that nobody reads must not block one of Node's few threads for files. */
const flags = constants.O_WRONLY | constants.O_APPEND | constants.O_CREAT | constants.O_NONBLOCK;
/** Addresses and URLs are not for every user of the machine. */
const fileMode = 0o640;

export interface LogFileOptions {
  /** Begins the events of `log`: 'access log' gives 'access log not written'. */
  readonly name: string;
  readonly log: (level: 'warn' | 'error', event: string, fields: Record<string, string | number>) => void;
  /** Lines wait this long, to be written together. A killed process loses them. Default 50. */
  readonly batchMs?: number;
}

/**
 * Appends lines to a file without ever waiting for it. While the disk is full, lines wait in memory, and those beyond the limit are
 * counted. When the file has been renamed or deleted, it makes a new one.
 */
export class LogFile {
  readonly #path: string;
  readonly #name: string;
  readonly #log: LogFileOptions['log'];
  readonly #batchMs: number;
  #file: FileHandle;
  /** Lines in UTF-8, with one character for each byte, since a write can end in the middle of a character. */
  #waiting = '';
  /** The file has only the start of the first waiting line. */
  #isInLine = false;
  #droppedCount = 0;
  #problem: string | undefined;
  #writing: Promise<void> | undefined;
  #isClosed = false;

  private constructor(path: string, file: FileHandle, options: LogFileOptions) {
    this.#path = path;
    this.#file = file;
    this.#name = options.name;
    this.#log = options.log;
    this.#batchMs = options.batchMs ?? defaultBatchMs;
  }

  /** @throws Error of Node if the file cannot be opened */
  static async open(path: string, options: LogFileOptions): Promise<LogFile> {
    return new LogFile(path, await open(path, flags, fileMode), options);
  }

  /** @param line without a line break */
  readonly write = (line: string): void => {
    const isAscii = Buffer.byteLength(line) === line.length;
    const bytes = isAscii ? line : Buffer.from(line).toString('latin1');
    if (this.#waiting.length + bytes.length < maxWaitingBytes) this.#waiting += `${bytes}\n`;
    else if (this.#droppedCount++ === 0)
      this.#log('warn', `${this.#name} full`, { text: 'lines are dropped until the file takes more' });
    this.#writing ??= this.#writeAll();
  };

  async close(): Promise<void> {
    await sleep(0); // connections that have just been closed write their lines
    await Promise.race([this.#writing, sleep(closeMs, undefined, { ref: false })]);
    this.#isClosed = true;
    this.#droppedCount += this.#waiting.split('\n').length - 1;
    this.#reportDropped();
    this.#file.close().catch(() => undefined); // it waits for a write that hangs
  }

  async #writeAll(): Promise<void> {
    do {
      await sleep(this.#problem === undefined ? this.#batchMs : retryMs);
      if (this.#isClosed) return;
      let problem: string | undefined;
      const note = (thrown: unknown): void => {
        problem = messageOf(thrown);
      };
      await this.#followRotation().catch(note); // until there is a new file, the old one gets the lines
      await this.#writeBatch().catch(note);
      if (problem !== undefined && problem !== this.#problem)
        this.#log('error', `${this.#name} not written`, { text: problem });
      this.#problem = problem;
    } while (this.#waiting !== '');
    this.#writing = undefined;
  }

  async #followRotation(): Promise<void> {
    const [named, opened] = await Promise.all([stat(this.#path).catch(() => undefined), this.#file.stat()]);
    if (named?.ino === opened.ino && named.dev === opened.dev) return;
    const old = this.#file;
    this.#file = await open(this.#path, flags, fileMode);
    if (this.#isInLine) {
      this.#waiting = this.#waiting.slice(this.#waiting.indexOf('\n') + 1);
      this.#isInLine = false;
      this.#droppedCount++;
    }
    await old.close();
  }

  async #writeBatch(): Promise<void> {
    for (let leftBytes = this.#waiting.length; leftBytes > 0;) {
      const part = this.#waiting.slice(0, Math.min(leftBytes, maxWriteBytes));
      const { bytesWritten } = await this.#file.write(part, null, 'latin1');
      leftBytes -= bytesWritten;
      this.#waiting = this.#waiting.slice(bytesWritten);
      this.#isInLine = part[bytesWritten - 1] !== '\n';
    }
    this.#reportDropped();
  }

  #reportDropped(): void {
    if (this.#droppedCount > 0)
      this.#log('warn', `${this.#name} lines dropped`, { count: this.#droppedCount });
    this.#droppedCount = 0;
  }
}
