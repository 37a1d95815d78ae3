// What a sealed state keeps of calls that have begun and not ended well, of finished keys, and of who may call.
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { decodeText } from '../values.ts';
import type { FinishedKeys } from './finished-keys.ts';

/** A call with steps. While a state names one, no other call can change its fields, so a replay begins as the first run did. `overflow` is the exception. */
export interface UnfinishedCall {
  readonly method: string;
  /** Kept only if it is short, to tell a caller what to repeat. */
  readonly input: string | undefined;
  readonly inputDigest: string;
  /** Of the key that its caller has chosen. */
  readonly nameDigest: string | undefined;
  /** What the state remembers of that key if the call succeeds. It can be resumed without the key. */
  readonly keyEntry?: string | undefined;
  /** A step has made it, and needs its answer whoever finishes it. */
  readonly hasParent?: boolean | undefined;
  /** The idempotency key of its first try, which all later ones get too. */
  readonly key: string;
  /** Seals its journal. It is drawn anew for each, so a journal fits no other call or state. */
  readonly secret: string;
  /**
   * Defined if its handler has returned, and the state would have been too large. All its steps are recorded, and a replay on the same
   * state could only fail again, so changes that shorten the state are accepted. A stored state may have `shortened`, which means the same.
   */
  readonly overflow?: 'blocking' | 'shortened' | undefined;
}

/** A stored state may have further members. They are carried along. */
export interface OpenCalls {
  /** The digest of the only owner whose calls the state takes. */
  readonly owner?: string | undefined;
  readonly unfinished?: UnfinishedCall | undefined;
  readonly finished?: FinishedKeys | undefined;
}

export function blockedBy({ method, input, overflow }: UnfinishedCall): CallFailure {
  const data = { method, ...(input !== undefined && { input: decodeText(input) }) };
  if (overflow !== undefined) {
    const message = `the session's call of '${method}' has run its steps, but its changes did not fit into the state. Shorten the state with a method that has no steps, and then repeat that call. Or abandon it with 'save({ abandon: true })', or in a named session with 'abandon(session)'.`;
    return { code: callFailures.stateTooLarge, message, data };
  }
  return {
    code: callFailures.unfinished,
    message: `the session's call of '${method}' is unfinished, so other calls can only read the state. Wait for it, resume it by repeating it with the same input and 'key', or abandon it with 'save({ abandon: true })'.`,
    data,
  };
}
