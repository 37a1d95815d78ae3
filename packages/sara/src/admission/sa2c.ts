import type { Forecast } from '../selection/forecast.ts';

/** Thresholds of the load: from `first` on, some new calls are refused, and from `second` on all of them. Only 'sa2c-as-printed' uses `third`. */
export interface Thresholds {
  readonly first: number;
  readonly second: number;
  readonly third: number;
}

export const defaultThresholds: Thresholds = { first: 0.8, second: 0.95, third: 0.98 };

/** The time between two decisions while there is no overload. The paper gives no value. */
const initialIntervalMs = 1_000;

/**
 * The parts of SA2C that a dispatcher does not use, because they gain nothing or do harm. `npm run sara-overload` measures them.
 * Each default turns its part off.
 */
export interface Sa2cParameters {
  /** α of equation 1, from 0 to 1: the weight of the servers' mean load. The variance of their loads has the weight 1 − α. Default 1. */
  readonly alpha?: number;
  /** Whether equation 2 also applies to packets of established calls: see {@link Sa2c.dropped}. Default false. */
  readonly dropsPackets?: boolean;
  /** Equation 3 shortens {@link Sa2c.intervalMs} down to this. The paper has no minimum, so its interval can become 0. Default 1,000. */
  readonly minIntervalMs?: number;
}

export interface Sa2cOptions extends Sa2cParameters {
  /** The operator's values, to which equation 4 returns after an overload. */
  readonly thresholds?: Thresholds;
  /** If given, decisions use its prediction of the cluster's load instead of the last measurement. */
  readonly forecast?: Forecast;
}

/**
 * SA2C, the admission control of the paper on SARA (N. Ayari, D. Barbaron, L. Lefevre, P. Primet, ATNAC 2007, section III.B). Its equations contradict its
 * prose, so there are two readings: 'printed' computes what is printed, and 'corrected' what the prose says. Unlike in the paper, a refused call gets an answer.
 */
export class Sa2c {
  /** The probability with which a new call is refused. */
  refused = 0;
  /** The probability with which a packet of an established call is to be dropped. */
  dropped = 0;
  /** The time after which {@link observe} is due again. */
  intervalMs = initialIntervalMs;
  readonly #reading: 'corrected' | 'printed';
  readonly #parameters: Required<Sa2cParameters>;
  readonly #initial: Thresholds;
  readonly #forecast: Forecast | undefined;
  #thresholds: Thresholds;

  /** @throws RangeError for a parameter outside its range */
  constructor(reading: 'corrected' | 'printed', options: Sa2cOptions = {}) {
    const { alpha = 1, dropsPackets = false, minIntervalMs = initialIntervalMs } = options;
    if (!(alpha >= 0 && alpha <= 1)) throw new RangeError(`alpha must be from 0 to 1, not ${alpha}`);
    if (!(minIntervalMs > 0 && minIntervalMs <= initialIntervalMs))
      throw new RangeError(
        `minIntervalMs must be above 0 and at most ${initialIntervalMs}, not ${minIntervalMs}`,
      );
    this.#parameters = { alpha, dropsPackets, minIntervalMs };
    this.#forecast = options.forecast;
    this.#thresholds = this.#initial = options.thresholds ?? defaultThresholds;
    this.#reading = reading;
  }

  /** @param loads of all servers, from 0 to 1 @param own load of the dispatcher */
  observe(loads: readonly number[], own = 0): void {
    const measured = clusterLoad(loads, this.#parameters.alpha);
    this.#forecast?.observe(measured);
    const load = Math.max(own, this.#forecast?.load ?? measured);
    this.refused = this.#refusedAt(load);
    this.dropped = this.#droppedAt(load);
    this.intervalMs = this.#nextIntervalMs(load);
    this.#thresholds = this.#moved(load);
  }

  /** Equation 2, for new calls. */
  #refusedAt(load: number): number {
    const { first, second, third } = this.#thresholds;
    if (load <= first) return 0;
    const isPrinted = this.#reading === 'printed';
    if (load <= second) {
      const rising = (load - first) / (second - first);
      return isPrinted ? 1 - rising : rising;
    }
    return load <= third || !isPrinted ? 1 : criticalProbability(load, third);
  }

  /** Equation 2, for established calls. As printed, equation 4 can move the third threshold below the first, up to which nothing is dropped. */
  #droppedAt(load: number): number {
    const { first, third } = this.#thresholds;
    const isCritical = load > first && load > third;
    return this.#parameters.dropsPackets && isCritical ? criticalProbability(load, third) : 0;
  }

  /** Equation 3, with the probability for new calls. The paper never lengthens the interval, so it is reset with the thresholds. */
  #nextIntervalMs(load: number): number {
    if (load < this.#thresholds.first) return initialIntervalMs;
    return Math.max(this.#parameters.minIntervalMs, (1 - this.refused) * this.intervalMs);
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

/** Equation 1. With α below 1, a cluster whose servers are all full has the load α, and so seems to have room. */
function clusterLoad(loads: readonly number[], alpha: number): number {
  const mean = meanOf(loads);
  const variance = meanOf(loads.map((load) => (load - mean) ** 2));
  return alpha * mean + (1 - alpha) * variance;
}

function meanOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / Math.max(1, values.length);
}

/** The last case of equation 2, for a load above the third threshold. The capacity C is 1. */
function criticalProbability(load: number, third: number): number {
  const excess = Math.min(1, Math.abs((load - third) / (1 - third)));
  return Math.max(excess, 1 - excess);
}
