import type { Host } from '@rserpool/pool-engine';
import { beginsEpisode } from '@rserpool/runtime';
import { heapSize, measureMemory } from '../../heap-size.ts';
import type { HeapSize } from '../../heap-size.ts';
import type { SessionMetrics } from '../session-metrics.ts';
import type { MessageLoad } from './message-load.ts';

/** So many sessions are accepted however full the heap is. Below that, the application's own data is what fills it. */
const guaranteedSessions = 16;

/**
 * Decides whether a message server takes one more session.
 *
 * What `serve` keeps for a session cannot be counted, so the heap is measured. A tight heap may be full of garbage or of a cache, so it only
 * keeps the number of sessions from growing beyond what it was while there was room.
 */
export class SessionRoom {
  readonly #host: Host;
  readonly #load: MessageLoad;
  readonly #metrics: SessionMetrics;
  readonly #countSessions: () => number;
  #heap: HeapSize | undefined;
  /** The most sessions that the server has had with a roomy heap. */
  #mostSessions = guaranteedSessions;

  constructor(host: Host, load: MessageLoad, metrics: SessionMetrics, countSessions: () => number) {
    this.#host = host;
    this.#load = load;
    this.#metrics = metrics;
    this.#countSessions = countSessions;
  }

  /** @param placeRefusal why `maxSessions` leaves no place @returns why the session is rejected; undefined to accept it */
  refusal(placeRefusal: string | undefined): string | undefined {
    if (placeRefusal !== undefined) return this.#reject('max-sessions', placeRefusal);
    if (!this.#load.admitsSession(this.#host.nowMs()))
      return this.#reject('limit', "the server is overloaded by the work that 'serve' does before its loop");
    if (this.#hasMemory()) return undefined;
    const text =
      'the heap is nearly full, so new sessions are being rejected. Raise --max-old-space-size, or add servers';
    if (beginsEpisode(this, 'memory')) this.#host.log('warn', 'memory budget full', { text });
    return this.#reject('memory', text);
  }

  #hasMemory(): boolean {
    const count = this.#countSessions();
    if (count < guaranteedSessions) return true;
    const { level } = measureMemory((this.#heap ??= heapSize()));
    if (level === 'roomy') this.#mostSessions = Math.max(this.#mostSessions, count + 1);
    return level !== 'critical' && count < this.#mostSessions;
  }

  #reject(reason: 'max-sessions' | 'limit' | 'memory', text: string): string {
    this.#metrics.rejectedSessions.count(reason);
    return text;
  }
}
