import { OverloadSigns, isLate, movingAverage } from './overload-signs.ts';
import type { HandlerSample } from './overload-signs.ts';

/** So many handlers always run. */
const minLimit = 2;
/** The throughput is estimated from this many handlers. */
const windowSize = 12;
/** The target latency, as a share of the caller's timeout: at first, its floor while handlers are still late, and its floor after that. */
const targetShare = { first: 0.85, whileLate: 0.55, last: 1 / 8 };
/** By how many calls a rejection shortens the allowed queue, and an admission lengthens it. */
const queueStep = { rejection: 0.5, admission: 0.02 };
/** A handler has queued if it took this multiple of the no-load latency. */
const queuedFactor = 1.5;
/** A throughput or latency has fallen if it is below this share of what it was. */
const unchangedShare = 0.8;

interface ActiveLimit {
  /** The timeout of the callers whose handlers showed the overload. */
  readonly allowedMs: number;
  expiresAtMs: number;
  /** A high estimate of the present throughput. */
  perMs: number;
  /** A low estimate of the best throughput since handlers were last late, with the concurrency and latency then. */
  best: { readonly perMs: number; readonly running: number; readonly usualMs: number };
  /** How far the target latency lies below its first value. */
  loweredByMs: number;
}

/**
 * The adaptive concurrency limit of one method. There is none until {@link OverloadSigns} sees a queue.
 *
 * As in Netflix's gradient limit, the limit is the concurrency times the target latency over the measured latency, which is the throughput
 * times the target (Little's law). The target starts just below the caller's timeout, so that only calls that would be late are rejected.
 * While the overload lasts, it sinks towards twice the no-load latency.
 *
 * Shortening a real queue costs no throughput. If the throughput falls instead of the latency, the handlers are merely slow: their latency becomes the no-load
 * latency, and the limit ends. It also ends half a timeout after the last handler that was late or queued. Rejections do not renew it.
 */
export class ConcurrencyLimit {
  readonly #signs = new OverloadSigns();
  /** A ring of the throughputs that the last handlers have seen. */
  readonly #throughputsPerMs: number[] = [];
  #nextInRing = 0;
  /** The moving average of the latency, and its minimum. */
  #usualMs: number | undefined;
  #noLoadMs = Infinity;
  #active: ActiveLimit | undefined;

  /** @param allowedMs how long the caller waits. Impatient callers do not limit patient ones. */
  admits(running: number, allowedMs: number, nowMs: number): boolean {
    const limit = this.#activeAt(nowMs);
    if (limit === undefined || allowedMs > 4 * limit.allowedMs) return true;
    const shortQueueMs = Math.min(2 * this.#noLoadMs, (this.#noLoadMs + allowedMs) / 2);
    const floorMs = Math.max(targetShare.last * allowedMs, shortQueueMs);
    const targetMs = Math.max(floorMs, targetShare.first * allowedMs - limit.loweredByMs);
    if (running < Math.max(minLimit, limit.perMs * targetMs)) {
      limit.loweredByMs = Math.max(0, limit.loweredByMs - queueStep.admission / limit.perMs);
      return true;
    }
    if (targetMs > floorMs) limit.loweredByMs += queueStep.rejection / limit.perMs;
    return false;
  }

  /** @param running how many handlers run now */
  onHandlerEnd(sample: HandlerSample, running: number, nowMs: number): void {
    const { tookMs, allowedMs } = sample;
    this.#measure(sample);
    const isOverloaded = this.#signs.observe(sample, running, nowMs);
    if (this.#activeAt(nowMs) === undefined && !isOverloaded) return;
    this.#active ??= {
      allowedMs,
      expiresAtMs: 0,
      perMs: 0,
      best: { perMs: 0, running: 0, usualMs: 0 },
      loweredByMs: 0,
    };
    const hasQueued =
      Math.min(tookMs, this.#usualMs ?? 0) >
      Math.max(queuedFactor * this.#noLoadMs, (targetShare.last * allowedMs) / 2);
    if (isOverloaded || isLate(sample) || hasQueued)
      this.#active.expiresAtMs = nowMs + this.#active.allowedMs / 2;
    this.#adjust(this.#active, sample);
  }

  #measure({ runningAtStart, tookMs, isCutShort }: HandlerSample): void {
    this.#throughputsPerMs[this.#nextInRing] = runningAtStart / tookMs;
    this.#nextInRing = (this.#nextInRing + 1) % windowSize;
    if (isCutShort) return;
    this.#usualMs = movingAverage(this.#usualMs ?? tookMs, tookMs);
    this.#noLoadMs = Math.min(this.#noLoadMs, this.#usualMs);
  }

  #adjust(limit: ActiveLimit, { runningAtStart, tookMs }: HandlerSample): void {
    const { lower, upper } = quartilesOf(this.#throughputsPerMs);
    const usualMs = this.#usualMs ?? tookMs;
    const areLate = usualMs > limit.allowedMs;
    limit.perMs = upper;
    if (areLate || lower > limit.best.perMs) limit.best = { perMs: lower, running: runningAtStart, usualMs };
    if (areLate) {
      const maxLoweredMs = (targetShare.first - targetShare.whileLate) * limit.allowedMs;
      limit.loweredByMs = Math.min(limit.loweredByMs, maxLoweredMs);
    }
    // By chance alone, the number of handlers varies by about its square root.
    const hasFewerHandlers = runningAtStart < limit.best.running - 2 * Math.sqrt(limit.best.running);
    const isNoQuicker = Math.min(usualMs, tookMs) > unchangedShare * limit.best.usualMs;
    const isTooTight = hasFewerHandlers && isNoQuicker && upper < unchangedShare * limit.best.perMs;
    if (isTooTight || runningAtStart <= minLimit)
      this.#noLoadMs = Math.max(this.#noLoadMs, Math.min(usualMs, tookMs));
    if (isTooTight) this.#active = undefined;
  }

  #activeAt(nowMs: number): ActiveLimit | undefined {
    if (this.#active !== undefined && nowMs >= this.#active.expiresAtMs) this.#active = undefined;
    return this.#active;
  }
}

function quartilesOf(values: readonly number[]): { lower: number; upper: number } {
  const sorted = [...values].sort((one, other) => one - other);
  const at = (share: number): number => sorted[Math.floor(share * sorted.length)] ?? Infinity;
  return { lower: at(1 / 4), upper: at(3 / 4) };
}
