// Turns the outcomes of a row's calls into its figures.
import { capacities, stepsPerCall } from './kinds.ts';
import type { Row } from './kinds.ts';
import type { Outcome } from './load.ts';

/** The times at which the three phases end. */
export interface Schedule {
  readonly overloadStartMs: number;
  readonly overloadEndMs: number;
  readonly endMs: number;
}

export interface Figures {
  /** Calls before the overload that were refused, and that failed otherwise. */
  readonly calmRefused: number;
  readonly calmFailed: number;
  /** Answers that arrived in time and during the overload, as a share of what the servers could do in that time. */
  readonly goodput: number;
  /** The calls of the overload that did not succeed in time, by their code. */
  readonly failures: Readonly<Record<string, number>>;
  /** Of the calls of the overload that succeeded in time. */
  readonly medianMs: number;
  readonly p99Ms: number;
  /** Calls whose work has begun, and that did not succeed in time. */
  readonly inVain: number | undefined;
  /** Calls that failed with some of their steps run, but not all. */
  readonly halfDone: number | undefined;
  /** From the end of the overload until the time after which 99 % of the calls succeed. Infinity if that was not seen. */
  readonly recoveryMs: number;
}

const isGood = ({ code }: Outcome): boolean => code === 'ok';

function quantileOf(values: readonly number[], share: number): number {
  return values.toSorted((one, other) => one - other)[Math.floor(share * values.length)] ?? NaN;
}

function recoveryMsOf(outcomes: readonly Outcome[], { overloadEndMs, endMs }: Schedule): number {
  const after = outcomes.filter(({ atMs }) => atMs >= overloadEndMs);
  // A few lucky calls at the very end are no recovery.
  const latestMs = endMs - (endMs - overloadEndMs) / 5;
  let failed = after.filter((outcome) => !isGood(outcome)).length;
  for (const [index, outcome] of after.entries()) {
    if (outcome.atMs > latestMs) break;
    if (failed <= 0.01 * (after.length - index)) return outcome.atMs - overloadEndMs;
    if (!isGood(outcome)) failed--;
  }
  return Infinity;
}

function countsOf<Key>(keys: readonly Key[]): Map<Key, number> {
  const counts = new Map<Key, number>();
  for (const key of keys) counts.set(key, (counts.get(key) ?? 0) + 1);
  return counts;
}

/** @param runs the number of a call, for each time that a server has begun its work; undefined if the servers did not tell */
export function figuresOf(
  row: Row,
  schedule: Schedule,
  outcomes: readonly Outcome[],
  runs: readonly number[] | undefined,
): Figures {
  const { overloadStartMs, overloadEndMs } = schedule;
  const isInOverload = (atMs: number): boolean => atMs >= overloadStartMs && atMs < overloadEndMs;
  const calmFailures = outcomes.filter((outcome) => outcome.atMs < overloadStartMs && !isGood(outcome));
  const calmRefused = calmFailures.filter(({ code }) => code === 'overloaded').length;
  const during = outcomes.filter(({ atMs }) => isInOverload(atMs));
  const timesMs = during.filter(isGood).map(({ tookMs }) => tookMs);
  const answered = outcomes.filter(
    (outcome) => isGood(outcome) && isInOverload(outcome.atMs + outcome.tookMs),
  );
  const possible =
    (capacities[row.kind] * row.serverPorts.length * (overloadEndMs - overloadStartMs)) / 1_000;
  const runsInVain = [...countsOf(runs ?? [])].filter(([id]) => outcomes[id]?.code !== 'ok');
  const halfDone = runsInVain.filter(
    ([id, steps]) => steps < stepsPerCall && outcomes[id]?.code !== 'unanswered',
  );
  return {
    calmRefused,
    calmFailed: calmFailures.length - calmRefused,
    goodput: answered.length / possible,
    failures: Object.fromEntries(countsOf(during.filter((each) => !isGood(each)).map(({ code }) => code))),
    medianMs: quantileOf(timesMs, 0.5),
    p99Ms: quantileOf(timesMs, 0.99),
    inVain: runs && runsInVain.length,
    halfDone: runs && row.kind === 'steps' ? halfDone.length : undefined,
    recoveryMs: recoveryMsOf(outcomes, schedule),
  };
}
