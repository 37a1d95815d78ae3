import type { EncodedValue } from '@rserpool/rpc-engine';

/**
 * What a call needs of the step that it has as `parent`. The step may come from another copy of this package, also of another release, so these
 * names and signatures must not change.
 */
export interface ParentCall {
  readonly leftMs: number;
  /** Aborts the inner calls. */
  readonly innerSignal: AbortSignal;
  /** The step has not ended, and will run again. So an inner stream with steps stays unfinished. */
  readonly isInterrupted: boolean;
  /** The timeout of inner calls that set none, in place of their client's default. */
  readonly innerTimeoutMs: number | undefined;
  /** Goes in front of the keys that the step gives. */
  readonly keyMark: string;
  /** The same in each run of the handler. @throws TypeError if another inner call has got the key */
  keyOfInner(pool: string, method: string, input: EncodedValue, hasOwnKey: boolean): string;
  /** An inner call that has got its key from {@link keyOfInner} has returned or thrown. */
  onInnerSettled(pool: string, method: string, hasSucceeded: boolean): void;
}

export function isParentCall(value: unknown): value is ParentCall {
  const parent = value as Partial<ParentCall> | null | undefined;
  return typeof parent?.keyOfInner === 'function' && parent.keyMark !== undefined;
}
