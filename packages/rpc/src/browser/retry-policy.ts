// Decides whether and when the browser client repeats a request. docs/rpc/browser.md#retries has these rules as a table.
import { CutOffs } from './cut-offs.ts';
import type { WireError } from './frames.ts';
import type { FailureReason, RequestFailure } from './request-failure.ts';

const backoff = { stepMs: 100, maxMs: 2_000 };
/** Platforms answer so for a slow upload, a rate limit and a crashed function. */
const transientStatuses = [408, 429, 500];
/** The errors that a relay itself sends with status 500. */
const permanentCodes = ['no-key', 'internal'];
const maxRejections = 8;
/** How long a call waits for Retry-After in total, until it makes progress again. */
const maxRetryAfterMs = 60_000;
/** A proxy reports at once that no instance is up. After a longer wait, its 502 or 503 may have ended a running request. */
const minCutOffMs = 1_000;

export interface RetryContext {
  /** The call has begun its steps, or continues an unfinished call. */
  readonly hasJournal: boolean;
  readonly mayBeOffline: boolean;
  /** The call ends by itself if it makes no progress. Streams have no default timeout. */
  readonly hasTimeout: boolean;
  /** The time until the call's explicit deadline, or Infinity. */
  readonly leftMs: number;
}

export type RetryDecision =
  /** `isRequested`: the server has asked for the delay, or a loss demands it, so it does not count against the default timeout. */
  | { readonly type: 'retry'; readonly delayMs: number; readonly isRequested: boolean }
  | { readonly type: 'fail'; readonly error: WireError }
  /** A step has been cut off too often. */
  | { readonly type: 'give-up'; readonly text: string };

/** The retry state of one call. */
export class RetryPolicy {
  readonly #cutOffs: CutOffs;
  /** How far the current attempt has come. */
  #attempt: 'unanswered' | 'answered' | 'progressed' = 'unanswered';
  #backoffMs = 0;
  /** Requests that were rejected since a relay last answered. */
  #rejections = 0;
  /** The delays that servers have asked for since the call last made progress. */
  #requestedDelayMs = 0;

  constructor(maxStepAttempts = 5) {
    this.#cutOffs = new CutOffs(maxStepAttempts);
  }

  onAttempt(): void {
    this.#attempt = 'unanswered';
    this.#cutOffs.onAttempt();
    this.#backoffMs = Math.min(2 * this.#backoffMs + backoff.stepMs, backoff.maxMs);
  }

  /** A relay has sent a frame. */
  onAnswer(): void {
    if (this.#attempt === 'unanswered') this.#attempt = 'answered';
    this.#rejections = 0;
  }

  /** The call has got a new item, or its journal has grown. */
  onProgress(): void {
    this.#attempt = 'progressed';
    this.#backoffMs = 0;
    this.#cutOffs.clear();
    this.#requestedDelayMs = 0;
  }

  /** A request has reached nobody. If the device has lost its network, the earlier attempts say nothing about the step. */
  onUnanswered(mayBeOffline: boolean): void {
    if (mayBeOffline) this.#cutOffs.clear();
  }

  /** No request has failed, but the call needs a new run, for example because it has not found its paused one. */
  onRunEnded(isInterrupted: boolean): RetryDecision {
    this.#backoffMs = 0;
    const isCutOff = isInterrupted && this.#attempt === 'answered';
    const text = isCutOff ? this.#cutOffs.add() : undefined;
    if (text !== undefined) return { type: 'give-up', text };
    return { type: 'retry', delayMs: 0, isRequested: false };
  }

  onFailure(
    failure: RequestFailure,
    { hasJournal, mayBeOffline, hasTimeout, leftMs }: RetryContext,
  ): RetryDecision {
    const { reason, error, isAnnounced } = failure;
    const retryAfterMs = hasJournal ? failure.retryAfterMs : 0;
    this.#requestedDelayMs += retryAfterMs;
    const canWait = this.#requestedDelayMs <= maxRetryAfterMs && retryAfterMs < leftMs;
    if (error !== undefined) {
      if (!isTransient(reason, hasJournal) || !canWait || ++this.#rejections >= maxRejections)
        return { type: 'fail', error };
    }
    if (reason.type === 'network' && this.#attempt === 'unanswered') this.onUnanswered(mayBeOffline);
    const isCutOff = hasJournal && !isAnnounced && this.#isCutOff(reason, hasTimeout);
    const text = isCutOff ? this.#cutOffs.add() : undefined;
    if (text !== undefined) return { type: 'give-up', text };
    if (isAnnounced && error === undefined) this.#backoffMs = 0;

    // Never zero: a page that unloads loses its requests too, but it runs no more timers, and so starts no step again.
    const jitteredMs = Math.max(1, this.#backoffMs * (1 - Math.random() / 2));
    return {
      type: 'retry',
      delayMs: Math.min(retryAfterMs, maxRetryAfterMs) + jitteredMs,
      isRequested: retryAfterMs > 0 && canWait,
    };
  }

  /** Whether the attempt may have started a step. A platform that buffers responses shows no frames before its time limit. */
  #isCutOff(reason: FailureReason, hasTimeout: boolean): boolean {
    if (reason.type === 'bad-gateway')
      return reason.status === 504 || (reason.durationMs >= minCutOffMs && !hasTimeout);
    if (reason.type === 'rejected') return this.#attempt === 'answered';
    return this.#attempt !== 'unanswered';
  }
}

function isTransient(reason: FailureReason, hasJournal: boolean): boolean {
  if (reason.type === 'redirected') return reason.target === 'unreachable';
  if (reason.type !== 'rejected') return true;
  return (
    hasJournal && transientStatuses.includes(reason.status) && !permanentCodes.includes(reason.error.code)
  );
}

/** Reads Retry-After, which is a number of seconds or a date (RFC 9110 section 10.2.3). @returns 0 if it is absent or invalid */
export function retryAfterMsOf(headers: Headers): number {
  const value = headers.get('retry-after') ?? '';
  const serverNowMs = Date.parse(headers.get('date') ?? '') || Date.now();
  const delayMs = Number.isNaN(Number(value)) ? Date.parse(value) - serverNowMs : Number(value) * 1_000;
  return delayMs > 0 ? delayMs : 0;
}
