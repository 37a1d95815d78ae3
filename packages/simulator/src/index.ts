import type { Experiment } from './experiment.ts';
import {
  cleanShutdowns,
  dynamicPools,
  elementMonitoring,
  failureReports,
  sessionMonitoring,
  shortAndLong,
} from './experiments/detection.ts';
import { disaster, planetLab, requestSize, wanDelay } from './experiments/distance.ts';
import {
  abortAndRestart,
  cookiesPerRequest,
  failoverMechanisms,
  stateCookies,
} from './experiments/failover.ts';

export { drawFigure, drawSvg } from './drawing.ts';
export { pointsOf, vary } from './experiment.ts';
export type {
  Experiment,
  MeasureReading,
  Panel,
  Parameter,
  Place,
  Point,
  Reading,
  Statement,
  Value,
} from './experiment.ts';
export { estimateOf } from './experiment-result.ts';
export type { ExperimentResult, PointResult } from './experiment-result.ts';
export { measures } from './measures.ts';
export type { Measure } from './measures.ts';
export { estimate } from './repetitions.ts';
export type { Estimate, RepetitionOptions } from './repetitions.ts';
export { reportPage } from './report.ts';
export type { ReportedFigure } from './report.ts';
export { runExperiment } from './run-experiment.ts';
export type { RunOptions } from './run-experiment.ts';
export { checkScenario } from './parameters.ts';
export { headStartsMs, requestIntervalMs, scenarioDefaults, scenarioOf, sum } from './scenario.ts';
export type { Mode, Profile, Scenario, TimedEvent } from './scenario.ts';
export type { Capacities } from './capacities.ts';
export { simulate } from './simulation.ts';
export type { Results } from './statistics.ts';
export { readTable, writeTable } from './table.ts';

/** Published figures that can be run. */
export const experiments: readonly Experiment[] = [
  wanDelay,
  requestSize,
  disaster,
  planetLab,
  dynamicPools,
  cleanShutdowns,
  sessionMonitoring,
  elementMonitoring,
  failureReports,
  shortAndLong,
  abortAndRestart,
  stateCookies,
  cookiesPerRequest,
  failoverMechanisms,
];
