import type { EncodedValue, KeyOrder } from '@rserpool/call-engine';

/**
 * What a call needs of the Call that it has as `parent`. That may come from another copy of this package, so these names stay as they are. An
 * older copy lacks optional ones.
 */
export interface ParentCall {
  readonly leftMs: number;
  readonly signal: AbortSignal;
  /** Takes the place of `signal` for inner calls. */
  readonly innerSignal?: AbortSignal;
  /** It has not ended, and will run again. So an inner stream with steps stays unfinished. */
  readonly isInterrupted?: boolean;
  /** The timeout of inner calls that set none, in place of their client's default. */
  readonly innerTimeoutMs?: number | undefined;
  /** Goes in front of the keys that it gives. */
  readonly keyMark?: string;
  /** The same in each run of the handler, in whichever order it makes different calls. */
  keyOfInner(pool: string, method: string, input: EncodedValue, hasOwnKey?: boolean): string;
  /** An inner call that has got its key from {@link keyOfInner} has returned or thrown. */
  onInnerSettled?(pool: string, method: string, hasSucceeded: boolean): void;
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
