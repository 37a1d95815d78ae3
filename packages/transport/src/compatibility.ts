// Names of the first release. docs/reference/older-releases.md lists them.
export {
  /** @deprecated Import it from `@rserpool/core`. */
  messageOverheadBytes,
  /** @deprecated Import it from `@rserpool/core`. */
  TransportError,
  /** @deprecated Import it from `@rserpool/core`. */
  type TransportErrorCode,
  /** @deprecated Import it from `@rserpool/core`. */
  transportErrorCodes,
} from '@rserpool/core';
export {
  /** @deprecated Transports throw a `TransportError` themselves. */
  transportErrorOf,
} from './transport-error-of.ts';
