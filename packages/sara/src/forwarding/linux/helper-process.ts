import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { Socket } from 'node:net';
import { startProcess } from '@rserpool/runtime/child-process';

export interface HelperOptions {
  /** `$0`, `$1` and so on. */
  readonly args?: readonly string[];
  /** Matches what the helper prints at the end of each answer. */
  readonly answerEnd: RegExp;
  /** Gets each line that it prints on standard error. */
  readonly onComplaint?: (line: string) => void;
  /** Another helper that must outlive this one. This one inherits its input, which therefore stays open until this one has exited. */
  readonly outlivedBy?: Helper | undefined;
}

/**
 * A shell script that answers our commands, and cleans up when its input ends. That happens when this process ends, also by SIGKILL,
 * and not before: the script ignores the signals that a terminal or systemd send to all processes at once.
 */
export class Helper {
  /** Resolves when it has exited, with its last complaint, or else its signal or exit code. */
  readonly ended: Promise<string>;
  readonly #child: ChildProcessWithoutNullStreams;
  /** Those who wait for an answer, the oldest first. */
  readonly #waiting: ((answer: string | undefined) => void)[] = [];
  #hasEnded = false;

  private constructor(child: ChildProcessWithoutNullStreams, { answerEnd, onComplaint }: HelperOptions) {
    this.#child = child;
    let printed = '';
    let complaint = '';
    /** A line can come in pieces: nft writes 'Error: ' and the cause separately. */
    let unfinishedLine = '';
    const complain = (lines: readonly string[]): void => {
      const texts = lines.map((line) => line.trim()).filter((line) => line !== '');
      if (texts.length > 0) complaint = texts.join('\n');
      for (const text of texts) onComplaint?.(text);
    };
    child.stdout.on('data', (text) => {
      const answers = (printed + String(text)).split(answerEnd);
      printed = answers.pop() ?? '';
      for (const answer of answers) this.#waiting.shift()?.(answer);
    });
    child.stderr.on('data', (text) => {
      const lines = (unfinishedLine + String(text)).split('\n');
      unfinishedLine = lines.pop() ?? '';
      complain(lines);
    });
    this.ended = new Promise((resolve) => {
      // Its last words may be read in the same turn as its exit.
      child.once('exit', (exitCode, signal) =>
        setImmediate(() => {
          complain([unfinishedLine]);
          this.#hasEnded = true;
          for (const pipe of [child.stdin, child.stdout, child.stderr]) pipe.destroy();
          for (const answer of this.#waiting.splice(0)) answer(undefined);
          resolve(complaint || (signal === null ? `exit code ${exitCode ?? 0}` : `ended by ${signal}`));
        }),
      );
    });
  }

  /** @throws Error if no process can be started */
  static async start(script: string, options: HelperOptions): Promise<Helper> {
    const { args = [], outlivedBy } = options;
    const inherited = outlivedBy === undefined ? [] : [outlivedBy.#child.stdin];
    const child = await startProcess('sh', ['-c', `trap "" INT TERM HUP PIPE; ${script}`, ...args], {
      stdio: ['pipe', 'pipe', 'pipe', ...inherited],
    });
    return new Helper(child as ChildProcessWithoutNullStreams, options);
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** @returns the answer; undefined if the helper has ended first */
  ask(command: string): Promise<string | undefined> {
    if (this.#hasEnded) return Promise.resolve(undefined);
    this.#child.stdin.write(`${command}\n`);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Closes our end of its input. `end()` would shut the socket down, also for a helper that has inherited it. */
  close(): void {
    this.#child.stdin.destroy();
  }

  /** Ends a helper that hangs, without its cleanup. */
  kill(): void {
    this.#child.kill('SIGKILL');
  }

  /** Lets this process exit while the helper runs. */
  unref(): void {
    const { stdin, stdout, stderr } = this.#child;
    this.#child.unref();
    for (const pipe of [stdin, stdout, stderr]) if (pipe instanceof Socket) pipe.unref();
  }
}
