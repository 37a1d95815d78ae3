import { WorldViolation } from '@rserpool/virtual-network';
import { runWorkload } from './run-workload.ts';
import type { WorkloadResult } from './run-workload.ts';
import { drawWorkload } from './workload.ts';
import type { Scenario, Workload } from './workload.ts';

/** The share of all calls by which the defaults may fall behind. */
const maxLoss = 0.05;

export interface Comparison {
  readonly counts: {
    readonly calls: number;
    readonly usefulWithDefaults: number;
    readonly usefulUnprotected: number;
  };
  /** The same for two runs that were alike. */
  readonly digest: string;
}

/**
 * Runs a random workload twice: with the default server selection and concurrency limit, and with round robin and no limit.
 * @throws WorldViolation if the defaults lose useful answers, or reject calls without a recent cause
 */
export function compareProtection(seed: number, overrides?: Partial<Scenario>): Comparison {
  const workload = drawWorkload(seed, overrides);
  const defaults = runWorkload(workload, { selection: 'default', adaptiveConcurrency: true });
  const unprotected = runWorkload(workload, { selection: 'round-robin', adaptiveConcurrency: false });
  const counts = {
    calls: workload.calls.length,
    usefulWithDefaults: countUseful(defaults),
    usefulUnprotected: countUseful(unprotected),
  };
  const violation = (invariant: string, text: string, nowMs: number): WorldViolation =>
    new WorldViolation(invariant, `${text} in ${JSON.stringify(workload.scenario)}`, { seed, nowMs });
  const loss = (counts.usefulUnprotected - counts.usefulWithDefaults) / counts.calls;
  if (loss > maxLoss)
    throw violation('never-worse-than-none', `the defaults lose ${(100 * loss).toFixed(1)} points`, 0);
  const atMs = firstUnfoundedRejectionMs(workload, defaults, unprotected);
  if (atMs !== undefined) throw violation('rejections-end', 'a call was rejected without a cause', atMs);
  return { counts, digest: defaults.answers.join() };
}

function countUseful({ answers }: WorkloadResult): number {
  return answers.filter((answer) => answer === 'useful').length;
}

/** Congestion is taken from the unprotected run, so that a limit cannot be its own cause. */
function firstUnfoundedRejectionMs(
  { scenario: { faults, bursts, timeoutMs }, calls }: Workload,
  { answers }: WorkloadResult,
  { congestion }: WorkloadResult,
): number | undefined {
  const causes = [...faults, ...bursts, ...congestion];
  const hasCause = (atMs: number): boolean =>
    causes.some(({ fromMs, untilMs }) => atMs >= fromMs && atMs <= untilMs + 2 * timeoutMs);
  return calls.find(({ atMs }, index) => answers[index] === 'overloaded' && !hasCause(atMs))?.atMs;
}
