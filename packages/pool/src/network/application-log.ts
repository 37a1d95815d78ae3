import { isLimitedLog, limitedLog } from '@rserpool/transport';
import { guardedLog } from '../guarded.ts';
import { consoleLog } from '../log.ts';
import type { Log } from '../log.ts';

/**
 * The option `log` of a registrar, server or client. What it throws during the start fails the start, by which a program can reject
 * a warning such as 'the pre-shared key can be guessed'. Afterwards there is no caller to throw to, so the exception is printed.
 * @internal
 */
export class ApplicationLog {
  readonly log: Log;
  #phase: 'starting' | 'running' = 'running';

  constructor(option: Log | undefined) {
    const given = option ?? consoleLog;
    const guarded = guardedLog(given);
    this.log = isLimitedLog(given)
      ? given
      : limitedLog((...entry) => (this.#phase === 'starting' ? given : guarded)(...entry));
  }

  /** Runs a part of the start, whose caller gets what the log throws. */
  async duringStart<Result>(work: () => Promise<Result>): Promise<Result> {
    this.#phase = 'starting';
    try {
      return await work();
    } finally {
      this.#phase = 'running';
    }
  }

  /** Logs one entry of the start, whose caller gets what the log throws. */
  atStart(...entry: Parameters<Log>): void {
    const phase = this.#phase;
    this.#phase = 'starting';
    try {
      this.log(...entry);
    } finally {
      this.#phase = phase;
    }
  }
}
