import type { Host, Message } from '@rserpool/pool-engine';
import type { MessageTerms } from '@rserpool/pool-engine/internal';
import { ErrorCode } from '../rserpool-error.ts';
import type { RSerPoolError } from '../rserpool-error.ts';
import { deferred } from '../waiting.ts';
import type { Deferred } from '../waiting.ts';

/** Shares of a request's timeout. */
const share = {
  /** A backlog is no burst if its oldest request has waited this long. */
  standing: 1 / 4,
  /** How much of the time beyond the quickest answer a new request may be expected to wait. */
  longestWait: 0.8,
  /** An answer that is expected later than this is not worth the attempt. */
  lastChance: 0.9,
  /** How long a projection is used, since each one visits all pending requests. */
  projectionLife: 0.02,
};
/** So few requests with the default timeout may always wait, however long each takes. */
const fewRequests = 5;
/** The time constant of the estimate is at most this. */
const longestMemoryMs = 10_000;

/** A request from its call until it is settled. */
export interface BackloggedRequest extends MessageTerms {
  readonly madeAtMs: number;
  readonly reply: Deferred<Message>;
}

/**
 * Knows how fast the requests of one session are answered, and so which ones would time out behind the others.
 *
 * The pace of earlier answers says little about a burst, which a server may take in one batch or side by side. So no new request is
 * refused until one has timed out or was refused. The session then counts as behind, until a timeout has passed without either.
 */
export class RequestBacklog {
  readonly #host: Host;
  readonly #hasSent: () => boolean;
  /** Oldest first. */
  readonly #pending = new Set<BackloggedRequest>();
  #behindUntilMs = -Infinity;
  #answeredAtMs = -Infinity;
  #quickestMs = Infinity;
  /** Sums that fade with time: the answers, and the time that they took while a request was pending. */
  #answerCount = 0;
  #busyMs = 0;
  /** When all pending requests are expected to be settled, and when that was worked out. */
  #clearAtMs = 0;
  #projectedAtMs = -Infinity;
  #unreportedCount = 0;

  /** @param hasSent whether the session has also sent other messages, which requests may have to wait for */
  constructor(host: Host, hasSent: () => boolean) {
    this.#host = host;
    this.#hasSent = hasSent;
  }

  get size(): number {
    return this.#pending.size;
  }

  /**
   * @param renewedAtMs when the timeout has last started again
   * @returns undefined to refuse the request
   */
  add(
    kind: MessageTerms['kind'],
    timeoutMs: number,
    renewedAtMs?: () => number,
  ): BackloggedRequest | undefined {
    const madeAtMs = this.#host.nowMs();
    const isBehind =
      kind === 'request' ? madeAtMs < this.#behindUntilMs : this.#isStanding(timeoutMs, madeAtMs);
    if (isBehind && this.#wouldBeLate(timeoutMs, madeAtMs)) {
      this.#unreportedCount++;
      this.#fallBehind(timeoutMs);
      return undefined;
    }
    const request = {
      kind,
      timeoutMs,
      madeAtMs,
      reply: deferred<Message>(),
      waitedMs: () => this.#host.nowMs() - Math.max(madeAtMs, renewedAtMs?.() ?? madeAtMs),
      takeRefusedCount: this.#takeRefusedCount,
    };
    this.#pending.add(request);
    this.#clearAtMs += this.#turnMs;
    return request;
  }

  /** For a request that has waited here for its turn. A refusal by the server would take a round trip. @returns true to refuse it */
  refusesAtItsTurn({ madeAtMs, timeoutMs }: BackloggedRequest): boolean {
    if (this.#answeredAtMs <= madeAtMs) return false;
    const nowMs = this.#host.nowMs();
    const isLate =
      nowMs < this.#behindUntilMs && nowMs + this.#turnMs > madeAtMs + share.lastChance * timeoutMs;
    if (isLate) this.#unreportedCount++;
    return isLate;
  }

  onAnswer({ madeAtMs, timeoutMs }: BackloggedRequest): void {
    const nowMs = this.#host.nowMs();
    const turnMs = nowMs - Math.max(madeAtMs, this.#answeredAtMs);
    const fading = 1 / (1 + turnMs / Math.max(1, Math.min(timeoutMs / 2, longestMemoryMs)));
    this.#answerCount = this.#answerCount * fading + 1;
    this.#busyMs = this.#busyMs * fading + turnMs;
    this.#quickestMs = Math.min(this.#quickestMs, nowMs - madeAtMs);
    this.#answeredAtMs = nowMs;
  }

  onFailure({ timeoutMs }: BackloggedRequest, error: RSerPoolError): void {
    if (error.code === ErrorCode.timeout || error.code === ErrorCode.overloaded) this.#fallBehind(timeoutMs);
  }

  rejectAll(error: RSerPoolError): void {
    for (const { reply } of this.#pending) reply.reject(error);
  }

  remove(request: BackloggedRequest): void {
    this.#pending.delete(request);
  }

  /** The usual time between two answers. */
  get #turnMs(): number {
    return this.#answerCount === 0 ? 0 : this.#busyMs / this.#answerCount;
  }

  readonly #takeRefusedCount = (): number => {
    const count = this.#unreportedCount;
    this.#unreportedCount = 0;
    return count;
  };

  #fallBehind(timeoutMs: number): void {
    if (timeoutMs !== Infinity) this.#behindUntilMs = this.#host.nowMs() + timeoutMs;
  }

  /** A timeout that starts again at each commit would let requests pile up without end, and none of them would ever fail. */
  #isStanding(timeoutMs: number, nowMs: number): boolean {
    if (this.#pending.size < fewRequests || this.#hasSent()) return false;
    const [oldest] = this.#pending;
    return oldest !== undefined && nowMs - oldest.madeAtMs > share.standing * timeoutMs;
  }

  #wouldBeLate(timeoutMs: number, nowMs: number): boolean {
    const [oldest] = this.#pending;
    // Until a request takes longer than the quickest one, nothing shows that any of them waits for another.
    if (oldest === undefined || nowMs - oldest.madeAtMs <= this.#quickestMs) return false;
    if (nowMs >= this.#projectedAtMs + share.projectionLife * timeoutMs) this.#project(oldest, nowMs);
    const expectedMs = this.#clearAtMs + this.#turnMs - nowMs;
    return expectedMs > this.#quickestMs + share.longestWait * (timeoutMs - this.#quickestMs);
  }

  /** A request that cannot be answered in time will be refused, and so delays no other. */
  #project(oldest: BackloggedRequest, nowMs: number): void {
    const turnMs = this.#turnMs;
    let clearAtMs = Math.max(oldest.madeAtMs, this.#answeredAtMs, nowMs - turnMs);
    for (const { kind, madeAtMs, timeoutMs } of this.#pending) {
      const lastChanceAtMs = kind === 'request' ? madeAtMs + share.lastChance * timeoutMs : Infinity;
      if (clearAtMs + turnMs <= lastChanceAtMs) clearAtMs += turnMs;
    }
    this.#clearAtMs = Math.max(clearAtMs, nowMs);
    this.#projectedAtMs = nowMs;
  }
}
