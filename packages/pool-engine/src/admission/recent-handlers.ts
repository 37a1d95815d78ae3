/** The throughput is counted over at least so many handlers, and this share of a timeout. */
const throughputWindow = { handlers: 32, share: 1 / 4 };
/** The latency is an average over this share of a timeout, and at least two handlers. */
const latencyWindowShare = 1 / 8;
/** Timeouts and usual latencies are averages of this many handlers. */
const settingsWindow = 16;
const leastEvenness = 0.5;
/** By how many the late handlers must outnumber the others, and the most that is counted. */
const lateLead = { evidence: 6, most: 8 };
/** How long after its deadline a handler may get its signal, and end: a share of its timeout, up to a limit. */
const signalDelay = { share: 1 / 10, mostMs: 250 };

/** A handler that has ended. */
export interface HandlerSample {
  /** Handlers under the same limit that ran at its start, including itself. */
  readonly runningAtStart: number;
  readonly tookMs: number;
  /** How long its caller was willing to wait. */
  readonly allowedMs: number;
  /** How long it takes without a queue. */
  readonly usualMs: number;
  /** No handler of its kind that is still running has started much earlier. */
  readonly wasOldest: boolean;
  /** It has failed or was cancelled, so it may not have done all its work. */
  readonly isCutShort: boolean;
}

/** Moving averages of the handlers that have lately ended. They begin anew when nothing has run in between. */
export class RecentHandlers {
  /** How many handlers the throughput is based on. */
  count = 0;
  lastEndAtMs = -Infinity;
  lastLateAtMs = -Infinity;
  /** How many ran at the start of each. */
  concurrency = 0;
  latencyMs = 0;
  allowedMs = 0;
  usualMs = 0;
  #elapsedMs = 0;
  /** Of the latency for each handler that was ahead, and of its square. */
  #shareMs = 0;
  #shareSquare = 0;
  #lateLead = 0;

  /** Most of them have outlived their callers. */
  get areLate(): boolean {
    return this.#lateLead >= lateLead.evidence;
  }

  /** The throughput, reduced as far as the latencies differ at the same concurrency, since the long ones become late. */
  get perMs(): number {
    const throughput = (this.count + 1) / Math.max(1, this.#elapsedMs);
    return throughput * Math.max(leastEvenness, Math.min(1, this.#shareMs ** 2 / this.#shareSquare || 1));
  }

  /** @param isLimiting a pause between handlers is the limit's doing */
  add(sample: HandlerSample, isLimiting: boolean, nowMs: number): void {
    const { tookMs, allowedMs, usualMs, runningAtStart } = sample;
    const gapMs = nowMs - this.lastEndAtMs;
    this.lastEndAtMs = nowMs;
    if (tookMs > allowedMs) this.lastLateAtMs = nowMs;
    this.#lateLead = Math.max(0, Math.min(lateLead.most, this.#lateLead + (isLate(sample) ? 1 : -1)));
    const wasIdle = gapMs > 1.1 * tookMs && !isLimiting;
    if (wasIdle) this.count = this.#elapsedMs = 0;
    else this.#countEnd(Math.min(gapMs, tookMs), allowedMs);
    const weight = Math.max(1 / (this.count + 1), Math.min(1 / 2, gapMs / (latencyWindowShare * allowedMs)));
    this.latencyMs += weight * (tookMs - this.latencyMs);
    this.concurrency += weight * (runningAtStart - this.concurrency);
    const settingsWeight = 1 / Math.min(settingsWindow, this.count + 1);
    const shareMs = tookMs / runningAtStart;
    this.#shareMs += settingsWeight * (shareMs - this.#shareMs);
    this.#shareSquare += settingsWeight * (shareMs ** 2 - this.#shareSquare);
    this.allowedMs += settingsWeight * (allowedMs - this.allowedMs);
    this.usualMs += settingsWeight * (usualMs - this.usualMs);
  }

  /** The next handler counts as the first. */
  restart(): void {
    this.lastEndAtMs = -Infinity;
  }

  forgetLateness(): void {
    this.#lateLead = 0;
  }

  #countEnd(gapMs: number, allowedMs: number): void {
    const windowMs = Math.max(throughputWindow.share * allowedMs, this.latencyMs / 2);
    this.count++;
    this.#elapsedMs += gapMs;
    const kept = Math.min(1, Math.max(throughputWindow.handlers / this.count, windowMs / this.#elapsedMs));
    this.count *= kept;
    this.#elapsedMs *= kept;
  }
}

/** A handler that ends at its signal, such as a long poll, is not late. */
function isLate({ tookMs, allowedMs }: HandlerSample): boolean {
  return tookMs > allowedMs + Math.min(signalDelay.share * allowedMs, signalDelay.mostMs);
}

export function movingAverage(average: number, value: number): number {
  return average + (value - average) / 4;
}
