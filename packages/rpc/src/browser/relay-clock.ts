// Translates a page's times into those of its relays. A device's own wall clock may be wrong by any amount.

/** A time on this device. Only its wall clock runs during sleep, and only the other one cannot be set. */
export interface Moment {
  readonly wallMs: number;
  readonly monotonicMs: number;
}

/** The share by which a device's clocks may run fast. */
const maxDrift = 0.001;
/** If the two clocks have moved further apart, the device has slept, or its clock was set. */
const maxDisagreementMs = 1_000;

export function now(): Moment {
  return { wallMs: Date.now(), monotonicMs: performance.now() };
}

export class RelayClock {
  #reading: { readonly clockMs: number; readonly receivedAt: Moment } | undefined;

  /** A relay has sent its time. */
  set(clockMs: number): void {
    this.#reading = { clockMs, receivedAt: now() };
  }

  /** Forgets a reading that would only give a bound far in the past, so that the next request asks again. */
  dropIfInterrupted(): void {
    if (this.#reading === undefined) return;
    const [wallMs, monotonicMs] = between(this.#reading.receivedAt, now());
    if (Math.abs(wallMs - monotonicMs) > maxDisagreementMs) this.#reading = undefined;
  }

  /** @returns a time that the relays' clock had reached by then, or undefined without a reading */
  lowerBoundMs(moment: Moment): number | undefined {
    if (this.#reading === undefined) return undefined;
    const laterMs = Math.min(...between(this.#reading.receivedAt, moment));
    return Math.max(0, Math.floor(this.#reading.clockMs + laterMs - Math.abs(laterMs) * maxDrift));
  }
}

function between(from: Moment, to: Moment): [wallMs: number, monotonicMs: number] {
  return [to.wallMs - from.wallMs, to.monotonicMs - from.monotonicMs];
}
