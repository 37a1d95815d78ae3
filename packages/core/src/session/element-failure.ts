import type { Association } from '../port/association.ts';
import type { FailoverReason } from './session-handler.ts';

/** How an element has failed. It decides what the failure says about the other elements of its host. */
export interface ElementFailure {
  /**
   * - refused: the host has refused or reset the connection, as it does for a killed process.
   * - connect-timeout: an attempt to connect got no answer.
   * - silence: an open connection has stopped answering.
   */
  readonly cause: 'refused' | 'connect-timeout' | 'silence';
  /** The element has been silent for at least this long. */
  readonly silentMs: number;
}

/** A connection to an element, as a sign that its host is alive. */
export type OpenConnection = Pick<Association, 'isPeerOverdue'>;

/** An attempt that fails sooner has got an error, although not every transport says which. */
const promptErrorMs = 500;
/** Transports do not say how long they have waited for a lost peer. By default it is longer than this. */
const minLossDetectionMs = 1_000;

export const refusal: ElementFailure = { cause: 'refused', silentMs: 0 };

/** Applications report no cause, so the host may be unreachable. */
export const unexplainedFailure: ElementFailure = { cause: 'connect-timeout', silentMs: 0 };

/** @param hasTimedOut the caller has ended the attempt, and not the transport */
export function failureToConnect(
  association: Association,
  waitedMs: number,
  hasTimedOut: boolean,
): ElementFailure {
  const isRefused = association.wasRefused === true || (!hasTimedOut && waitedMs < promptErrorMs);
  return isRefused ? refusal : { cause: 'connect-timeout', silentMs: waitedMs };
}

/** The failure of an association that was up. */
export function failureOfConnection(
  association: Association,
  reason: FailoverReason,
  silenceTimeoutMs: number,
): ElementFailure {
  if (reason === 'requested') return unexplainedFailure;
  if (reason === 'silent') return { cause: 'silence', silentMs: silenceTimeoutMs };
  if (reason === 'lost' && association.wasReset !== true)
    return { cause: 'silence', silentMs: minLossDetectionMs };
  return refusal;
}
