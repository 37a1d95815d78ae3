import { check, checkOptions, integer, milliseconds, warnOnce } from '@rserpool/pool/internal';
import type { Checks } from '@rserpool/pool/internal';
import type { StepOptions } from './step-types.ts';

/** With the largest value, such a name still fits into a message. */
const maxNameLength = 500;

export const stepOptionChecks: Checks<StepOptions> = {
  retries: integer(0),
  retryDelayMs: check(
    'a finite number of milliseconds',
    (value) => Number.isFinite(value) && Number(value) >= 0,
  ),
  timeoutMs: check('a number of milliseconds above 0', (value) => typeof value === 'number' && value > 0),
  keyTtlMs: milliseconds,
};

/** Checks the arguments of `call.step` or `call.stream`. @returns a copy of the options @throws Error that names the mistake */
export function checkStepArguments(name: unknown, action: unknown, options: unknown): StepOptions {
  if (typeof name === 'string' && action instanceof Promise)
    throw new TypeError(
      `step '${name}' got a promise instead of a function, so its work has started outside of the step. Pass '() => work()' instead of 'work()'.`,
    );
  if (typeof name !== 'string' || name.length > maxNameLength || typeof action !== 'function')
    throw new TypeError(`a step takes a name of up to ${maxNameLength} characters, and a function`);
  if (options === undefined || options === null) return {};
  if (typeof options !== 'object' || Array.isArray(options)) {
    // Release 0.4 ignored a third argument, so this must not fail the call.
    warnOnce('the third argument of a step is ignored, because it is not an object of options', 'Warning');
    return {};
  }
  return checkOptions<StepOptions>('a step', options, stepOptionChecks, [], `step '${name}': `);
}
