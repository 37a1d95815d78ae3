import type { Host, Timer } from '@rserpool/pool-engine';
import { rangeOf } from '@rserpool/pool-engine/internal';
import type { Wait } from '@rserpool/pool-engine/internal';
import { TimeSlices } from './time-slices.ts';
import { TimedWork } from './timed-work.ts';

/** New sessions are limited while at least this share of the last so many pieces of work has opened one. */
const openings = { share: 1 / 4, window: 16 };
/** How often held messages are reconsidered while no work ends. */
const holdCheckMs = 250;

/** A session whose next message waits for room. */
export interface HeldSession {
  /** There may be room now. */
  onRoom(): void;
  onStillHeld(nowMs: number): void;
}

/** The work of all sessions of a message server, including that of ended sessions, and the messages that wait for room. */
export class MessageLoad {
  readonly slices: TimeSlices;
  readonly #host: Host;
  readonly #byRange = new Map<number, TimedWork>();
  #lastUsed = { timeoutMs: NaN, work: new TimedWork() };
  #openingShare = 0;
  #openingTimeoutMs = Infinity;
  /** Oldest first. */
  readonly #held = new Set<HeldSession>();
  #holdTimer: Timer | undefined;

  constructor(host: Host) {
    this.#host = host;
    this.slices = new TimeSlices(host);
  }

  get heldCount(): number {
    return this.#held.size;
  }

  /** How long new work would take. */
  expectedMs(timeoutMs: number): number {
    return this.#workOf(timeoutMs).expectedMs;
  }

  admits(timeoutMs: number, nowMs: number): boolean {
    return timeoutMs === Infinity || this.#workOf(timeoutMs).operation.admits(timeoutMs, nowMs);
  }

  /** No refusal of a request can save the work that `serve` does before its loop, so the session itself must be rejected then. */
  admitsSession(nowMs: number): boolean {
    return this.#openingShare < openings.share || this.admits(this.#openingTimeoutMs, nowMs);
  }

  /** Whether other sessions have waited for room longer than this one. */
  hasHeldBefore(session: HeldSession): boolean {
    if (this.#held.size === 0) return false;
    const [oldest] = this.#held;
    return oldest !== session;
  }

  /** @param isOpening whether it is a session's first request, which waits for what `serve` does before its loop */
  begin(timeoutMs: number, nowMs: number, isOpening: boolean): Wait {
    this.#openingShare += (Number(isOpening) - this.#openingShare) / openings.window;
    if (isOpening) this.#openingTimeoutMs = timeoutMs;
    return this.#workOf(timeoutMs).operation.begin({ timeoutMs, isAssumed: false }, nowMs);
  }

  /** @param isCutShort whether `serve` has left the work unfinished */
  end(wait: Wait, isCutShort: boolean, nowMs: number): void {
    this.#workOf(wait.timeoutMs).end(wait, isCutShort, nowMs);
    if (this.#held.size > 0) this.#offerRoom();
  }

  hold(session: HeldSession): void {
    this.#held.add(session);
    this.#holdTimer ??= this.#host.setTimer(holdCheckMs, () => this.#checkHeld());
  }

  release(session: HeldSession): void {
    this.#held.delete(session);
    if (this.#held.size > 0) return;
    this.#holdTimer?.cancel();
    this.#holdTimer = undefined;
  }

  #workOf(timeoutMs: number): TimedWork {
    if (timeoutMs === this.#lastUsed.timeoutMs) return this.#lastUsed.work;
    const range = rangeOf(timeoutMs);
    const work = this.#byRange.get(range) ?? new TimedWork();
    this.#byRange.set(range, work);
    this.#lastUsed = { timeoutMs, work };
    return work;
  }

  #offerRoom(): void {
    for (const session of this.#held) {
      session.onRoom();
      if (this.#held.has(session)) return;
    }
  }

  #checkHeld(): void {
    this.#holdTimer = this.#host.setTimer(holdCheckMs, () => this.#checkHeld());
    this.#offerRoom();
    const nowMs = this.#host.nowMs();
    for (const session of this.#held) session.onStillHeld(nowMs);
  }
}
