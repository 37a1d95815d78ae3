import {
  abortSignal,
  anObject,
  check,
  checkOptions,
  milliseconds,
  text,
  warnOnce,
  wrongArgument,
} from '@rserpool/pool/internal';
import type { Checks } from '@rserpool/pool/internal';
import type { CallOptions } from '../call-types.ts';
import { checkMeta } from '../hooks.ts';
import { isParentCall } from '../parent-call.ts';

export const callChecks: Checks<CallOptions> = {
  timeoutMs: milliseconds,
  signal: abortSignal,
  key: text,
  meta(value, what) {
    const meta = anObject(value, what) as object;
    if (Symbol.iterator in meta)
      warnOnce(
        "the entries of a Map or Headers in 'meta' are not sent. Convert it with Object.fromEntries.",
        'Warning',
      );
    return checkMeta({ ...meta });
  },
  parent: check('the second argument of a handler, or a step', isParentCall),
};

/** @throws RSerPoolError invalid-argument */
export function checkCallOptions(method: string, options: CallOptions | null | undefined): CallOptions {
  if (options === undefined || options === null) return {};
  if (options instanceof AbortSignal)
    warnOnce("an AbortSignal as the second argument of a call is ignored. Pass '{ signal }'.", 'Warning');
  if (typeof options === 'object') return checkOptions(method, options, callChecks);
  throw wrongArgument(
    method,
    'an object of options after the input (put all inputs into one object)',
    options,
  );
}
