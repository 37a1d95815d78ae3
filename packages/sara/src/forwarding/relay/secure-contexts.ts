import { createSecureContext } from 'node:tls';
import type { SecureContext, SecureContextOptions } from 'node:tls';
import type { DataPlaneOptions } from '../data-plane.ts';

/**
 * Gives each new TLS connection the latest certificate. Open connections keep theirs.
 * @throws Error if the first certificate is none
 */
export function secureContexts(given: NonNullable<DataPlaneOptions['sipTls']>): () => SecureContext {
  const read = (): SecureContextOptions => (typeof given === 'function' ? given() : given);
  let options = read();
  let context = createSecureContext(options);
  return () => {
    if (read() !== options) context = createSecureContext((options = read()));
    return context;
  };
}
