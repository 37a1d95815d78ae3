import type { Journal, ServedCall } from '@rserpool/rpc-engine';
import type { Outcome, StepLog, StopPoint } from './step-log.ts';

/**
 * The position of a streaming handler relative to its reader. For other handlers it stays at zero items.
 *
 * A handler may yield ahead of its reader, but its steps wait for the reader. When the reader leaves, the journal gets a stop point, and
 * the handler is replayed up to there. Its variables and state then match the items that were actually read.
 */
export class StreamCursor {
  /** `yielding`: the handler is suspended at a `yield`, and must get no outcome until it continues. */
  handler: 'working' | 'yielding' = 'working';
  readonly #served: ServedCall;
  readonly #journal: Journal;
  readonly #log: StepLog;
  #items: number;
  /** `cleanup`: the replay has reached the stop point, so later steps belong to `finally` blocks. */
  #stage: 'streaming' | 'cleanup' = 'streaming';

  constructor(served: ServedCall, journal: Journal, log: StepLog, items: number) {
    this.#served = served;
    this.#journal = journal;
    this.#log = log;
    this.#items = items;
  }

  /** How many items the handler has yielded. */
  get items(): number {
    return this.#items;
  }

  /** How many items the reader must have consumed before a step may start here. A reader that has left is not waited for. */
  get itemsToAwait(): number {
    return this.#log.stop === undefined ? this.#items : 0;
  }

  /** True if the reader has left during this run, which may be ahead of it. */
  get mustRewind(): boolean {
    return this.#served.departure !== undefined && this.#log.stop === undefined;
  }

  /** Whether the last yielded item should be sent. */
  get isItemWanted(): boolean {
    return !this.mustRewind && this.#items <= (this.#log.stop?.items ?? Infinity);
  }

  /** The stop point that limits a source which starts now. A source that starts during cleanup runs to its end. */
  get upcomingStop(): StopPoint | undefined {
    return this.#stage === 'streaming' ? this.#log.stop : undefined;
  }

  isBefore(stop: StopPoint, part: Outcome | undefined): boolean {
    return part !== undefined && (this.#items < stop.items || part.index < (stop.index ?? 0));
  }

  onYield(): void {
    this.#items++;
    this.handler = 'yielding';
  }

  /** @returns false if the handler must return from its `yield` instead of continuing */
  onResume(): boolean {
    const { stop } = this.#log;
    this.handler = 'working';
    if (stop !== undefined) {
      const hasStepAfterItem = stop.index !== undefined;
      if (this.#items >= (hasStepAfterItem ? stop.items + 1 : stop.items)) this.beginCleanup();
    }
    return this.#stage === 'streaming';
  }

  beginCleanup(): void {
    this.#stage = 'cleanup';
  }

  /** Resolves when the reader has asked for what follows the items so far. */
  whenRead(): Promise<void> {
    return new Promise((resolve) => this.#journal.whenRead(this.itemsToAwait, resolve));
  }
}
