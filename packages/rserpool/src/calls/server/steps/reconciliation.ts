// The cases in which continuing a call could double or contradict an effect. Only the application can resolve them.
import type { ServedCall } from '@rserpool/core';
import { stepKeyOf } from './running-step.ts';
import type { StepDefinition } from './step-execution.ts';

/** How long Stripe remembers an idempotency key at least. */
const usualKeyTtlMs = 24 * 3_600_000;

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
  const warn = (text: string): void =>
    served.host.log('warn', 'old step repeated', {
      text,
      method: served.method,
      step: name,
      key: stepKeyOf(served, name),
    });
  if (startedAtMs === undefined) {
    if ((options.keyTtlMs ?? Infinity) < Infinity)
      warn("The step was started by rserpool 0.4, which recorded no time, so 'keyTtlMs' counts from now.");
    return;
  }
  if (Date.now() - startedAtMs <= (options.keyTtlMs ?? usualKeyTtlMs)) return;
  const startedAt = new Date(startedAtMs).toISOString();
  if (options.keyTtlMs !== undefined)
    throw new ReconciliationRequired(
      `step '${name}' started at ${startedAt}, longer ago than its 'keyTtlMs', so repeating it could double its effect`,
      { step: name, key: stepKeyOf(served, name), startedAt },
    );
  warn(
    `The step first started at ${startedAt}, and its provider may have forgotten the idempotency key. Set the step's option 'keyTtlMs'.`,
  );
}

/**
 * A `catch` or `finally` may have answered a bug with steps, such as a refund. The fixed handler no longer reaches those, and would ship
 * what has been refunded.
 */
export function divergedAfterBug(skippedSteps: readonly string[]): ReconciliationRequired {
  const steps = skippedSteps.slice(0, 10);
  return new ReconciliationRequired(
    `a run that ended with a TypeError or ReferenceError started steps that this run does not reach: ${steps.join(', ')}`,
    { steps },
  );
}

/** Whether an exception of a handler is a programming error. An application's own subclass is thrown on purpose. */
export function isBug(thrown: unknown): boolean {
  if (typeof thrown !== 'object' || thrown === null) return false;
  // By name, because Jest and `node:vm` have their own copies of these classes.
  const { constructor }: { constructor: unknown } = thrown;
  return typeof constructor === 'function' && ['TypeError', 'ReferenceError'].includes(constructor.name);
}
