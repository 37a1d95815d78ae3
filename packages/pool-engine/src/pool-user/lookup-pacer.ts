import type { PoolHandle } from '@rserpool/wire';
import type { Host, Timer } from '../port/host.ts';

/** An outage begins with this many lookups at any rate, so a few waiting callers are never held. */
const burstLookups = 20;
/** The mean time between further lookups. */
const intervalMs = 100;
/** A selection can take two lookups. No caller waits longer, however many lookups others make. */
const maxHoldMs = 2 * intervalMs;
/** A caller with less time is never held, because that could make it fail. */
const minTimeLimitMs = 4 * maxHoldMs;

interface Outage {
  /** When the lookups so far would have ended, at one for each `intervalMs` after the burst. */
  nextLookupAtMs: number;
  readonly held: Set<() => void>;
  timer: Timer | undefined;
}

/**
 * Limits the lookups for pools without a working element, since every waiting call would otherwise poll the registrar. It is no negative
 * cache: held callers continue together, and share an answer that is newer than their questions.
 */
export class LookupPacer {
  readonly #host: Host;
  readonly #maxPools: number;
  readonly #outages = new Map<PoolHandle, Outage>();

  constructor(host: Host, maxPools: number) {
    this.#host = host;
    this.#maxPools = maxPools;
  }

  /** The home registrar has sent a list. */
  onAnswer(poolHandle: PoolHandle, hasWorkingElement: boolean): void {
    if (hasWorkingElement) return this.#end(poolHandle);
    const outage = this.#outages.get(poolHandle) ?? this.#begin(poolHandle);
    const nowMs = this.#host.nowMs();
    const fromMs = Math.max(outage.nextLookupAtMs, nowMs - burstLookups * intervalMs);
    outage.nextLookupAtMs = Math.min(fromMs + intervalMs, nowMs + maxHoldMs);
  }

  /** Whether a caller with this time limit may not ask now. If so, the last answer is at most `maxHoldMs` old. */
  isTooEarly(poolHandle: PoolHandle, timeLimitMs: number): boolean {
    const outage = this.#outages.get(poolHandle);
    return (
      outage !== undefined && timeLimitMs >= minTimeLimitMs && this.#host.nowMs() < outage.nextLookupAtMs
    );
  }

  /** Calls back when the next lookup is due, or as soon as an answer has a working element. */
  hold(poolHandle: PoolHandle, onDue: () => void): Timer {
    const outage = this.#outages.get(poolHandle) ?? this.#begin(poolHandle);
    const delayMs = Math.max(0, outage.nextLookupAtMs - this.#host.nowMs());
    outage.held.add(onDue);
    outage.timer ??= this.#host.setTimer(delayMs, () => release(outage));
    return { cancel: () => void outage.held.delete(onDue) };
  }

  /** Releases all callers. */
  stop(): void {
    for (const poolHandle of [...this.#outages.keys()]) this.#end(poolHandle);
  }

  #begin(poolHandle: PoolHandle): Outage {
    const [oldest] = this.#outages.keys();
    if (oldest !== undefined && this.#outages.size >= this.#maxPools) this.#end(oldest);
    const outage: Outage = { nextLookupAtMs: -Infinity, held: new Set(), timer: undefined };
    this.#outages.set(poolHandle, outage);
    return outage;
  }

  #end(poolHandle: PoolHandle): void {
    const outage = this.#outages.get(poolHandle);
    if (outage === undefined) return;
    this.#outages.delete(poolHandle);
    release(outage);
  }
}

function release(outage: Outage): void {
  outage.timer?.cancel();
  outage.timer = undefined;
  // A callback may cancel a later one, or be held again.
  for (const onDue of [...outage.held]) if (outage.held.delete(onDue)) onDue();
}
