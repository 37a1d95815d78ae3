import { dirname, join } from 'node:path';
import { Subprocess } from '@rserpool/runtime/subprocess';

/** Runs a program, and records its output. */
export class Program {
  readonly #child: Subprocess;
  #output = '';

  constructor(command: readonly string[], stdin: 'ignore' | 'pipe' = 'ignore') {
    console.log('#', ...command);
    const onText = (text: string): void => {
      process.stdout.write(text);
      this.#output += text;
    };
    this.#child = new Subprocess(command, { stdin, onText, keptLines: 0 });
    running.add(this);
  }

  /** The output so far. */
  get output(): string {
    return this.#output;
  }

  /** Writes to its standard input. */
  type(text: string): void {
    void this.#child.write(text);
  }

  endInput(): void {
    this.#child.endInput();
  }

  /** @param signal SIGINT stops these programs gracefully */
  stop(signal: 'SIGINT' | 'SIGKILL'): void {
    this.#child.kill(signal);
    running.delete(this);
  }

  get hasEnded(): boolean {
    return !this.#child.isRunning;
  }
}

const running = new Set<Program>();

export function killPrograms(): void {
  for (const program of running) program.stop('SIGKILL');
}

/** The command line of `rserpool`, whose bundle is in the directory of the scenarios. */
export function rserpool(...args: readonly string[]): [string, ...string[]] {
  return [process.execPath, join(dirname(process.argv[1] ?? ''), 'rserpool.mjs'), ...args];
}
