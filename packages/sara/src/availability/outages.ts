/** A run of missed probes is an outage if packet loss would cause it less often than this. */
const chance = 0.001;
/** More missed probes than this are always an outage: the server then counts as silent. */
const maxMissesByChance = 4;
/** The rate of packet loss is a mean of about so many probes, and of the lower number at first. */
const sampleCount = { min: 20, max: 100 };

/** How often a server has been down, as far as its probes show. */
export interface OutageCount {
  /** Includes an outage that has not ended. */
  readonly count: number;
  readonly isDown: boolean;
}

export const noOutages: OutageCount = { count: 0, isDown: false };

/**
 * Tells a server that has crashed or hung from one whose packets get lost. A restart can be over before the server counts as silent, and
 * without ICMP its only trace is a gap in the answers. On a path that loses nothing, one missed probe is therefore an outage. The more
 * probes a path usually loses, the longer a gap has to be.
 */
export class Outages implements OutageCount {
  /** 'unknown' until the first answer, since the server may not know OPTIONS. */
  #state: 'unknown' | 'answering' | 'closed' = 'unknown';
  #ended = 0;
  /** Probes since the last answer. The last one may still be under way. */
  #unanswered = 0;
  /** The probes that the last answer has skipped. Until the next probe, late answers reduce it. */
  #gap: number | undefined;
  #lossRate = 0;
  #samples = sampleCount.min;

  get count(): number {
    return this.#ended + Number(this.isDown || this.#isOutage(this.#gap ?? 0));
  }

  get isDown(): boolean {
    return this.#state === 'closed' || this.#isOutage(this.#unanswered - 1);
  }

  onAsked(): void {
    this.#settleGap();
    if (this.#state === 'answering') this.#unanswered++;
  }

  /** The last probe could not be sent, for a reason that is not the server's. */
  onNotAsked(): void {
    this.#unanswered = Math.max(0, this.#unanswered - 1);
  }

  onAnswer(): void {
    if (this.#state === 'closed') this.#ended++;
    this.#state = 'answering';
    this.#gap = Math.max(0, (this.#gap ?? 0) + this.#unanswered - 1);
    this.#unanswered = 0;
  }

  /** Its machine says that nobody has the port. */
  onClosed(): void {
    this.#settleGap();
    this.#state = 'closed';
    this.#unanswered = 0;
  }

  /** The port is no longer reported as closed, although nothing answers. */
  onReopened(): void {
    if (this.#state === 'closed') this.#ended++;
    this.#state = 'unknown';
  }

  #isOutage(misses: number): boolean {
    return misses > 0 && (misses > maxMissesByChance || this.#lossRate ** misses < chance);
  }

  #settleGap(): void {
    if (this.#gap === undefined) return;
    if (this.#isOutage(this.#gap)) this.#ended++;
    this.#samples = Math.min(this.#samples + 1, sampleCount.max);
    this.#lossRate += (Number(this.#gap > 0) - this.#lossRate) / this.#samples;
    this.#gap = undefined;
  }
}
