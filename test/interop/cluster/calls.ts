import { Subprocess } from '@rserpool/runtime/subprocess';
import type { Tally } from './caller.ts';
import { step, until } from './steps.ts';

/** Follows what caller.ts prints, wherever it runs. */
export class Calls {
  readonly #platform: string;
  readonly #process: Subprocess;
  readonly #faults: string[] = [];
  #tally: Tally = { rounds: 0, calls: 0, streams: 0, failovers: 0 };

  /** @param script prints the caller's output for as long as it runs */
  constructor(platform: string, script: string) {
    this.#platform = platform;
    this.#process = new Subprocess(['bash', '-e', '-c', script], {
      cwd: '/home',
      stdin: 'ignore',
      keptLines: 20,
      onLine: (line) => {
        if (line.startsWith('{"rounds"')) this.#tally = JSON.parse(line) as Tally;
        else if (line.startsWith('{"fault"')) this.#faults.push(line);
        else if (line.startsWith('{"slow"')) console.log(`${platform}: ${line}`);
      },
    });
  }

  get tally(): Tally {
    return this.#tally;
  }

  /** Waits until every session and stream has been answered again. @throws Error if any call has failed, or was wrong */
  async goOn(moreRounds = 2): Promise<void> {
    const { rounds } = this.#tally;
    const hasStopped = (): boolean => this.#faults.length > 0 || !this.#process.isRunning;
    await until('the calls go on', () => this.#tally.rounds >= rounds + moreRounds || hasStopped());
    if (this.#faults.length > 0)
      throw new Error(`calls have failed:\n${this.#faults.slice(0, 10).join('\n')}`);
    if (hasStopped()) throw new Error(`the caller has ended:\n${this.#process.stderr.items.join('\n')}`);
  }

  /** A step that no call may fail in. */
  survive(name: string, action: () => Promise<unknown>): Promise<void> {
    return step(`${this.#platform}: ${name}`, async () => {
      await action();
      await this.goOn();
    });
  }

  stop(): void {
    const { calls, streams, failovers } = this.#tally;
    console.log(`${this.#platform}: ${calls} calls and ${streams} streams, with ${failovers} failovers`);
    this.#process.kill('SIGKILL');
  }
}
