import { TransportError } from '@rserpool/pool-engine';
import type { TransportErrorCode } from '@rserpool/pool-engine';

const codesOfSystemErrors: Readonly<Partial<Record<string, TransportErrorCode>>> = {
  EADDRINUSE: 'address-in-use',
  EADDRNOTAVAIL: 'address-not-available',
  EAFNOSUPPORT: 'address-not-available',
  EACCES: 'permission-denied',
  EPERM: 'permission-denied',
};

/** Converts an error of Node's sockets, which becomes the `cause`. @param action what has failed, for the message */
export function transportErrorOf(action: string, cause: unknown): TransportError {
  const systemCode = cause instanceof Error && 'code' in cause ? String(cause.code) : '';
  const text = cause instanceof Error ? cause.message : String(cause);
  return new TransportError(codesOfSystemErrors[systemCode] ?? 'failed', `${action}: ${text}`, { cause });
}
