// The cases in which continuing a call could double or contradict an effect. Only the application can resolve them.
import type { ServedCall } from '@rserpool/call-engine';
import { isCausedByDiscard } from './discarded-rejections.ts';
import { stepKeyOf } from './running-step.ts';
import type { StepDefinition } from './step-execution.ts';
import type { StepLog } from './step-log.ts';

/** How long Stripe remembers an idempotency key at least. */
export const usualKeyTtlMs = 24 * 3_600_000;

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

/** Whether an exception of a handler is a programming error. An application's own subclass is thrown on purpose. */
export function isBug(thrown: unknown, log: StepLog): boolean {
  if (typeof thrown !== 'object' || thrown === null) return false;
  // The handler has awaited a promise that it shares with another call, whose run was discarded.
  if (isCausedByDiscard(thrown)) return true;
  try {
    // `structuredClone` rejects the placeholder of an unserialisable result without using its traps.
    if (Reflect.get(thrown, 'name') === 'DataCloneError') return log.hasDroppedResult;
    // By name, because Jest and `node:vm` have their own copies of these classes.
    const { constructor }: { constructor: unknown } = thrown;
    return typeof constructor === 'function' && ['TypeError', 'ReferenceError'].includes(constructor.name);
  } catch {
    return false; // a getter or a proxy has thrown
  }
}
