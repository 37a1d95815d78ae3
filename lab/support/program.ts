import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { dirname, join } from 'node:path';

/** Runs a program, and records its output. */
export class Program {
  readonly #child: ChildProcess;
  #output = '';

  constructor([file = '', ...args]: readonly string[], input: 'ignore' | 'pipe' = 'ignore') {
    console.log('#', file, ...args);
    this.#child = spawn(file, args, { stdio: [input, 'pipe', 'pipe'] });
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream?.on('data', (text) => {
        process.stdout.write(String(text));
        this.#output += String(text);
      });
    running.add(this);
  }

  /** The output so far. */
  get output(): string {
    return this.#output;
  }

  /** Writes to its standard input. */
  type(text: string): void {
    this.#child.stdin?.write(text);
  }

  endInput(): void {
    this.#child.stdin?.end();
  }

  /** @param signal SIGINT stops these programs gracefully */
  stop(signal: 'SIGINT' | 'SIGKILL'): void {
    this.#child.kill(signal);
    running.delete(this);
  }

  get hasEnded(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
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
