// The cases in which continuing a call could double or contradict an effect. Only the application can resolve them.
import type { ServedCall } from '@rserpool/rpc-engine';
import { stepKeyOf } from './running-step.ts';
import type { StepDefinition } from './step-execution.ts';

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
    const key = stepKeyOf(served.key, name);
    served.host.log('warn', 'old step repeated', { text, method: served.method, step: name, key });
    return;
  }
  if (Date.now() - startedAtMs <= options.keyTtlMs) return;
  const startedAt = new Date(startedAtMs).toISOString();
  throw new ReconciliationRequired(
    `step '${name}' started at ${startedAt}, longer ago than its 'keyTtlMs', so repeating it could double its effect`,
    { step: name, key: stepKeyOf(served.key, name), startedAt },
  );
}
