import type { Scenario } from '../scenario.ts';
import type { Results } from '../statistics.ts';

/** One run to be made. */
export interface Task {
  readonly scenario: Partial<Scenario>;
  readonly seed: number;
  /** The outcome is to have the requests. */
  readonly logsRequests?: boolean;
}

export interface Outcome {
  readonly results: Results;
  readonly host: string;
  readonly tookMs: number;
  /** See `unpackRequests`. */
  readonly requests?: Float64Array;
  /** The policy has called `setTimeout` or `setInterval`. */
  readonly hasRealTimer?: boolean;
}

/** A run that has no results. */
export interface Failure {
  /** One line: the exception, with its file and line. */
  readonly failure: string;
  /** The lines of its stack; empty if there is none. */
  readonly stack: string;
}

/** Makes runs somewhere, and reports each by its index as soon as it can. */
export type Runner = (
  tasks: readonly Task[],
  onOutcome: (index: number, outcome: Outcome | Failure) => void,
  signal: AbortSignal | undefined,
) => Promise<void>;

/** JSON has no Infinity and no NaN: they become strings. */
export function toJson(value: unknown): string {
  return JSON.stringify(value, (_key, each: unknown) =>
    typeof each === 'number' && !Number.isFinite(each) ? String(each) : each,
  );
}

export function fromJson(text: string): unknown {
  return JSON.parse(text, (_key, each: unknown) =>
    each === 'Infinity' || each === 'NaN' ? Number(each) : each,
  );
}
