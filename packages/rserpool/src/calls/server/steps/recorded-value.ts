// How the result of a step is written to the journal. The first run gets the recorded copy too, so that no replay can differ from it.
import { decodeText, isValueLimitError, textOfValue, withinLimit } from '@rserpool/call-engine';
import { TransportError } from '@rserpool/core';
import { CallError, messageOf } from '../../call-error.ts';
import { asDiscardError } from './discarded-rejections.ts';
import { canHavePlaceholder, signOfIncompleteWork } from './droppable-result.ts';
import type { EncodedOutcome } from './step-log.ts';

/** Reports something that the recorded copy of an outcome lacks. */
export type WarnOfLoss = (text: string) => void;

/** @throws TransportError if the value cannot be serialised, or is too large */
export function serialise(value: unknown, what: string, warn: WarnOfLoss): string {
  const lostClasses: string[] = [];
  const text = textOfValue(value, what, (name) => {
    if (!lostClasses.includes(name)) lostClasses.push(name);
  });
  withinLimit(text, what);
  for (const name of lostClasses)
    warn(
      `An instance of ${name} is recorded as plain data, or as its toJSON(), so the handler gets it without its class, and may miss some of its properties. Convert it inside the step.`,
    );
  return text;
}

interface DroppedResult {
  readonly reason: string;
  /** `Array.isArray` uses no trap of a proxy, so the placeholder of an array must be an array. */
  readonly isArray: boolean;
}

/**
 * An object that cannot be serialised is dropped, so that its step counts as a success and does not run again.
 * @throws TransportError if the value shows that the step's work is not done, or if no placeholder can replace it
 */
export function encodeResult(value: unknown, warn: WarnOfLoss): EncodedOutcome {
  try {
    return { kind: 'value', text: serialise(value, 'value', warn) };
  } catch (thrown) {
    // A placeholder that depended on the size would first appear in production.
    if (isValueLimitError(thrown) || !canHavePlaceholder(value)) throw thrown;
    const sign = signOfIncompleteWork(value);
    if (sign !== undefined)
      throw new TransportError(
        'invalid-argument',
        `${messageOf(thrown)}. The step counts as failed, because its result has ${sign}.`,
      );
    const dropped: DroppedResult = {
      reason: messageOf(thrown).slice(0, 1_000),
      isArray: Array.isArray(value),
    };
    warn(
      `The step is recorded as a success without its result: ${dropped.reason}. Return plain data, such as an id, or nothing.`,
    );
    return { kind: 'unserialisable', text: JSON.stringify(dropped) };
  }
}

/** For a result that was dropped, this is a placeholder that can be awaited and ignored. Any other use calls `onMisuse`, and throws. */
export function decodeResult(
  name: string,
  { kind, text }: EncodedOutcome,
  onMisuse: (message: string) => void,
): unknown {
  if (kind !== 'unserialisable') return decodeText(text);
  const { reason, isArray } = JSON.parse(text) as DroppedResult;
  const fail = (): never => {
    const message = `step '${name}': ${reason}. Change the step to return plain data, such as an id, or use 'call.stream' for a stream. In this call it has succeeded and will not run again, so the handler must ignore its result, or the call must be abandoned with 'save({ abandon: true })'.`;
    onMisuse(message);
    throw asDiscardError(new TransportError('invalid-argument', message));
  };
  // `console.log` prints the target without using the traps.
  const target = Object.assign(isArray ? [] : {}, { unserialisableResultOfStep: name });
  return new Proxy(target, {
    get: (_, property) => (property === 'then' ? undefined : fail()),
    set: fail,
    has: fail,
    ownKeys: fail,
    getOwnPropertyDescriptor: fail,
    getPrototypeOf: fail,
  });
}

/** Makes a placeholder in a handler's exception report its misuse, by reading what the reply will read once the call is finished. */
export function detectPlaceholders(thrown: unknown): void {
  try {
    messageOf(thrown);
    CallError.mayBeDone(thrown);
    if (thrown instanceof CallError) textOfValue(thrown.data, 'data');
  } catch {
    // Other data that cannot be serialised is reported when the error is sent.
  }
}
