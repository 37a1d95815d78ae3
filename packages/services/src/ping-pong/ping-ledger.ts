import type { Pong } from '@rserpool/wire';

/** A ping that was answered. */
export interface PingAnswer {
  readonly messageNumber: bigint;
  /** Number of replies in the whole session, counted by the elements. It has no gaps if they hand over their state. */
  readonly replyNumber: bigint;
  readonly elementId: number;
  /** From the first transmission to the reply, including failovers. */
  readonly roundTripTimeMs: number;
  /** How often the ping was sent. */
  readonly sendings: number;
}

export interface PingFailover {
  readonly fromElementId: number;
  readonly toElementId: number;
  readonly reason: string;
  /** From the loss of the old element to the connection with the new one. */
  readonly durationMs: number;
}

/** The statistics of all pings. */
export interface PingSummary {
  readonly sent: number;
  readonly answered: number;
  /** Never answered. */
  readonly lost: number;
  /** Sent again after a failover, because they had no reply yet. */
  readonly resent: number;
  /** Second replies to the same ping, which was sent again while its first reply was on the way. */
  readonly duplicated: number;
  /** Replies to pings that were never sent, so there is an error in the pool. */
  readonly unknown: number;
  /** Missing reply numbers: an element continued from a state that was too new, or its reply was lost. */
  readonly replyNumberGaps: number;
  /** Repeated reply numbers: an element continued from an old state. */
  readonly replyNumberRepeats: number;
  readonly roundTripTimeMs: { readonly min: number; readonly mean: number; readonly max: number } | undefined;
  readonly failovers: readonly PingFailover[];
}

interface Waiting {
  readonly sentAtMs: number;
  sendings: number;
}

/** Tracks every ping from its first transmission to its reply. */
export class PingLedger {
  /** Unanswered pings in the order of their numbers, in which they are also sent again. */
  readonly #waiting = new Map<bigint, Waiting>();
  readonly #failovers: PingFailover[] = [];
  #sent = 0n;
  #answered = 0;
  #resent = 0;
  #duplicated = 0;
  #unknown = 0;
  #gaps = 0;
  #repeats = 0;
  #lastReplyNumber = 0n;
  #totalMs = 0;
  #minMs = Infinity;
  #maxMs = 0;

  get waitingCount(): number {
    return this.#waiting.size;
  }

  get sentCount(): number {
    return Number(this.#sent);
  }

  /** Adds a new ping. @returns its message number */
  send(nowMs: number): bigint {
    this.#sent++;
    this.#waiting.set(this.#sent, { sentAtMs: nowMs, sendings: 1 });
    return this.#sent;
  }

  /** Counts another transmission of all unanswered pings. @returns their message numbers, oldest first */
  resend(): readonly bigint[] {
    for (const waiting of this.#waiting.values()) waiting.sendings++;
    this.#resent += this.#waiting.size;
    return [...this.#waiting.keys()];
  }

  /** Counts a reply. @returns undefined for a duplicate or unknown one */
  answer(pong: Pong, elementId: number, nowMs: number): PingAnswer | undefined {
    this.#checkReplyNumber(pong.replyNumber);
    const waiting = this.#waiting.get(pong.messageNumber);
    if (waiting === undefined) {
      if (pong.messageNumber >= 1n && pong.messageNumber <= this.#sent) this.#duplicated++;
      else this.#unknown++;
      return undefined;
    }
    this.#waiting.delete(pong.messageNumber);
    const roundTripTimeMs = nowMs - waiting.sentAtMs;
    this.#answered++;
    this.#totalMs += roundTripTimeMs;
    this.#minMs = Math.min(this.#minMs, roundTripTimeMs);
    this.#maxMs = Math.max(this.#maxMs, roundTripTimeMs);
    const { messageNumber, replyNumber } = pong;
    return { messageNumber, replyNumber, elementId, roundTripTimeMs, sendings: waiting.sendings };
  }

  failover(failover: PingFailover): void {
    this.#failovers.push(failover);
  }

  summary(): PingSummary {
    return {
      sent: Number(this.#sent),
      answered: this.#answered,
      lost: this.#waiting.size,
      resent: this.#resent,
      duplicated: this.#duplicated,
      unknown: this.#unknown,
      replyNumberGaps: this.#gaps,
      replyNumberRepeats: this.#repeats,
      roundTripTimeMs:
        this.#answered === 0
          ? undefined
          : { min: this.#minMs, mean: this.#totalMs / this.#answered, max: this.#maxMs },
      failovers: [...this.#failovers],
    };
  }

  #checkReplyNumber(replyNumber: bigint): void {
    if (replyNumber <= this.#lastReplyNumber) this.#repeats++;
    else this.#gaps += Number(replyNumber - this.#lastReplyNumber - 1n);
    this.#lastReplyNumber = replyNumber > this.#lastReplyNumber ? replyNumber : this.#lastReplyNumber;
  }
}
