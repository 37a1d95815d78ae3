// Where the log of the program under test goes. Both kinds are on the host's disk.
import { execFileSync } from 'node:child_process';
import { closeSync, constants, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { Socket } from 'node:net';

export class LogFile {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
    writeFileSync(path, '');
  }

  get text(): string {
    return readFileSync(this.path, 'utf8');
  }

  remove(): void {
    rmSync(this.path);
  }
}

/** A named pipe, so that its reader can leave and return, like a log collector that restarts. */
export class LogPipe {
  readonly path: string;
  text = '';
  #reader: Socket | undefined;

  constructor(path: string) {
    this.path = path;
    execFileSync('mkfifo', [path]);
    this.startReading();
  }

  startReading(): void {
    // A reader that is no writer too would see the end of the pipe before the program has opened it.
    const fd = openSync(this.path, constants.O_RDWR | constants.O_NONBLOCK);
    this.#reader = new Socket({ fd, writable: false });
    this.#reader.setEncoding('utf8').on('data', (text: string) => (this.text += text));
  }

  stopReading(): void {
    this.#reader?.destroy();
  }

  /** Asks the kernel. Without a reader, the program's writes fail with EPIPE. */
  hasReader(): boolean {
    try {
      closeSync(openSync(this.path, constants.O_WRONLY | constants.O_NONBLOCK));
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENXIO') return false;
      throw error;
    }
  }

  remove(): void {
    this.stopReading();
    rmSync(this.path);
  }
}
