import { Latency, quickShare } from './latency.ts';
import type { Circumstances } from './latency.ts';
import { OpenWaits } from './open-waits.ts';
import type { OpenWait } from './open-waits.ts';
import type { SharedLimit } from './shared-limit.ts';

/** By what factor the share of a pool's workers that one server has can vary. */
const workerSpread = 1.5;

/** How long a caller waits. */
export interface Patience {
  readonly timeoutMs: number;
  /** The caller has no timeout, so the work is never late, and may be waiting for an event instead of a resource. */
  readonly isAssumed: boolean;
}

/** The time in which a handler or a step works on one result. */
export interface Wait extends Patience, OpenWait {
  readonly operation: Operation;
  /** The waits that are known to be ahead of it, and itself. */
  readonly position: number;
  readonly sharedEndsAtStart: number;
}

/** The handlers of one method, or its steps, as far as they have similar timeouts. While they are delayed, the shared limit applies to them. */
export class Operation {
  readonly waits = new OpenWaits();
  readonly #shared: SharedLimit;
  readonly #latency = new Latency();
  /** The timeout by which the last wait was judged, and how it was known. */
  #timeoutMs = Infinity;
  #timeoutKind: 'declared' | 'learned' | 'assumed' = 'declared';
  /** Calls pile up if their number grows beyond this. A fixed number of workers does not, so it may queue for as long as its timeouts allow. */
  #runningAtDelay = 0;

  constructor(shared: SharedLimit) {
    this.#shared = shared;
  }

  get running(): number {
    return this.waits.size;
  }

  /**
   * @param declaredMs undefined for steps, whose timeouts are not known yet
   * @param waitsPerCall while calls pile up, so many waits must fit into one timeout
   */
  admits(declaredMs: number | undefined, nowMs: number, waitsPerCall = 1): boolean {
    const shared = this.#shared;
    if (shared.isEmpty) return true;
    if (!shared.has(this) && this.waits.size > 0) {
      this.#latency.onStillWaiting(this.waits.queuedForMs(nowMs), this.#circumstances(nowMs));
      shared.set(this, this.#isLimited, nowMs);
    }
    const timeoutMs = this.#timeoutKind === 'declared' ? (declaredMs ?? this.#timeoutMs) : this.#timeoutMs;
    const isPilingUp = this.running >= workerSpread * this.#runningAtDelay;
    if (this.#timeoutKind === 'assumed' && !isPilingUp) return true;
    const partMs = Math.max(timeoutMs / waitsPerCall, 2 * this.#latency.usualMs);
    const allowedMs = isPilingUp && this.#timeoutKind !== 'learned' ? Math.min(timeoutMs, partMs) : timeoutMs;
    return !shared.has(this) || shared.admits(allowedMs, nowMs);
  }

  begin({ timeoutMs, isAssumed }: Patience, startedAtMs: number): Wait {
    const shared = this.#shared;
    const position = 1 + (shared.has(this) ? shared.running : this.waits.size);
    const wait = {
      operation: this,
      timeoutMs,
      isAssumed,
      startedAtMs,
      position,
      sharedEndsAtStart: shared.ends,
      older: undefined,
      younger: undefined,
    };
    this.waits.add(wait);
    return wait;
  }

  /** The wait says nothing about load. */
  forget(wait: Wait): void {
    this.waits.drop(wait);
  }

  /**
   * @param isCutShort it has failed or was cancelled, so it may not have done all its work
   * @param learnedMs the timeout that its caller probably has, whatever it has declared
   */
  end(wait: Wait, isCutShort: boolean, nowMs: number, learnedMs = Infinity): void {
    const shared = this.#shared;
    const tookMs = nowMs - wait.startedAtMs;
    this.#chooseTimeout(wait, learnedMs, tookMs);
    const isQuick = tookMs < quickShare * this.#timeoutMs;
    const wasOldest = this.waits.end(wait, isQuick, nowMs);
    if (!this.#latency.isDelayed && this.#timeoutKind !== 'assumed') this.waits.onNoDelay();
    if (!shared.has(this)) this.#runningAtDelay = this.running + 1;
    this.#latency.add(tookMs, this.#circumstances(nowMs), nowMs);
    shared.set(this, this.#isLimited, nowMs);
    if (isQuick || !shared.has(this)) return;
    // Operations join one by one, so the waits that were ahead of this one may not have been counted at its start.
    const runningAtStart = Math.max(wait.position, ++shared.ends - wait.sharedEndsAtStart);
    const allowedMs = this.#timeoutKind === 'assumed' ? Math.max(this.#timeoutMs, tookMs) : this.#timeoutMs;
    const { usualMs } = this.#latency;
    shared.limit.onHandlerEnd({ runningAtStart, tookMs, allowedMs, usualMs, wasOldest, isCutShort }, nowMs);
  }

  /** Streams that queue get their first items in the order of their starts. Subscriptions get theirs when something happens. */
  get #isLimited(): boolean {
    return this.#latency.isDelayed && (this.#timeoutKind !== 'assumed' || this.waits.order === 'in-order');
  }

  #chooseTimeout({ timeoutMs, isAssumed }: Wait, learnedMs: number, tookMs: number): void {
    if (learnedMs < (isAssumed ? Infinity : timeoutMs)) {
      this.#timeoutKind = 'learned';
      this.#timeoutMs = learnedMs;
    } else {
      this.#timeoutKind = isAssumed ? 'assumed' : 'declared';
      // An assumed timeout limits only the delay.
      this.#timeoutMs = timeoutMs + (isAssumed ? this.#latency.usualMs || tookMs : 0);
    }
  }

  #circumstances(nowMs: number): Circumstances {
    return {
      timeoutMs: this.#timeoutMs,
      isInOrder: this.waits.order !== 'out-of-order',
      overloadMs: this.#shared.overloadMs(nowMs),
    };
  }
}
