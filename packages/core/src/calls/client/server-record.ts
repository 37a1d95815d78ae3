import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';

/** The failure rate is a moving average with this weight, so the third failure in a row lifts it over `failingRate`. */
const outcomeWeight = 0.1;
const failingRate = 0.25;
/** How long failures count after the last one. The time grows while they go on, so that a few bad inputs cost no server for long. */
const penaltyMs = { min: 1_000, max: 15_000, factor: 4 };
/** A server that was slow gets a call again after a multiple of its latency, so a short stall costs it little. */
const latencyLifeMs = { min: 500, max: 10_000, factor: 10 };

/** What a client has seen of its own calls at one server. */
export class ServerRecord {
  /** Calls for whose first answer somebody waits. */
  awaitedCalls = 0;
  #last: 'success' | 'failure' | 'refusal' = 'success';
  #failureRate = 0;
  #penaltyMs = 0;
  #penaltyEndMs = 0;
  /** By method: the times of the last three answers. */
  readonly #latencies = new Map<
    string,
    { atMs: number; count: number; readonly lastMs: [number, number, number] }
  >();

  get isFull(): boolean {
    return this.#last === 'refusal';
  }

  get mayBeFailing(): boolean {
    return this.#failureRate > failingRate;
  }

  /** The comparison is relative, so a pool that fails everywhere loses no server. Without another record: than one without failures. */
  failsMoreThan(other: ServerRecord | undefined, nowMs: number): boolean {
    return this.#rateAt(nowMs) > failingRate + 2 * (other === undefined ? 0 : other.#rateAt(nowMs));
  }

  /** The least of the last answers, since a single slow one says little about the server. 0 if that is unknown. */
  latencyMs(method: string, nowMs: number): number {
    const known = this.#latencies.get(method);
    if (known === undefined) return 0;
    const { min, max, factor } = latencyLifeMs;
    const leastMs = Math.min(known.lastMs[0], known.lastMs[1], known.lastMs[2]);
    return nowMs - known.atMs > Math.min(max, min + factor * leastMs) ? 0 : leastMs;
  }

  onLatency(method: string, tookMs: number, nowMs: number): void {
    let known = this.#latencies.get(method);
    if (known === undefined) this.#latencies.set(method, (known = { atMs: 0, count: 0, lastMs: [0, 0, 0] }));
    known.atMs = nowMs;
    known.lastMs[known.count++ % known.lastMs.length] = tookMs;
  }

  onSuccess(): void {
    this.#last = 'success';
    this.#failureRate *= 1 - outcomeWeight;
    if (this.#failureRate < outcomeWeight / 10) this.#failureRate = this.#penaltyMs = 0;
  }

  /** @param tookMs a failure that its caller had to wait for counts for longer */
  onFailure(kind: 'failure' | 'refusal', tookMs: number, nowMs: number): void {
    const { min, max, factor } = penaltyMs;
    this.#last = kind;
    this.#failureRate += (1 - this.#failureRate) * outcomeWeight;
    if (this.mayBeFailing && nowMs >= this.#penaltyEndMs) this.#penaltyMs *= factor;
    this.#penaltyMs = Math.min(max, Math.max(min, this.#penaltyMs, factor * tookMs));
    this.#penaltyEndMs = nowMs + this.#penaltyMs;
  }

  shortenPenalty(nowMs: number): void {
    this.#penaltyMs = 0;
    this.#penaltyEndMs = Math.min(this.#penaltyEndMs, nowMs + penaltyMs.min);
  }

  /** After the penalty, one call at a time finds out whether the server has healed. */
  #rateAt(nowMs: number): number {
    const isOnTrial = this.#last !== 'success' && this.awaitedCalls > 0;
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
