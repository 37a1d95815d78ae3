import { RandomStream } from '@rserpool/virtual-network';
import type { MeasureReading, Place, Point, Reading } from './experiment.ts';
import { areMet, falling, rising } from './margins.ts';
import { measures } from './measures.ts';
import type { Measure } from './measures.ts';
import { estimateAtTarget, meanOf, tOf95Percent } from './repetitions.ts';
import type { Estimate } from './repetitions.ts';
import { sum } from './scenario.ts';
import type { Results } from './statistics.ts';

export interface PointResult extends Point {
  /** The results of each run, in the order of their seeds, which start at 1. */
  readonly runs: readonly Results[];
  /** Whether its figure corrects for the load that runs happened to have. Default: with six runs or more. */
  readonly isRegressed?: boolean;
  /** Why a run has failed. The point then has no runs. */
  readonly failure?: string;
}

export function estimateOf(measure: Measure, { runs, scenario, isRegressed }: PointResult): Estimate {
  return estimateAtTarget(runs, scenario, (run) => measures[measure].of(run, scenario), isRegressed);
}

/** Copies of single runs with the noise that they are assumed to have. */
const noisyCopies = 30;

/**
 * Confidence intervals for anything that is computed from the means of a figure, by the jackknife: it is computed again without each seed. All points
 * lose the same seed, so comparisons are paired. For a difference of plain means, this is the paired t interval.
 */
export class Readings {
  readonly hasSingleRuns: boolean;
  readonly #points: ReadonlyMap<string, PointResult>;
  readonly #whole: Reading;
  readonly #others: readonly Reading[];

  /** @param points one without runs reads as NaN */
  constructor(points: readonly PointResult[]) {
    this.#points = new Map(points.map((point) => [point.place.join('\t'), point]));
    const seeds = Math.min(...points.flatMap(({ runs }) => (runs.length > 0 ? [runs.length] : [])));
    this.hasSingleRuns = seeds < 2 || seeds === Infinity;
    this.#whole = this.#reading((measure, point) => estimateOf(measure, point).mean);
    this.#others = Array.from({ length: this.hasSingleRuns ? noisyCopies : seeds }, (_, index) =>
      this.#reading((measure, point) => {
        if (this.hasSingleRuns) return withNoise(measure, point, index);
        return estimateOf(measure, { ...point, runs: point.runs.filter((_run, at) => at % seeds !== index) })
          .mean;
      }),
    );
  }

  estimates(compute: (reading: Reading) => readonly number[]): Estimate[] {
    const others = this.#others.map(compute);
    const count = others.length;
    const factor = this.hasSingleRuns ? 2 : tOf95Percent(count - 1) * Math.sqrt(count - 1);
    return compute(this.#whole).map((mean, index) => {
      const values = others.map((other) => other[index] ?? NaN);
      const centre = meanOf(values);
      return {
        mean,
        halfWidth: factor * Math.sqrt(sum(values.map((value) => (value - centre) ** 2)) / count),
      };
    });
  }

  #reading(meanAt: (measure: Measure, point: PointResult) => number): Reading {
    const readingOf = (measure: Measure): MeasureReading => {
      const known = new Map<PointResult, number>();
      const at = (place: Place): number => {
        const point = this.#points.get(place.join('\t'));
        if (point === undefined) throw new RangeError(`the figure has no point ${place.join(', ')}`);
        return known.getOrInsertComputed(point, () => meanAt(measure, point));
      };
      return Object.assign((...place: Place) => at(place), {
        rises: (places: readonly Place[]) => areMet(rising(places.map(at))),
        falls: (places: readonly Place[]) => areMet(falling(places.map(at))),
      });
    };
    const names = Object.keys(measures) as Measure[]; // by its type
    return Object.fromEntries(names.map((name) => [name, readingOf(name)])) as Reading;
  }
}

function withNoise(measure: Measure, point: PointResult, copy: number): number {
  const { mean } = estimateOf(measure, point);
  const requests = sum(point.runs.map((run) => run.requests));
  const deviation = measures[measure].noise?.(mean, requests) ?? mean / Math.sqrt(requests);
  // Seeded by the result: equal results are of the same course of events, and stay equal.
  return mean + deviation * new RandomStream(copy, `${mean}`).nextBetween(-Math.sqrt(3), Math.sqrt(3));
}
