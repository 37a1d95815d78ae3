import type { Forecast } from '../selection/forecast.ts';

/** Thresholds of the load: from `first` on, some new calls are refused, and from `second` on all of them. Only 'sa2c-as-printed' uses `third`. */
export interface Thresholds {
  readonly first: number;
  readonly second: number;
  readonly third: number;
}

export const defaultThresholds: Thresholds = { first: 0.8, second: 0.95, third: 0.98 };

/**
 * SA2C, the admission control of the paper on SARA (N. Ayari, D. Barbaron, L. Lefevre, P. Primet, ATNAC 2007, section III.B). Its equations contradict its
 * prose, so there are two readings: 'printed' computes what is printed, and 'corrected' what the prose says. Unlike in the paper, neither drops packets of
 * calls that have begun, and a refused call gets an answer.
 */
export class Sa2c {
  /** The probability with which a new call is refused. */
  refused = 0;
  readonly #reading: 'corrected' | 'printed';
  readonly #initial: Thresholds;
  readonly #forecast: Forecast | undefined;
  #thresholds: Thresholds;

  /** @param forecast if given, decisions use its prediction of the servers' mean load instead of the last measurement */
  constructor(reading: 'corrected' | 'printed', initial = defaultThresholds, forecast?: Forecast) {
    this.#forecast = forecast;
    this.#thresholds = this.#initial = initial;
    this.#reading = reading;
  }

  /** @param loads of all servers, from 0 to 1 @param own load of the dispatcher */
  observe(loads: readonly number[], own = 0): void {
    // Equation 1 has a smoothing factor, which must be 1: with any other, a cluster whose servers are all full would not seem so.
    const measured = loads.reduce((sum, one) => sum + one, 0) / Math.max(1, loads.length);
    this.#forecast?.observe(measured);
    const load = Math.max(own, this.#forecast?.load ?? measured);
    this.refused = this.#refusedAt(load);
    this.#thresholds = this.#moved(load);
  }

  /** Equation 2. */
  #refusedAt(load: number): number {
    const { first, second, third } = this.#thresholds;
    if (load <= first) return 0;
    const isPrinted = this.#reading === 'printed';
    if (load <= second) {
      const rising = (load - first) / (second - first);
      return isPrinted ? 1 - rising : rising;
    }
    if (load <= third || !isPrinted) return 1;
    const excess = Math.min(1, Math.abs((load - third) / (1 - third)));
    return Math.max(excess, 1 - excess);
  }

  /** Equation 4: the thresholds sink during an overload, and rise again after it. */
  #moved(load: number): Thresholds {
    const { first, second, third } = this.#thresholds;
    if (load < first) return this.#initial;
    if (this.#reading === 'printed')
      return { first, second: second - Math.abs(second - load), third: third * Math.abs(third - load) };
    return { first, second: Math.max(first, second - Math.max(0, load - second)), third };
  }
}
