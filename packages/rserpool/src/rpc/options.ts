// The option checks of `rserpool/rpc`. They are those of the released entry points, except that nothing is ignored.
import { decodeText } from '@rserpool/call-engine';
import type { EncodedValue } from '@rserpool/call-engine';
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import { check, checkExactOptions, flag, plainObject, wrongArgument } from '@rserpool/pool/internal';
import type { Check, Checks, Given } from '@rserpool/pool/internal';
import { messageOf } from '../calls/call-error.ts';
import { callChecks } from '../calls/client/call-options.ts';
import type { RequestOptions } from '../calls/client/call-request.ts';
import type { SaveOptions } from '../calls/client/connect.ts';
import { checkMeta } from '../calls/hooks.ts';
import { isParentCall } from '../calls/parent-call.ts';

const alwaysOn = "Remove it, since 'rserpool/rpc' always behaves as if it were true.";

/** What to do about each option of the released entry points that these do not have. */
const droppedOptions = {
  strict: alwaysOn,
  unwind: alwaysOn,
  strictHooks: alwaysOn,
  moveAfterEachCall: alwaysOn,
  compatibility: "Remove it. Only the entry point 'rserpool' has the rules of older releases.",
  callerHeaders:
    "Identify users with the option 'owner'. That changes their keys, so do it when no retries are pending.",
};

export type DroppedOption = keyof typeof droppedOptions;

/** Rejects them at compile time, also in an object of options that is no literal. */
export type WithoutDroppedOptions = Readonly<Partial<Record<DroppedOption, never>>>;

/**
 * Checks the options of `serve`, `connect`, `handler` or `testPool`.
 * @returns a copy without undefined values
 * @throws RSerPoolError invalid-argument
 */
export function checkEntryOptions<Options extends object>(
  owner: string,
  options: Options,
  checks: Checks<Options>,
  required: readonly (keyof Options & string)[] = [],
): Given<Options> {
  // Without any options, the better message names the required one.
  if ((options as unknown) === undefined) checkExactOptions(owner, {} as Options, checks, required);
  plainObject(options, `the options of ${owner}`);
  for (const [name, advice] of Object.entries(droppedOptions))
    if (Reflect.get(options, name) !== undefined)
      throw invalid(`${owner}: there is no option '${name}'. ${advice}`);
  return checkExactOptions(owner, options, checks, required);
}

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

export function invalid(text: string): RSerPoolError {
  return new RSerPoolError(ErrorCode.invalidArgument, text);
}
