import {
  abortSignal,
  check,
  checkOptions,
  milliseconds,
  plainObject,
  text,
  wrongArgument,
} from '@rserpool/pool/internal';
import type { Check, Checks } from '@rserpool/pool/internal';
import { invalid } from '../calls/entry-options.ts';
import { checkMeta } from '../calls/hooks.ts';
import { isParentCall } from '../calls/parent-call.ts';
import type { Step } from '../steps/step-types.ts';

/** Options of a call. */
export interface CallOptions {
  /**
   * The time limit for the whole call, including its hooks and their retries. The call then fails with 'timeout'. Default: the `timeoutMs`
   * of `connect`, which restarts with each uploaded part, each recorded step and each try of a hook; a stream has no limit.
   */
  readonly timeoutMs?: number | undefined;
  /** Aborts the call, which then fails with 'aborted'. Default: none. */
  readonly signal?: AbortSignal | undefined;
  /**
   * For a call that a step makes: that step. The inner call then has the same idempotency key in each attempt, whatever its input, and
   * shares the step's deadline and cancellation. Default: none.
   */
  readonly parent?: Step | undefined;
  /**
   * An idempotency key of your choice, such as the number of an order. Calls with the same `key`, pool, method and input get the same
   * `call.key` at the server. A session that has finished a call with this `key` and method refuses a repeat with 'duplicate-key'.
   * Default: the library makes an idempotency key that stays the same across failovers.
   */
  readonly key?: string | undefined;
  /** Metadata that hooks and the handler get as `call.meta`, such as an access token. Default: none. */
  readonly meta?: Readonly<Record<string, string>> | undefined;
  /** How many servers this call may lose in a row before it fails with 'gave-up'. Default: the `maxDeliveryAttempts` of `connect`. */
  readonly maxDeliveryAttempts?: number | undefined;
}

export const attemptLimit: Check = check(
  'a whole number from 1 on, or Infinity',
  (value) => value === Infinity || (Number.isInteger(value) && Number(value) >= 1),
);

export const callChecks: Checks<CallOptions> = {
  timeoutMs: milliseconds,
  signal: abortSignal,
  key: text,
  meta: (value, what) => checkMeta({ ...(plainObject(value, what) as object) }),
  parent(value, what) {
    if (isParentCall(value)) return value;
    const isCall = 'step' in Object(value);
    if (!isCall) throw wrongArgument(what, "the argument of a step's function", value);
    throw invalid(
      `${what}: expected a step, got a Call. Write 'call.step(name, (step) => client.method(input, { parent: step }))'. A call without side effects needs only '{ signal: call.signal }'.`,
    );
  },
  maxDeliveryAttempts: attemptLimit,
};

/** @throws RSerPoolError invalid-argument */
export function checkCallOptions(method: string, options: CallOptions | null | undefined): CallOptions {
  if (options === undefined || options === null) return {};
  if (options instanceof AbortSignal) throw invalid(`${method}: pass the AbortSignal as '{ signal }'`);
  if (typeof options === 'object') return checkOptions(method, options, callChecks);
  throw wrongArgument(
    method,
    'an object of options after the input (put all inputs into one object)',
    options,
  );
}
