import type { EncodedValue, KeyOrder } from '@rserpool/core';

/**
 * What a call needs of the Call that it has as `parent`. That may come from another copy of this package, so these names stay as they are. A
 * copy of 0.2 lacks the optional ones.
 */
export interface ParentCall {
  readonly leftMs: number;
  readonly signal: AbortSignal;
  /** The same in each run of the handler, in whichever order it makes different calls. */
  keyOfInner(pool: string, method: string, input: EncodedValue, hasOwnKey?: boolean): string;
  /** Counts the inner calls that are not known to be undone. */
  countInner(calls: number): void;
  /** Counts those that are not known to be reads. */
  countInnerEffects?(calls: number): void;
  /** Whether the key of an inner call has to depend on the order of its properties, as it does at a server of 0.2. */
  innerOrder?(hasOwnKey: boolean, input?: EncodedValue): KeyOrder;
}

export function isParentCall(value: unknown): value is ParentCall {
  return typeof (value as Partial<ParentCall> | null | undefined)?.keyOfInner === 'function';
}
