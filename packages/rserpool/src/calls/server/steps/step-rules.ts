import type { ServedCall } from '@rserpool/call-engine';
import { resumeAdvice } from '../../call-error.ts';
import { encodeError } from './encode-error.ts';
import { isBug } from './reconciliation.ts';
import { encodeResult, serialise } from './recorded-value.ts';
import type { WarnOfLoss } from './recorded-value.ts';
import { checkStepArguments } from './step-arguments.ts';
import type { StepLog } from './step-log.ts';
import type { StepOptions } from './step-types.ts';

/** Which steps may start, what they may write to a journal, and what finishes their call. All entry points read a journal in the same way. */
export interface StepRules {
  /** Why this call can have no steps, if that is so. */
  whyNoSteps(served: ServedCall): string | undefined;
  /** Checks the arguments of `call.step` or `call.stream`. @returns a copy of the options @throws Error that names the mistake */
  checkArguments(served: ServedCall, name: unknown, action: unknown, options: unknown): StepOptions;
  /** Runs one attempt of a step's function. */
  runFunction(served: ServedCall, name: string, run: () => Promise<unknown>): Promise<unknown>;
  /** The encoders throw to leave the step without an outcome. */
  readonly encodeResult: typeof encodeResult;
  readonly encodeError: typeof encodeError;
  encodePart(part: unknown, warn: WarnOfLoss): string;
  /** Tells the caller of an unfinished call how to resume it. */
  readonly resumeAdvice: string;
  /** Whether this exception of a handler finishes its call. Otherwise the call keeps its journal and its idempotency keys. */
  finishesCall(thrown: unknown, log: StepLog): boolean;
}

/** Steps in `rserpool`, `rserpool/handler` and `rserpool/testing`. Frozen. */
export const releasedStepRules: StepRules = {
  whyNoSteps: () => undefined,
  checkArguments: (_served, name, action, options) => checkStepArguments(name, action, options),
  runFunction: (_served, _name, run) => run(),
  encodeResult,
  encodeError,
  encodePart: (part, warn) => serialise(part, 'part', warn),
  resumeAdvice,
  finishesCall: (thrown, log) => !isBug(thrown, log),
};
