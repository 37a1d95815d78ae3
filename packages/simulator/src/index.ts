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
import { allPolicies } from './experiments/policies.ts';

export { readBatch, readOutcomes, writeBatches } from './campaign/batches.ts';
export { Campaign, runExperiment } from './campaign/campaign.ts';
export type { RunOptions } from './campaign/run-options.ts';
export type { Runner } from './campaign/task.ts';
export { drawFigure, drawSvg } from './drawing.ts';
export { pointsOf, vary } from './experiment.ts';
export type {
  Experiment,
  Margins,
  MeasureReading,
  Panel,
  Parameter,
  Place,
  Point,
  Reading,
  Statement,
  Value,
} from './experiment.ts';
export { doubtOf, doubtTexts } from './experiment-result.ts';
export type { Doubt, ExperimentResult, Verdict } from './experiment-result.ts';
export { measures } from './measures.ts';
export type { Measure } from './measures.ts';
export { estimateOf } from './readings.ts';
export type { PointResult } from './readings.ts';
export { estimate } from './repetitions.ts';
export type { Estimate, RepetitionOptions } from './repetitions.ts';
export { reportPage } from './report.ts';
export type { ReportedFigure } from './report.ts';
export { checkScenario, describeParameters } from './parameters.ts';
export { headStartsMs, requestIntervalMs, scenarioDefaults, scenarioOf, sum } from './scenario.ts';
export type { Concurrency, Mode, Profile, ProxyRule, Scenario, TimedEvent, Workload } from './scenario.ts';
export type { Capacities } from './capacities.ts';
export { simulate } from './simulation.ts';
export type { Results } from './statistics.ts';
export { changeExperiment, hintsOf, loadStudy, studyOf } from './study.ts';
export type { Changes, Study, StudyScenario } from './study.ts';
export { estimateText, summaryOf } from './summary.ts';
export type { Summary } from './summary.ts';
export { commentsOf, readTable, writeTable } from './table.ts';
export { openWorkload } from './workload/workload.ts';

/** The published figures, and ours of all policies. */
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
  allPolicies,
];
