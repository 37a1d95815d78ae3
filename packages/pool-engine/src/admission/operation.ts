import { BusyMap } from '../structures/busy-map.ts';
import { Latency, quickShare } from './latency.ts';
import type { SharedLimit } from './shared-limit.ts';

/** A wait that has lasted this many timeouts probably hangs, and no longer counts. */
const overdueTimeouts = 3;
/** A wait has ended in order if it was at least this share as old as the oldest one. A lead of so many is evidence of a queue. */
const order = { ageShare: 0.7, evidence: 8 };

/** How long a caller waits. */
export interface Patience {
  readonly timeoutMs: number;
  /** The caller has no timeout, so the work is never late, and may be waiting for an event instead of a resource. */
  readonly isAssumed: boolean;
}

/** The time in which a handler or a step works on one result. */
export interface Wait extends Patience {
  readonly operation: Operation;
  readonly startedAtMs: number;
  /** The waits that are known to be ahead of it, and itself. */
  readonly position: number;
  readonly sharedEndsAtStart: number;
}

/** The handlers of one method, or its steps, as far as they have similar timeouts. While they are delayed, the shared limit applies to them. */
export class Operation {
  /** That of the last wait. */
  timeoutMs = Infinity;
  readonly #shared: SharedLimit;
  readonly #latency = new Latency();
  /** Oldest first. */
  readonly #waits = new BusyMap<Wait, Wait>();
  /** By how many the waits that ended in order have lately outnumbered the others, which count double. */
  #orderLead = 0;
  /** An assumed timeout limits only the delay, so the usual latency is added to it. */
  #extraMs = 0;
  #nextSweepAtMs = 0;

  constructor(shared: SharedLimit) {
    this.#shared = shared;
  }

  get running(): number {
    return this.#waits.size;
  }

  /** @param mostShare the share of its timeout that the work may take */
  admits(timeoutMs: number, nowMs: number, mostShare?: number): boolean {
    return !this.#shared.has(this) || this.#shared.admits(timeoutMs + this.#extraMs, nowMs, mostShare);
  }

  begin({ timeoutMs, isAssumed }: Patience, startedAtMs: number): Wait {
    const shared = this.#shared;
    const position = 1 + (shared.has(this) ? shared.running : this.running);
    const wait = {
      operation: this,
      timeoutMs,
      isAssumed,
      startedAtMs,
      position,
      sharedEndsAtStart: shared.ends,
    };
    this.timeoutMs = timeoutMs;
    this.#waits.set(wait, wait);
    if (startedAtMs > this.#nextSweepAtMs) this.forgetOverdue(startedAtMs);
    return wait;
  }

  /** The wait says nothing about load. */
  forget(wait: Wait): void {
    this.#waits.delete(wait);
  }

  forgetOverdue(nowMs: number): void {
    this.#nextSweepAtMs = nowMs + this.timeoutMs;
    for (const wait of this.#waits.values()) {
      if (nowMs - wait.startedAtMs < overdueTimeouts * wait.timeoutMs) return;
      this.#waits.delete(wait);
    }
  }

  /** @param isCutShort it has failed or was cancelled, so it may not have done all its work */
  end(wait: Wait, isCutShort: boolean, nowMs: number): void {
    const shared = this.#shared;
    const latency = this.#latency;
    const tookMs = nowMs - wait.startedAtMs;
    const isQuick = tookMs < quickShare * wait.timeoutMs;
    if (!isQuick) this.#countOrder(tookMs, nowMs);
    this.#waits.delete(wait);
    this.#extraMs = wait.isAssumed ? latency.usualMs || tookMs : 0;
    const timeoutMs = wait.timeoutMs + this.#extraMs;
    const overloadMs = shared.limit.isRejecting(nowMs) ? shared.limit.latencyMs : undefined;
    latency.add({ tookMs, timeoutMs, isInOrder: this.#orderLead >= 0, overloadMs }, nowMs);
    // Streams that queue get their first items in the order of their starts. Subscriptions get theirs when something happens.
    const isLimited = latency.isDelayed && (!wait.isAssumed || this.#orderLead >= order.evidence);
    shared.set(this, isLimited);
    if (!isLimited || isQuick) return;
    // Operations join one by one, so the waits that were ahead of this one may not have been counted at its start.
    const runningAtStart = Math.max(wait.position, ++shared.ends - wait.sharedEndsAtStart);
    const allowedMs = wait.isAssumed ? Math.max(timeoutMs, tookMs) : timeoutMs;
    shared.limit.onHandlerEnd(
      { runningAtStart, tookMs, allowedMs, usualMs: latency.usualMs, isCutShort },
      nowMs,
    );
  }

  #countOrder(tookMs: number, nowMs: number): void {
    this.forgetOverdue(nowMs);
    const oldestMs = nowMs - (this.#waits.values().next().value?.startedAtMs ?? nowMs);
    const lead = this.#orderLead + (tookMs >= order.ageShare * oldestMs ? 1 : -2);
    this.#orderLead = Math.max(-order.evidence, Math.min(2 * order.evidence, lead));
  }
}
