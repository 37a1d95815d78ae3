import type * as z from 'zod';
import { type DemoUserResult, pingCounts } from './demo-result.ts';

type PingCounts = z.infer<typeof pingCounts>;

const countNames = pingCounts.keyof().options;

function countsOf(count: (name: keyof PingCounts) => number): PingCounts {
  return pingCounts.parse(Object.fromEntries(countNames.map((name) => [name, count(name)])));
}

const noPings = countsOf(() => 0);

/** The pings of one user, over all of its processes. A ping without an answer waits while its process lives, and is lost when that ends. */
export class PingRecord {
  readonly failovers: DemoUserResult['failovers'] = [];
  /** The code of the latest error that has ended a session. */
  error: string | undefined;
  #ofEndedProcesses = noPings;
  #ofProcess = noPings;
  #longestRoundTripMs: number | undefined;

  get waiting(): number {
    return this.#ofProcess.lost;
  }

  get result(): Omit<DemoUserResult, 'user'> {
    const max = this.#longestRoundTripMs;
    return {
      ...this.#sum,
      lost: this.#ofEndedProcesses.lost,
      ...(max !== undefined && { roundTripTimeMs: { max } }),
      ...(this.error !== undefined && { error: this.error }),
      failovers: this.failovers,
    };
  }

  get #sum(): PingCounts {
    return countsOf((name) => this.#ofEndedProcesses[name] + this.#ofProcess[name]);
  }

  onCounts(counts: PingCounts): void {
    this.#ofProcess = counts;
  }

  onRoundTrip(timeMs: number): void {
    this.#longestRoundTripMs = Math.max(this.#longestRoundTripMs ?? 0, timeMs);
  }

  /** @returns how many pings are lost with it */
  onProcessEnd(): number {
    const { waiting } = this;
    this.#ofEndedProcesses = this.#sum;
    this.#ofProcess = noPings;
    return waiting;
  }
}
