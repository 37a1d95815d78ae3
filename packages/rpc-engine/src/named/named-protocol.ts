// What the holder of a named session and its servers tell each other, beyond the usual messages (docs/reference/formats/named-sessions.md).
import type { CallFailure } from '../call-failures.ts';

/** The operations of a holder that hooks see as methods. No class can serve these names. */
export const unfinishedMethod = '$unfinished';
export const abandonMethod = '$abandon';
/** Hooks see this one as `$unfinished`, and then as the call that it finishes. */
export const finishMethod = '$finish';

/** Hooks and `owner` find the session's id under this name in `call.meta`. */
export const sessionIdMeta = 'session.id';

/** A larger answer is not stored for a retry. */
export const maxStoredAnswerBytes = 16_384;

export function isHolderMethod(method: string): boolean {
  return method === unfinishedMethod || method === abandonMethod;
}

/**
 * Whose `meta` the hooks get when a call is finished unasked.
 *
 * - `as-caller`: that of its first caller, so that they set up everything as for the first run.
 * - `for-caller`: the finisher's, because they now reject the first caller, whose login may have expired. The method sees nothing of the
 *   finisher. It may lack something of its caller, so no error ends the call.
 */
export type FinishingMode = 'as-caller' | 'for-caller';

/** Part of each call of a named session. */
export interface NamedHead {
  /** The call's id in the store. Its sealed answer opens only for the same one. */
  readonly call: string;
  /** The call only passes the hooks and `owner`. Its input is a sealed answer, or for a holder's method the journal's first segment. */
  readonly checks?: boolean | undefined;
  /** The caller is a browser, which may not use a stored state that has no owner. */
  readonly isOfPage?: boolean | undefined;
  /** The holder gives credit ahead of the stream's reader. Steps then wait for `read` in a `held` message, and not for credit. */
  readonly readsAhead?: boolean | undefined;
  /** Defined if the holder finishes the call unasked, for a later change or a sweep. */
  readonly finishes?: FinishingMode | undefined;
  /** The holder stores the keys that leave the state. */
  readonly movesKeys?: boolean | undefined;
  /** If the caller has chosen the key: what the state remembers of this call from the other kind of client. */
  readonly otherKeyEntry?: string | undefined;
}

/**
 * What a call that has passed the hooks and `owner` means for the store. A call without a verdict must cause no write.
 *
 * - `read`: nothing.
 * - `outdated`: the call has changed nothing, but the stored state was migrated, has got new defaults, or had an older key.
 * - `changed`: the state has changed. A sealed answer may come along.
 * - `deleted`: the same, and the session is to be deleted.
 * - `repeats`: the call has not run, because it has the method and the input of the unfinished one.
 */
export type Verdict = 'read' | 'outdated' | 'changed' | 'deleted' | 'repeats';

/** The result of a check with a sealed answer. */
export type OpenedAnswer = { readonly result: unknown } | { readonly failure: CallFailure };

/** The result of a holder's method, if the state has an unfinished call. */
export interface OpenedCall {
  readonly method: string;
  readonly input: unknown;
}

/** A step that may have run, and its idempotency key. */
export interface StartedStep {
  readonly name: string;
  readonly key: string;
}

/** The result of a check that has brought the unfinished call's journal. */
export interface OpenedJournal {
  /** The call's idempotency key. */
  readonly key: string;
  readonly steps: readonly StartedStep[];
}
