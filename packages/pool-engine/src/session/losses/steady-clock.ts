import type { Host, Timer } from '../../port/host.ts';

const tickMs = 500;
/** A longer time between two ticks is a stall. */
const maxGapMs = 1_500;

/** Measures for how long a server has been running without a stall of its event loop. Its Welcome tells clients. */
export class SteadyClock {
  readonly #host: Host;
  #sinceMs: number;
  #tickedAtMs: number;
  #timer: Timer;

  constructor(host: Host) {
    this.#host = host;
    this.#sinceMs = this.#tickedAtMs = host.nowMs();
    this.#timer = this.#scheduleTick();
  }

  /** It is right also after a stall whose tick is still to come. */
  steadyMs(): number {
    const nowMs = this.#host.nowMs();
    return nowMs - this.#tickedAtMs > maxGapMs ? 0 : nowMs - this.#sinceMs;
  }

  stop(): void {
    this.#timer.cancel();
  }

  #scheduleTick(): Timer {
    const timer = this.#host.setTimer(tickMs, () => {
      const nowMs = this.#host.nowMs();
      if (nowMs - this.#tickedAtMs > maxGapMs) this.#sinceMs = nowMs;
      this.#tickedAtMs = nowMs;
      this.#timer = this.#scheduleTick();
    });
    timer.unref?.();
    return timer;
  }
}
