import { setTimeout as sleep } from 'node:timers/promises';
import type { Subprocess } from '@rserpool/runtime/subprocess';
import type { ClientOptions, Log } from 'rserpool';
import type { Host } from './host.ts';

const retryPauseMs = 300;
/** An attempt that runs out of time gives the next one twice as much, so a slow machine only needs more attempts. */
const attemptLimitMs = { first: 2_000, longest: 32_000 };

export interface JobOptions {
  /** Counts the jobs of a row. */
  readonly number: number;
  readonly host: Host;
  readonly program: Subprocess;
  /** The companions on the second host. */
  readonly secondHost: readonly Subprocess[];
  /** The options with which a peer finds the registrar. */
  readonly network: Pick<ClientOptions, 'registrars' | 'announce'> & { readonly log: Log };
}

/** One use of a program, with peers of its own. They stay until the next job begins, so that a failure meets open connections. */
export class Job implements JobOptions {
  readonly number: number;
  /** Unique in a row, so that no answer of an earlier job's peers can pass for this job's. */
  readonly id: string;
  readonly host: Host;
  readonly program: Subprocess;
  readonly secondHost: readonly Subprocess[];
  readonly network: JobOptions['network'];
  /** What the job is waiting for, and why its last attempt has failed. */
  progress = 'starting its peers';
  /** Counts the goals that it has reached. A job that still reaches some is slow, not stuck. */
  reachedGoals = 0;
  readonly #ending = new AbortController();
  readonly #cleanups: (() => unknown)[] = [];

  constructor(options: JobOptions) {
    this.number = options.number;
    this.id = `job${options.number}x`;
    this.host = options.host;
    this.program = options.program;
    this.secondHost = options.secondHost;
    this.network = options.network;
  }

  /** Fires when the job's peers must end. */
  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  /** Registers how a peer ends. */
  defer(cleanup: () => unknown): void {
    if (this.signal.aborted) cleanup();
    else this.#cleanups.push(cleanup);
  }

  /**
   * Repeats an attempt until it does not throw.
   * @param goal completes "waiting for" in the report of a stuck program
   * @param attempt must end when its signal fires. The signal also fires after the attempt has failed, to close what it has opened.
   */
  async retry<T>(
    goal: string,
    attempt: (signal: AbortSignal) => T | Promise<T>,
    firstLimitMs = attemptLimitMs.first,
  ): Promise<T> {
    this.progress = `waiting for ${goal}`;
    let limitMs = firstLimitMs;
    for (;;) {
      this.signal.throwIfAborted();
      const ending = new AbortController();
      const timer = setTimeout(() => ending.abort(new Error('no answer')), limitMs);
      this.defer(() => ending.abort());
      try {
        const result = await attempt(ending.signal);
        this.reachedGoals++;
        return result;
      } catch (error) {
        this.progress = `waiting for ${goal}: ${describe(error)}`;
        if (ending.signal.aborted) limitMs = Math.min(2 * limitMs, attemptLimitMs.longest);
        ending.abort();
      } finally {
        clearTimeout(timer);
      }
      await sleep(retryPauseMs);
    }
  }

  /** Waits until the program has printed a line with all these texts. */
  async printed(...texts: readonly string[]): Promise<void> {
    this.progress = `waiting for a line of output with ${texts.join(' and ')}`;
    await this.program.stdout.find((line) => texts.every((text) => line.includes(text)), this.signal);
  }

  async end(): Promise<void> {
    for (const cleanup of this.#cleanups.splice(0).reverse()) await cleanup();
    this.#ending.abort();
    for (const cleanup of this.#cleanups.splice(0)) await cleanup();
  }
}

function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const text = error.message.replace(/\s+/g, ' ').slice(0, 300);
  return error.cause === undefined ? text : `${text} (${describe(error.cause)})`;
}
