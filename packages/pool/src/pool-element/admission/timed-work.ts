import { Operation, SharedLimit } from '@rserpool/pool-engine/internal';
import type { Wait } from '@rserpool/pool-engine/internal';

/** The expected duration is the median of this many, so that a few slow jobs do not affect it. */
const recentCount = 5;
/** New work is expected to take at most this multiple of a recent duration, however much more runs now. */
const maxGrowth = 3;

/** A server's work on messages with similar timeouts, and the adaptive limit on it. A message or a batch is one piece of work. */
export class TimedWork {
  readonly operation = new Operation(new SharedLimit());
  /** Rings of the work that was finished last: its duration, and its position in the queue. */
  readonly #tookMs = new Float64Array(recentCount);
  readonly #positions = new Float64Array(recentCount).fill(1);
  #nextInRing = 0;

  /** How long new work would take if it queues behind the other work; 0 until that is known. */
  get expectedMs(): number {
    const position = this.operation.running + 1;
    const scaledMs = this.#tookMs.map(
      (tookMs, index) => tookMs * Math.min(maxGrowth, position / (this.#positions[index] ?? 1)),
    );
    return scaledMs.sort()[recentCount >> 1] ?? 0;
  }

  /** @param isCutShort whether `serve` has left the work unfinished */
  end(wait: Wait, isCutShort: boolean, nowMs: number): void {
    this.operation.end(wait, isCutShort, nowMs);
    if (isCutShort) return;
    this.#tookMs[this.#nextInRing] = nowMs - wait.startedAtMs;
    this.#positions[this.#nextInRing] = wait.position;
    this.#nextInRing = (this.#nextInRing + 1) % recentCount;
  }
}
