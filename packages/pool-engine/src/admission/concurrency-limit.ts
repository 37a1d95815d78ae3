import { OverloadSigns } from './overload-signs.ts';
import { RecentHandlers } from './recent-handlers.ts';
import type { HandlerSample } from './recent-handlers.ts';

/** The target latency, as a share of the callers' timeout: at first, at most while handlers are late, its floor, and how far admissions raise it again. */
const targetShare = { first: 0.85, whileLate: 0.5, last: 1 / 5, sustained: 0.55 };
/** The floor is also this multiple of the no-load latency, so that the resource is never idle. */
const floorFactor = 1.4;
/** By how many calls a rejection shortens the allowed queue, and an admission lengthens it. */
const queueStep = { rejection: 0.9, admission: 0.3 };
/** Handlers that were found to be merely slow count as queueing again at this multiple of their latency. */
const queuedFactor = 1.25;
/** Callers that wait this many times longer than the others are not limited. */
const patientFactor = 8;
/** In timeouts. */
const period = {
  /** How long rejections need to halve that latency. */
  halfLife: 2,
  /** How often the floor is probed. */
  probe: 2,
  /** The time without a rejection that ends an overload, and the time without any work that ends a burst. */
  calm: 2,
  pause: 1 / 10,
  /** How long a late handler is remembered. */
  late: 10,
};
/** The averages apply for this multiple of the latency after the last handler has ended, or for half a timeout. */
const freshLatencies = 2;

/**
 * An adaptive concurrency limit. There is none until {@link OverloadSigns} sees a queue.
 *
 * The limit is the throughput times a target latency (Little's law). The target starts just below the callers' timeout, so that only calls
 * that would be late are rejected. A long queue serves no more calls than a short one, so each rejection lowers the target, down to a floor.
 *
 * Shortening a real queue costs no throughput. If the latency does not follow, the handlers are merely slow, and the limit is lifted until
 * their latency grows again. Handlers that take about as long as the floor would not show that, so the target is raised from time to time.
 */
export class ConcurrencyLimit {
  readonly #recent = new RecentHandlers();
  readonly #signs = new OverloadSigns(this.#recent);
  #mode: 'applies' | 'lifted' = 'applies';
  /** The latency at which the handlers were last found to be merely slow. Servers that share a queue can be wrong about that, so it decays. */
  #slowMs = 0;
  /** How far the target lies below its first value. */
  #loweredByMs = 0;
  #rejectedAtMs = -Infinity;
  #probedAtMs = -Infinity;

  /** How long the handlers take lately, or will take now that fewer run. */
  latencyMs(running: number): number {
    return Math.min(this.#recent.latencyMs, running / this.#recent.perMs);
  }

  /** Whether a call was rejected within the last timeouts. */
  isRejecting(nowMs: number): boolean {
    return nowMs - this.#rejectedAtMs < period.calm * this.#recent.allowedMs;
  }

  /** @param allowedMs how long the caller waits. Impatient callers do not limit much more patient ones. */
  admits(running: number, allowedMs: number, nowMs: number): boolean {
    const recent = this.#recent;
    const { perMs } = recent;
    const floorMs = this.#floorMs;
    const firstMs = targetShare.first * Math.max(recent.allowedMs, this.#loweredByMs > 0 ? 0 : allowedMs);
    const commonMs = Math.max(floorMs, firstMs - this.#loweredByMs);
    const targetMs = Math.min(
      commonMs,
      Math.max(targetShare.first * allowedMs, Math.min(floorMs, allowedMs)),
    );
    if (!this.#holdsFor(running, allowedMs, nowMs) || running < perMs * targetMs + 1) {
      const leastMs = Math.min(
        this.#loweredByMs,
        (targetShare.first - targetShare.sustained) * recent.allowedMs,
      );
      this.#loweredByMs = Math.max(leastMs, this.#loweredByMs - queueStep.admission / perMs);
      return true;
    }
    const elapsedMs = Math.min(nowMs - this.#rejectedAtMs, 1 / perMs);
    this.#slowMs *= 0.5 ** (elapsedMs / (period.halfLife * recent.allowedMs));
    this.#rejectedAtMs = nowMs;
    if (commonMs > floorMs) {
      this.#loweredByMs += queueStep.rejection / perMs;
      this.#probedAtMs = nowMs;
    } else if (nowMs - this.#probedAtMs > period.probe * recent.allowedMs) {
      this.#loweredByMs = Math.max(firstMs - 2 * floorMs, (firstMs - floorMs) / 2);
      this.#probedAtMs = nowMs;
    }
    return false;
  }

  onHandlerEnd(sample: HandlerSample, nowMs: number): void {
    const recent = this.#recent;
    const isCalm = !this.isRejecting(nowMs);
    recent.add(sample, !isCalm, nowMs);
    if (recent.areLate) {
      const leastMs = (targetShare.first - targetShare.whileLate) * recent.allowedMs;
      this.#loweredByMs = Math.max(this.#loweredByMs, leastMs);
    } else if (isCalm) this.#loweredByMs = 0;
    if (recent.latencyMs > queuedFactor * this.#slowMs) this.#mode = 'applies';
    if (sample.isCutShort) return;
    this.#slowMs = Math.min(this.#slowMs, queuedFactor * recent.latencyMs);
    if (this.#signs.observe(sample, !isCalm, nowMs)) {
      this.#mode = 'lifted';
      this.#slowMs = recent.latencyMs;
    }
    if (this.#mode === 'lifted' && sample.tookMs < sample.allowedMs) recent.forgetLateness();
  }

  /** No work is delayed any more, so what comes next is no evidence of the same queue. */
  onNoDelay(nowMs: number): void {
    if (!this.isRejecting(nowMs)) this.#recent.restart();
  }

  /** Work begins after the queue has emptied. If all of that queue was in time, it was a burst, and the next one gets the same chance. */
  onEmpty(nowMs: number): void {
    const recent = this.#recent;
    const hasPaused = nowMs - recent.lastEndAtMs > period.pause * recent.allowedMs;
    const wasInTime = nowMs - recent.lastLateAtMs > period.late * recent.allowedMs;
    if (!wasInTime || (this.isRejecting(nowMs) && !hasPaused)) return;
    this.#rejectedAtMs = -Infinity;
    this.#loweredByMs = 0;
    recent.restart();
  }

  get #floorMs(): number {
    const { allowedMs, usualMs, areLate } = this.#recent;
    const noLoadMs = areLate ? usualMs : Math.max(usualMs, this.#slowMs);
    return Math.max(
      targetShare.last * allowedMs,
      Math.min(floorFactor * noLoadMs, Math.max(noLoadMs, (noLoadMs + allowedMs) / 2)),
    );
  }

  #holdsFor(running: number, allowedMs: number, nowMs: number): boolean {
    const recent = this.#recent;
    const isFresh =
      nowMs - recent.lastEndAtMs < Math.max(recent.allowedMs / 2, freshLatencies * recent.latencyMs);
    const isPatient = allowedMs > patientFactor * recent.allowedMs;
    if ((this.#mode === 'lifted' && !recent.areLate) || !isFresh || isPatient) return false;
    return this.#signs.showQueue(running) || this.isRejecting(nowMs);
  }
}
