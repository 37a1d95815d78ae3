import type { CallHead } from '../call-messages.ts';
import { canonicalForm, sortedForm } from '../values.ts';
import type { EncodedValue } from '../values.ts';

/** Whether the order of an input's properties goes into a key. */
export type KeyOrder = 'kept' | 'sorted';

/**
 * Which inner calls of a stream that reads `received` have their item's number in their key.
 *
 * - `by-item`: all but those before the first item.
 * - `when-repeated`: in a run that has left items out, those that equal a call for an earlier item of that run.
 * - `never`: a run that has left items out counts equal calls from 1 again.
 */
export type Placing = 'by-item' | 'when-repeated' | 'never';

/** How the keys of one call and its inner calls are made. Banks store those keys, so no scheme may ever change. */
export interface KeyScheme {
  /** What goes into the call's key of its input. */
  readonly formOf: (input: EncodedValue) => EncodedValue;
  /** What tells its inner calls from each other. */
  readonly innerFormOf: (input: EncodedValue) => EncodedValue;
  /** For inner calls that get their key from this call, and for those with a `key` of their own. */
  readonly innerOrder: { readonly inherited: KeyOrder; readonly own: KeyOrder };
  readonly placing: Placing;
}

/** For a call that is known by its client and its number. Only that client repeats it, with the very same input. */
export const numberedScheme: KeyScheme = {
  formOf: canonicalForm,
  innerFormOf: (input) => input,
  innerOrder: { inherited: 'kept', own: 'sorted' },
  placing: 'by-item',
};

/** For a call with a `key`. Another program may repeat it, and write the properties in another order. */
export const namedScheme: KeyScheme = {
  formOf: sortedForm,
  innerFormOf: sortedForm,
  innerOrder: { inherited: 'sorted', own: 'sorted' },
  placing: 'by-item',
};

/** For a call that a step makes. It is the same operation whatever a second run of the step sends. */
export const stepScheme: KeyScheme = { ...namedScheme, formOf: () => undefined };

export interface CallKeying {
  readonly scheme: KeyScheme;
  /** What the key is made of in place of the client's name and the call's number. */
  readonly name: CallHead['key'];
}
