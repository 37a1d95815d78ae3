import { AsyncLocalStorage } from 'node:async_hooks';
import type { Journal, ServedCall } from '@rserpool/rpc-engine';
import type { Cancellation } from '../server/cancellation.ts';
import type { CallFacts } from './running-step.ts';
import type { StatusReporter } from './status-reporter.ts';
import type { StepExecution } from './step-execution.ts';
import type { StepLog } from './step-log.ts';
import type { TestChecks } from './test-checks.ts';

/** What all runs of one call with steps share at one server. */
export interface StepContext {
  readonly served: ServedCall;
  readonly call: CallFacts;
  /** In a named session, that of the first caller. */
  readonly meta: () => CallFacts['meta'];
  readonly journal: Journal;
  readonly log: StepLog;
  /** The cancellation of the whole call. */
  readonly cancellation: Cancellation;
  readonly status: StatusReporter;
  /** Defined only under `testPool`. */
  readonly checks: TestChecks | undefined;
  /** The error that ends a loop over a source when the reader has left. */
  stopError(): Error;
  /** Runs one attempt of a step's function, through the tracing hook if there is one. */
  runFunction(execution: StepExecution, run: () => Promise<unknown>): Promise<unknown>;
}

/** The step whose function has started the running code. */
export const enclosingStep = new AsyncLocalStorage<{ readonly served: ServedCall; readonly name: string }>();

export type HandlerEnd = { readonly value: unknown } | { readonly thrown: unknown };

/** How one run of a handler is over. */
export type RunResult =
  /** The handler has returned or thrown, and that is the call's answer. */
  | { readonly type: 'ended'; readonly end: HandlerEnd }
  /** The run is discarded, and the call fails. */
  | { readonly type: 'halted'; readonly error: Error }
  /** The run is discarded, and the handler runs again from the journal. */
  | { readonly type: 'rerun'; readonly delayMs?: number };
