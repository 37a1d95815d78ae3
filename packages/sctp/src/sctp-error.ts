/** Everything that this package throws or rejects with. */
export type SctpErrorCode =
  /** An empty user message. */
  | 'message-empty'
  /** A user message above `maxSentMessageBytes`. */
  | 'message-too-large'
  /** A stream that the association does not have. */
  | 'stream-out-of-range'
  /** The endpoint has an association with that peer: SCTP has one between two endpoints. */
  | 'already-connected'
  /** An option outside of its range. */
  | 'invalid-argument'
  /** The endpoint or association has ended. */
  | 'closed'
  /** The association could not be set up. */
  | 'unreachable'
  /** The association was aborted or lost. */
  | 'aborted'
  /** The SCTP port or UDP port is already bound. */
  | 'address-in-use'
  /** An address that this machine does not have. */
  | 'address-not-available'
  /** The system refused a socket for another reason. */
  | 'socket-failed';

/** Why a call failed: a mistake of the application, or the end of its association. */
export class SctpError extends Error {
  override readonly name = 'SctpError';
  readonly code: SctpErrorCode;

  constructor(code: SctpErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
