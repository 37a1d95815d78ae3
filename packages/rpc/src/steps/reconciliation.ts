// The cases in which continuing a call could double or contradict an effect. Only the application can resolve them.
import type { ServedCall } from '@rserpool/rpc-engine';
import { stepKeyOf } from './running-step.ts';
import type { StepDefinition } from './step-execution.ts';
import type { StepLog } from './step-log.ts';

/** Halts a run with the code 'reconciliation-required'. */
export class ReconciliationRequired extends Error {
  /** Goes into the `data` of the caller's error. */
  readonly details: Readonly<Record<string, unknown>>;

  constructor(message: string, details: Readonly<Record<string, unknown>>) {
    super(message);
    this.details = details;
  }
}

/** Checks a step that is about to be repeated. @throws ReconciliationRequired if the provider may have forgotten its key */
export function checkKeyAge(
  served: ServedCall,
  { name, options }: StepDefinition,
  startedAtMs: number | undefined,
): void {
  if (startedAtMs === undefined) {
    if (options.keyTtlMs === Infinity) return;
    const text = "The stored journal has no start time for the step, so 'keyTtlMs' counts from now.";
    const key = stepKeyOf(served, name);
    served.host.log('warn', 'old step repeated', { text, method: served.method, step: name, key });
    return;
  }
  if (Date.now() - startedAtMs <= options.keyTtlMs) return;
  const startedAt = new Date(startedAtMs).toISOString();
  throw new ReconciliationRequired(
    `step '${name}' started at ${startedAt}, longer ago than its 'keyTtlMs', so repeating it could double its effect`,
    { step: name, key: stepKeyOf(served, name), startedAt },
  );
}

/**
 * A run has thrown, and leaves its call unfinished. Its `catch` may have undone earlier steps, and a fixed handler that skipped the refund
 * would ship for free. We cannot see which steps were compensations, so later runs must replay all that could be: those after the call's
 * first step, unless they have failed.
 * @param reached the run's steps, in order
 */
export function requireCompensations(log: StepLog, reached: readonly string[]): void {
  const firstIndex = reached.indexOf(log.startedSteps[0] ?? '');
  if (firstIndex < 0) return;
  for (const name of reached.slice(firstIndex + 1)) {
    const kind = log.outcomesOf(name)[0]?.kind;
    if (kind === 'value' || kind === 'unserialisable') log.require(name);
  }
}

/** @returns undefined if the run has replayed all required steps */
export function divergenceOf(log: StepLog, reached: ReadonlySet<string>): ReconciliationRequired | undefined {
  const steps = [...log.requiredSteps].filter((name) => !reached.has(name)).slice(0, 10);
  if (steps.length === 0) return undefined;
  return new ReconciliationRequired(
    `an earlier run completed steps that this run has not reached (${steps.join(', ')}), and then threw. They may be compensations, such as a refund, so it is unsafe to continue`,
    { steps },
  );
}
