import type { Host, Timer } from '@rserpool/pool-engine';

/** Time between two looks. A stall is measured too short by up to this. */
export const lookIntervalMs = 50;
/** A server reads between two looks. After this many, it has read what had arrived before them. */
export const looksToCatchUp = 3;

/** Measures how long a server has been kept from reading, by how late a timer expires. One serves all its connections. */
export class StallWatch {
  /** Counts the expiries of the timer. */
  looks = 0;
  readonly #host: Host;
  readonly #onLook: ((nowMs: number) => void) | undefined;
  readonly #users = new Set<object>();
  /** Of the last looks. */
  #delaysMs: number[] = [];
  #dueAtMs = 0;
  #endsAtMs = 0;
  #timer: Timer | undefined;

  constructor(host: Host, onLook?: (nowMs: number) => void) {
    this.#host = host;
    this.#onLook = onLook;
  }

  /** The delays of the last `looksToCatchUp` looks, and of the one that is overdue. */
  stalledMs(nowMs: number): number {
    return this.#delaysMs.reduce((sumMs, delayMs) => sumMs + delayMs, Math.max(0, nowMs - this.#dueAtMs));
  }

  /** Watches until that time, or until all users have left. An idle server is not woken for longer. */
  watchFor(user: object, untilMs: number): void {
    this.#users.add(user);
    this.#endsAtMs = Math.max(this.#endsAtMs, untilMs);
    if (this.#timer === undefined) this.#lookLater();
  }

  leave(user: object): void {
    this.#users.delete(user);
    if (this.#users.size === 0) this.#stop();
  }

  #lookLater(): void {
    this.#dueAtMs = this.#host.nowMs() + lookIntervalMs;
    this.#timer = this.#host.setTimer(lookIntervalMs, () => {
      const nowMs = this.#host.nowMs();
      this.looks++;
      this.#onLook?.(nowMs);
      if (this.#delaysMs.push(Math.max(0, nowMs - this.#dueAtMs)) > looksToCatchUp) this.#delaysMs.shift();
      if (this.#dueAtMs < this.#endsAtMs) this.#lookLater();
      else this.#stop();
    });
    this.#timer.unref?.();
  }

  #stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#delaysMs = [];
  }
}
