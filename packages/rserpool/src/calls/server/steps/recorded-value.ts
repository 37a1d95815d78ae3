// How the result of a step is written to the journal. The first run gets the recorded copy too, so that no replay can differ from it.
import { TransportError, textOfValue, withinLimit } from '@rserpool/core';
import { messageOf } from '../../call-error.ts';
import type { EncodedOutcome } from './step-log.ts';

/** Reports something that the recorded copy of an outcome lacks. */
export type WarnOfLoss = (text: string) => void;

/** @throws TransportError if the value cannot be serialised, or is too large */
export function serialise(value: unknown, what: string, warn: WarnOfLoss): string {
  const lostClasses = new Set<string>();
  const text = textOfValue(value, what, (name) => lostClasses.add(name));
  withinLimit(text, what);
  for (const name of lostClasses)
    warn(
      `An instance of ${name} is recorded as plain data, or as its toJSON(), so the handler gets it without its class. Convert it inside the step.`,
    );
  return text;
}

/** Never throws: a step that has succeeded must be recorded, or it would run again. */
export function encodeResult(value: unknown, warn: WarnOfLoss): EncodedOutcome {
  try {
    return { kind: 'value', text: serialise(value, 'value', warn) };
  } catch (thrown) {
    return { kind: 'unserialisable', text: JSON.stringify(messageOf(thrown).slice(0, 1_000)) };
  }
}

/** Stands in for a result that could not be recorded. It can be awaited and ignored. Any other use calls `onUse`, and throws. */
export function resultPlaceholder(name: string, reason: string, onUse: (message: string) => void): object {
  const fail = (): never => {
    const message = `step '${name}': ${reason}. The step has succeeded and will not run again, but its result cannot be used. Return only the data that you need.`;
    onUse(message);
    throw new TransportError('invalid-argument', message);
  };
  // `console.log` prints the target without using the traps.
  return new Proxy(
    { unserialisableResultOfStep: name },
    {
      get: (_, property) => (property === 'then' ? undefined : fail()),
      set: fail,
      has: fail,
      ownKeys: fail,
      getOwnPropertyDescriptor: fail,
      getPrototypeOf: fail,
    },
  );
}
