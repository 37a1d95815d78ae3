import { scenarioDefaults } from './scenario.ts';
import type { Scenario } from './scenario.ts';
import type { Results } from './statistics.ts';

export interface RepetitionOptions {
  /** Runs of each scenario, with the seeds from 1. Default: those of the experiment, else as `precision` needs. */
  readonly repetitions?: number;
  /** Repeats each curve 3 to 24 times, until half of the 95 % confidence interval of its handling speed is this. Default 0.01. */
  readonly precision?: number;
}

/** A mean, and half of its 95 % confidence interval. */
export interface Estimate {
  readonly mean: number;
  readonly halfWidth: number;
}

export const fewestRuns = 3;
/** As in the papers. */
export const mostRepetitions = 24;
export const fewestForRegression = 6;

/** How many runs a scenario needs, as far as the runs until now tell. It is enough when there are as many. */
export function neededRuns(runs: readonly Results[], scenario: Partial<Scenario>, precision: number): number {
  const { halfWidth } = estimateAtTarget(runs, scenario, ({ handlingSpeed }) => handlingSpeed);
  if (!(halfWidth > precision)) return runs.length;
  return Math.min(
    mostRepetitions,
    Math.max(runs.length + 1, Math.ceil(runs.length * (halfWidth / precision) ** 2)),
  );
}

/** Estimates the mean and its confidence interval with Student's t distribution. */
export function estimate(values: readonly number[]): Estimate {
  const count = values.length;
  const mean = meanOf(values);
  if (count < 2) return { mean, halfWidth: Infinity };
  const variance = productOf(values, values) / (count - 1);
  return { mean, halfWidth: tOf95Percent(count - 1) * Math.sqrt(variance / count) };
}

/**
 * What to expect at exactly the load that a scenario asks for. Requests come at random, so each run has a bit more or less work than that, which explains
 * most of the differences between runs. From six runs on, a linear regression takes it out (control variates), and half as many runs are enough.
 */
export function estimateAtTarget(
  runs: readonly Results[],
  scenario: Partial<Scenario>,
  measure: (run: Results) => number,
  isRegressed = runs.length >= fewestForRegression,
): Estimate {
  const values = runs.map(measure);
  const { targetUtilization } = { ...scenarioDefaults, ...scenario };
  const surpluses = runs.map(({ offeredLoad }) => offeredLoad - targetUtilization);
  const count = runs.length;
  const spread = productOf(surpluses, surpluses);
  if (!isRegressed || spread === 0 || scenario.workload !== undefined) return estimate(values);
  const slope = productOf(surpluses, values) / spread;
  const surplus = meanOf(surpluses);
  const variance = Math.max(0, productOf(values, values) - slope ** 2 * spread) / (count - 2);
  return {
    mean: meanOf(values) - slope * surplus,
    halfWidth: tOf95Percent(count - 2) * Math.sqrt(variance * (1 / count + surplus ** 2 / spread)),
  };
}

export function meanOf(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0) / values.length;
}

/** Sum of the products of both deviations from the mean. */
function productOf(left: readonly number[], right: readonly number[]): number {
  const [leftMean, rightMean] = [meanOf(left), meanOf(right)];
  return left.reduce((sum, value, index) => sum + (value - leftMean) * ((right[index] ?? 0) - rightMean), 0);
}

/** For up to ten degrees of freedom; above, an approximation that is right to 0.001. */
const smallT = [12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228];

export function tOf95Percent(degreesOfFreedom: number): number {
  const z = 1.959964;
  const first = (z ** 3 + z) / 4;
  const second = (5 * z ** 5 + 16 * z ** 3 + 3 * z) / 96;
  return smallT[degreesOfFreedom - 1] ?? z + first / degreesOfFreedom + second / degreesOfFreedom ** 2;
}
