import type { ServerRecord } from './server-record.ts';

/** One latency is much longer than another if it is this multiple of it, plus the margin. */
export const muchLonger = { factor: 3, marginMs: 20 };
/** An answer within this time may have taken no work at all. */
const instantMs = 20;
const jitterMs = 2;

/**
 * Judges servers against their pool, for one method at one moment (outlier detection).
 *
 * A client cannot know which answers are good, and a broken server often answers fastest. So slowness counts only against the pool's median,
 * which includes the server's own earlier answers. Among two servers, that only finds one that has stopped answering.
 */
export class Outliers {
  readonly #method: string;
  readonly #nowMs: number;
  /** The median latency of the pool. Infinity if too few have answered. */
  readonly #normalMs: number;

  constructor(pool: readonly ServerRecord[], method: string, nowMs: number) {
    const knownMs = pool.map((record) => record.latencyOf(method)?.usualMs).filter((ms) => ms !== undefined);
    knownMs.sort((one, other) => one - other);
    this.#method = method;
    this.#nowMs = nowMs;
    this.#normalMs = knownMs[Math.floor(pool.length / 2)] ?? Infinity;
  }

  isSlow(server: ServerRecord): boolean {
    return isMuchLonger(server.latencyOf(this.#method)?.expectedMs(this.#nowMs) ?? 0, this.#normalMs);
  }

  /** Whether the server fails so much more often than the other one that its calls should go there. */
  shouldFailOver(server: ServerRecord, other: ServerRecord): boolean {
    if (!server.failsMoreThan(other, this.#nowMs) || !other.hasSpareCapacity(this.#method, this.#nowMs))
      return false;
    return server.isDown(this.#nowMs) || !this.mayBeUseless(other, server);
  }

  /** Whether the server fails or is slow, and the other one should get its calls. */
  shouldReplace(server: ServerRecord, other: ServerRecord): boolean {
    if (this.shouldFailOver(server, other)) return true;
    if (!this.isSlow(server) || !this.isNoWorse(other, server)) return false;
    return other.hasSpareCapacity(this.#method, this.#nowMs) && !this.mayBeUseless(other, server);
  }

  isNoWorse(server: ServerRecord, than: ServerRecord): boolean {
    return !this.isSlow(server) && !server.failsMoreThan(than, this.#nowMs);
  }

  /**
   * Whether the server seems to skip its work: it throws far more application errors than the other one, or is far quicker than both the
   * other's baseline and the pool's median. Instant answers ignore the median, since a broken dependency may affect most of the pool.
   */
  mayBeUseless(server: ServerRecord, beside: ServerRecord): boolean {
    if (server.declinesMoreThan(beside)) return true;
    const worstMs = server.latencyOf(this.#method)?.worstMs ?? Infinity;
    const baselineMs = beside.latencyOf(this.#method)?.baselineMs ?? 0;
    return (
      answersInstantly(server, beside, this.#method) ||
      isMuchLonger(Math.min(baselineMs, this.#normalMs), worstMs)
    );
  }
}

/** Whether the server takes next to no time for a method that has always taken the other one much longer. */
export function answersInstantly(server: ServerRecord, beside: ServerRecord, method: string): boolean {
  const { usualMs = Infinity, worstMs = Infinity } = server.latencyOf(method) ?? {};
  const baselineMs = beside.latencyOf(method)?.baselineMs ?? 0;
  return worstMs <= instantMs && baselineMs > muchLonger.factor * usualMs + jitterMs;
}

function isMuchLonger(ms: number, thanMs: number): boolean {
  return ms > muchLonger.factor * thanMs + muchLonger.marginMs;
}
