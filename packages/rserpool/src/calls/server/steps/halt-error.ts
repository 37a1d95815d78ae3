import { callFailures } from '@rserpool/core';
import { CallError } from '../../call-error.ts';
import { ReconciliationRequired } from './reconciliation.ts';

const { reconciliationRequired, unfinished } = callFailures;

/** The error that the caller gets when a run halts. */
export function haltError(method: string, reason: string, cause: unknown): CallError {
  if (cause instanceof ReconciliationRequired) {
    const message = `${method} needs reconciliation: ${reason}. Check which side effects its steps have had, and then abandon the call; in a session, use 'save({ abandon: true })'.`;
    return new CallError(reconciliationRequired, message, { data: { method, ...cause.details } });
  }
  // A call to another pool that cannot continue blocks this one too.
  if (cause instanceof CallError && cause.code === reconciliationRequired)
    return new CallError(reconciliationRequired, `${method}: ${reason}`, { data: cause.data, cause });
  const message = `${method} is unfinished (repeat the same call to resume it): ${reason}`;
  const data = { method, ...(cause instanceof CallError && { cause: cause.code }) };
  return new CallError(unfinished, message, { data, cause });
}
