import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { MethodLatency } from './method-latency.ts';
import type { WaitEnd } from './method-latency.ts';
import { SpareCapacity } from './spare-capacity.ts';

/** The failure rate is a moving average with this weight, so the third failure in a row lifts it over `failingRate`. */
const outcomeWeight = 0.1;
const failingRate = 0.25;
/** Above this failure rate, which takes 16 failures in a row, a server counts as down. */
const downRate = 0.8;
/** How long failures count after the last one. The time grows while they go on, so that a few bad inputs cost no server for long. */
const penaltyMs = { min: 1_000, max: 15_000, factor: 4 };
const trialMarginMs = 100;
/** Above this failure rate, which takes two failures in a row, a timeout is no exception. */
const repeatedRate = 0.15;

type FailureKind = 'failure' | 'timeout' | 'refusal';

/** What a client has seen of its own calls at one server. */
export class ServerRecord {
  /** Calls for whose first answer somebody waits. */
  awaitedCalls = 0;
  #last: 'success' | FailureKind = 'success';
  #lastFailureTookMs = 0;
  #failureRate = 0;
  #penaltyMs = 0;
  #penaltyEndMs = 0;
  #lastSentAtMs = 0;
  readonly #capacity = new SpareCapacity();
  /** The moving average of answers that are errors of the application. */
  #declineRate = 0;
  /** By method. Only the server's own methods have an entry, since callers can make up names. */
  readonly #latencies = new Map<string, MethodLatency>();

  get isFull(): boolean {
    return this.#last === 'refusal';
  }

  get mayBeFailing(): boolean {
    return this.#failureRate > failingRate;
  }

  /** Nearly all its calls fail, so any other server is worth a try. It is false once a second, for a trial call. */
  isDown(nowMs: number): boolean {
    return this.#failureRate > downRate && !this.isFull && nowMs < this.#lastSentAtMs + penaltyMs.min;
  }

  hasSpareCapacity(method: string, nowMs: number): boolean {
    return this.#capacity.allows(this.awaitedCalls, this.latencyOf(method), nowMs);
  }

  /** The comparison is relative, so a pool that fails everywhere loses no server. Without another record: than one without failures. */
  failsMoreThan(other: ServerRecord | undefined, nowMs: number): boolean {
    return this.#rateAt(nowMs) > failingRate + 2 * (other === undefined ? 0 : other.#rateAt(nowMs));
  }

  /** Whether it throws the application's errors much more often. */
  declinesMoreThan(other: ServerRecord): boolean {
    return this.#declineRate > failingRate + 2 * other.#declineRate;
  }

  latencyOf(method: string): MethodLatency | undefined {
    return this.#latencies.get(method);
  }

  onWelcome(methods: readonly string[]): void {
    for (const method of methods)
      if (!this.#latencies.has(method)) this.#latencies.set(method, new MethodLatency());
  }

  onSent(method: string, deadlineMs: number, nowMs: number): void {
    this.awaitedCalls++;
    this.#lastSentAtMs = nowMs;
    this.latencyOf(method)?.onSent(deadlineMs, nowMs);
  }

  onWaitEnded(method: string, end: WaitEnd, tookMs: number, openCallsAtSend: number): void {
    const latency = this.latencyOf(method);
    this.awaitedCalls--;
    latency?.onWaitEnded(end, tookMs);
    if (end === 'answered' && latency !== undefined) this.#capacity.onAnswer(openCallsAtSend, latency);
  }

  /** The server has done its job, even if the application's answer is an error. */
  onSuccess(answer: 'result' | 'error', nowMs: number): void {
    // A server that answers between timeouts is busy rather than broken, and the pool needs its capacity.
    if (this.#last === 'timeout' && nowMs < this.#penaltyEndMs) this.shortenPenalty(nowMs);
    this.#declineRate += (Number(answer === 'error') - this.#declineRate) * outcomeWeight;
    this.#last = 'success';
    this.#failureRate *= 1 - outcomeWeight;
    if (this.#failureRate < outcomeWeight / 10) this.#failureRate = this.#penaltyMs = 0;
  }

  /** @param tookMs a failure that its caller had to wait for counts for longer */
  onFailure(kind: FailureKind, tookMs: number, nowMs: number): void {
    const { min, max, factor } = penaltyMs;
    this.#last = kind;
    this.#lastFailureTookMs = tookMs;
    this.#failureRate += (1 - this.#failureRate) * outcomeWeight;
    if (this.mayBeFailing && nowMs >= this.#penaltyEndMs) this.#penaltyMs *= factor;
    this.#penaltyMs = Math.min(max, Math.max(min, this.#penaltyMs, factor * tookMs));
    this.#penaltyEndMs = nowMs + this.#penaltyMs;
    if (kind === 'timeout' && this.#failureRate > repeatedRate) this.#capacity.onRepeatedTimeout(nowMs);
  }

  shortenPenalty(nowMs: number): void {
    this.#penaltyMs = 0;
    this.#penaltyEndMs = Math.min(this.#penaltyEndMs, nowMs + penaltyMs.min);
  }

  /** After the penalty, one call at a time finds out whether the server has healed. A trial that outlasts the last failure lets the next one start. */
  #rateAt(nowMs: number): number {
    const trialEndMs = this.#lastSentAtMs + 2 * this.#lastFailureTookMs + trialMarginMs;
    const isOnTrial = this.#last !== 'success' && this.awaitedCalls > 0 && nowMs < trialEndMs;
    return nowMs < this.#penaltyEndMs || isOnTrial ? this.#failureRate : 0;
  }
}

/** An application's own error would have come from any server. So would the refusal of a call because another one is unfinished. */
export function countsAgainstServer({ code, chosen, done }: CallFailure): boolean {
  if (code === callFailures.unfinished) return done !== undefined;
  return code === callFailures.failed
    ? chosen !== true
    : code === 'timeout' || code === callFailures.overloaded;
}
