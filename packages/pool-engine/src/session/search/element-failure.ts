import type { Association } from '../../port/association.ts';
import type { FailoverReason } from '../session-handler.ts';

/** How an element has failed. It decides what the failure says about the other elements of its host. */
export type ElementFailure =
  /** The host has refused or reset the connection, as it does for a killed process. */
  | { readonly cause: 'refused' }
  /** An attempt to connect got no answer. */
  | { readonly cause: 'connect-timeout'; readonly waitedMs: number }
  /** The process has stopped answering heartbeats or probes on an open connection. */
  | { readonly cause: 'silence' }
  /** The application has given the element up. Working connections say nothing against its reason. */
  | { readonly cause: 'unexplained' };

/** A connection to an element, as a sign that its host is alive. */
export type OpenConnection = Pick<Association, 'peerSilenceMs'>;

/** An attempt that fails sooner has got an error, although not every transport says which. */
const promptErrorMs = 500;

export const refusal: ElementFailure = { cause: 'refused' };
export const unexplainedFailure: ElementFailure = { cause: 'unexplained' };

/** @param hasTimedOut the caller has ended the attempt, and not the transport */
export function failureToConnect(
  association: Association,
  waitedMs: number,
  hasTimedOut: boolean,
): ElementFailure {
  const isRefused = association.wasRefused === true || (!hasTimedOut && waitedMs < promptErrorMs);
  return isRefused ? refusal : { cause: 'connect-timeout', waitedMs };
}

/** The failure of an association that was up. */
export function failureOfConnection(association: Association, reason: FailoverReason): ElementFailure {
  if (reason === 'requested' || reason === 'silent') return unexplainedFailure;
  return reason === 'lost' && association.wasReset !== true ? { cause: 'silence' } : refusal;
}
