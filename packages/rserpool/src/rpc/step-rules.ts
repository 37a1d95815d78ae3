// Steps in `rserpool/rpc`. What passes these checks is recorded exactly as the released entry points record it.
import { AsyncLocalStorage } from 'node:async_hooks';
import { textOfValue, withinLimit } from '@rserpool/call-engine';
import type { ServedCall } from '@rserpool/call-engine';
import { checkExactOptions } from '@rserpool/pool/internal';
import { messageOf } from '../calls/call-error.ts';
import type { CallError } from '../calls/call-error.ts';
import { isTerminalError } from '../calls/server/inner-errors.ts';
import { encodeError, standardProperties, subclassPrototypesOf } from '../calls/server/steps/encode-error.ts';
import { usualKeyTtlMs } from '../calls/server/steps/reconciliation.ts';
import { checkStepArguments, stepOptionChecks } from '../calls/server/steps/step-arguments.ts';
import type { StepRules } from '../calls/server/steps/step-rules.ts';
import type { StepOptions } from '../calls/server/steps/step-types.ts';

/** The step whose function has started the running code. */
const enclosingStep = new AsyncLocalStorage<{ readonly served: ServedCall; readonly name: string }>();

export const stepRules: StepRules = {
  // A call that a released server has begun continues here.
  whyNoSteps: ({ isResumable, journal }) =>
    isResumable || journal !== undefined
      ? undefined
      : "a call with steps needs a session, a 'key' or a 'parent', or a retry would run its steps again. Pass '{ key }' as the call's second argument, with the same key in each retry.",

  checkArguments(served, name, action, options) {
    checkStepArguments(name, action, undefined);
    const owner = `step '${String(name)}'`;
    const outer = enclosingStep.getStore();
    if (outer?.served === served)
      throw new TypeError(
        `${owner} starts inside the function of step '${outer.name}', which a replay skips. Group steps with an ordinary function instead.`,
      );
    const checked = checkExactOptions<StepOptions>(owner, options ?? {}, stepOptionChecks, [], `${owner}: `);
    return { keyTtlMs: usualKeyTtlMs, ...checked };
  },

  runFunction: (served, name, run) => enclosingStep.run({ served, name }, run),
  encodeResult: (value) => ({ kind: 'value', text: plainTextOf(value, 'result') }),
  encodePart: (part) => plainTextOf(part, 'part'),

  encodeError(error, ...rest) {
    const rejection = rejectionOfStepError(error);
    if (rejection === undefined) return encodeError(error, ...rest);
    throw new TypeError(`its error cannot be recorded, because ${rejection}`, { cause: error });
  },

  resumeAdvice: 'repeat it to resume it',
  finishesCall: (thrown) => isTerminalError(thrown) && rejectionOfErrorData(thrown.data) === undefined,
};

/** @throws TransportError unless the value is plain data that fits into a message */
function plainTextOf(value: unknown, name: string): string {
  const text = textOfValue(value, name, 'reject');
  withinLimit(text, name);
  return text;
}

/** @returns undefined for plain data */
export function rejectionOfErrorData(data: unknown): string | undefined {
  try {
    plainTextOf(data, 'error.data');
    return undefined;
  } catch (thrown) {
    return messageOf(thrown);
  }
}

/** A replay rebuilds an error from its `code`, `message` and `data`, so the handler must not be able to rely on anything else. */
function rejectionOfStepError(error: CallError): string | undefined {
  const { code, name }: { code: unknown; name: unknown } = error;
  const advice = "Throw 'new CallError(code, message, { data })', and tell errors apart by 'error.code'.";
  if (subclassPrototypesOf(error).length > 0)
    return `${error.constructor.name} is a subclass of CallError. ${advice}`;
  if (typeof code !== 'string') return `its code is no string. ${advice}`;
  const extra =
    name === 'CallError' ? Reflect.ownKeys({ ...(error as object) }).find(isExtraProperty) : 'name';
  if (extra !== undefined) return `it has its own property '${String(extra)}'. ${advice}`;
  return rejectionOfErrorData(error.data);
}

function isExtraProperty(name: string | symbol): boolean {
  return typeof name === 'symbol' || !standardProperties.has(name);
}
