import type { Log } from '@rserpool/pool';
import { ExitCode, CommandError } from './exit-code.ts';

/** Stops a command on SIGINT, SIGTERM and, if wanted, when standard input closes. */
export class Interruption {
  readonly #controller = new AbortController();
  #exitCode: ExitCode | undefined;
  /** Set while the command handles the next signal itself. */
  #nextSignal: AbortController | undefined;

  /** Listens for signals from now on. The first one asks for a graceful shutdown, the second one exits at once. */
  constructor() {
    process.on('SIGINT', () => this.#onSignal(ExitCode.interrupted, 'SIGINT'));
    process.on('SIGTERM', () => this.#onSignal(ExitCode.terminated, 'SIGTERM'));
  }

  /** Fires at the first signal. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** The exit code of a command that was interrupted before it finished; undefined without a signal. */
  get exitCode(): ExitCode | undefined {
    return this.#exitCode;
  }

  /** Fires at the next signal, which then does not exit the process. The one after it does. */
  catchNextSignal(): AbortSignal {
    this.#nextSignal ??= new AbortController();
    return this.#nextSignal.signal;
  }

  /** Also stops when standard input closes, so that this process does not outlive its parent. */
  followStandardInput(): void {
    process.stdin.on('end', () => this.abort('standard input ended'));
    process.stdin.on('error', () => this.abort('standard input failed'));
    process.stdin.resume();
  }

  /** Closes standard input, which would keep the process alive. */
  release(): void {
    process.stdin.destroy();
  }

  /** Waits for the first signal. */
  async wait(): Promise<void> {
    if (this.signal.aborted) return;
    await new Promise((resolve) => this.signal.addEventListener('abort', resolve, { once: true }));
  }

  #onSignal(exitCode: ExitCode, signal: string): void {
    if (this.#exitCode !== undefined && this.#nextSignal === undefined) process.exit(exitCode);
    this.#nextSignal?.abort();
    this.#nextSignal = undefined;
    this.#exitCode = exitCode;
    this.abort(`received ${signal}`);
  }

  /** The reason is an AbortError, as for any AbortSignal. */
  abort(reason: string): void {
    this.#controller.abort(Object.assign(new Error(reason), { name: 'AbortError' }));
  }
}

/**
 * Shuts down gracefully.
 * @throws CommandError failure if that takes longer than `limitMs`
 */
export async function shutDownWithin(
  limitMs: number,
  log: Log,
  steps: readonly (() => Promise<void>)[],
): Promise<void> {
  log('info', 'leaving');
  let timer: NodeJS.Timeout | undefined;
  const limit = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => {
      reject(
        new CommandError(
          ExitCode.failure,
          `no graceful shutdown within ${limitMs / 1_000} s (--leave-limit)`,
        ),
      );
    }, limitMs);
  });
  try {
    await Promise.race([Promise.all(steps.map((step) => step())), limit]);
  } finally {
    clearTimeout(timer);
  }
}
