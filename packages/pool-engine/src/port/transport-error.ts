/** Every code that a TransportError can have. */
export const transportErrorCodes = [
  /** Another socket uses the address and port. */
  'address-in-use',
  /** The address does not belong to this machine. */
  'address-not-available',
  /** The operating system does not allow it. */
  'permission-denied',
  /** The transport does not support this, or is not configured for it. */
  'unsupported',
  /** An argument is invalid. */
  'invalid-argument',
  /** The message is empty or too large. */
  'message-size',
  /** Something is missing on this machine: a kernel module, an optional package, or support by the operating system. */
  'unavailable',
  /** Any other failure of the operating system; see `cause`. */
  'failed',
] as const;

export type TransportErrorCode = (typeof transportErrorCodes)[number];

/** The error class of all transports. Failures of associations are not thrown but reported by onDown. */
export class TransportError extends Error {
  readonly code: TransportErrorCode;

  constructor(code: TransportErrorCode, message: string, options?: { cause: unknown }) {
    super(message, options);
    this.name = 'TransportError';
    this.code = code;
  }
}
