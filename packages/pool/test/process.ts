import { fileURLToPath } from 'node:url';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { onTestFinished } from 'vitest';

/** A program of `processes/`, run by Node against the built packages, as a user's would be. It is killed after the test. */
export class TestProcess {
  readonly #child: Subprocess;
  /** The signal or code that ended it. */
  readonly ended: Promise<NodeJS.Signals | number | null>;

  /** @param base the URL of a file beside the folder `processes` */
  constructor(name: string, options: unknown, base = import.meta.url) {
    const program = fileURLToPath(new URL(`processes/${name}.mjs`, base));
    this.#child = new Subprocess([process.execPath, program, JSON.stringify(options)], { name });
    this.ended = this.#child.ended.then(({ code, signal }) => signal ?? code);
    onTestFinished(() => this.#child.kill('SIGKILL'));
  }

  get pid(): number {
    return this.#child.pid;
  }

  /** The next line that it prints, parsed. */
  async report(): Promise<Readonly<Record<string, unknown>>> {
    const line = await this.#child.stdout.take();
    const value: unknown = JSON.parse(line);
    if (typeof value !== 'object' || value === null) throw new Error(`expected an object, got ${line}`);
    return { ...value };
  }

  tell(line: string): void {
    void this.#child.write(`${line}\n`);
  }

  kill(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }
}
