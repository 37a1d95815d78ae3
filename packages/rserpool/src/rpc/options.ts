// The option checks of `rserpool/rpc`. They are those of the released entry points, except that nothing is ignored.
import { decodeText } from '@rserpool/call-engine';
import type { EncodedValue } from '@rserpool/call-engine';
import { ErrorCode } from '@rserpool/pool';
import { check, checkExactOptions, flag, plainObject, wrongArgument } from '@rserpool/pool/internal';
import type { Check, Checks } from '@rserpool/pool/internal';
import { messageOf } from '../calls/call-error.ts';
import { callChecks } from '../calls/client/call-options.ts';
import type { RequestOptions } from '../calls/client/call-request.ts';
import type { SaveOptions } from '../calls/client/connect.ts';
import { droppedOptions, invalid } from '../calls/entry-options.ts';
import type { DroppedOption } from '../calls/entry-options.ts';
import { checkMeta } from '../calls/hooks.ts';
import { isParentCall } from '../calls/parent-call.ts';

/** The checks without those of dropped options, and without the named ones. */
export function withoutChecks<All extends object, Name extends keyof All = never>(
  checks: All,
  names: readonly Name[] = [],
): Omit<All, DroppedOption | Name> {
  const isKept = (name: string): boolean =>
    !Object.hasOwn(droppedOptions, name) && !names.includes(name as Name);
  return Object.fromEntries(Object.entries(checks).filter(([name]) => isKept(name))) as Omit<
    All,
    DroppedOption | Name
  >;
}

export const attemptLimit: Check = check(
  'a whole number from 1 on, or Infinity',
  (value) => value === Infinity || (Number.isInteger(value) && Number(value) >= 1),
);

const exactCallChecks: Checks<RequestOptions> = {
  ...callChecks,
  maxDeliveryAttempts: attemptLimit,
  meta: (value, what) => checkMeta({ ...(plainObject(value, what) as object) }),
  parent(value, what) {
    if (!isParentCall(value)) throw wrongArgument(what, "the argument of a step's function", value);
    // Only a step has this mark. The keys that a Call gives depend on the input, which can differ in the next run.
    if (value.keyMark !== undefined) return value;
    throw invalid(
      `${what}: expected a step, got a Call. Write 'call.step(name, (step) => client.method(input, { parent: step }))'. A call without side effects needs only '{ signal: call.signal }'.`,
    );
  },
};

/** @throws RSerPoolError invalid-argument */
export function checkCallOptions(method: string, options: RequestOptions | null | undefined): RequestOptions {
  if (options === undefined || options === null) return {};
  if (options instanceof AbortSignal) throw invalid(`${method}: pass the AbortSignal as '{ signal }'`);
  if (typeof options === 'object') return checkExactOptions(method, options, exactCallChecks);
  throw wrongArgument(
    method,
    'an object of options after the input (put all inputs into one object)',
    options,
  );
}

const saveChecks: Checks<SaveOptions> = { fresh: flag, abandon: flag };

/** @returns undefined for nothing, or for the options of `save` */
export function rejectionOfSave(input: EncodedValue): string | undefined {
  if (input === undefined) return undefined;
  try {
    checkExactOptions(
      'save',
      (typeof input === 'string' ? decodeText(input) : input) as SaveOptions,
      saveChecks,
    );
    return undefined;
  } catch (thrown) {
    return messageOf(thrown).replace(`[${ErrorCode.invalidArgument}] `, '');
  }
}
