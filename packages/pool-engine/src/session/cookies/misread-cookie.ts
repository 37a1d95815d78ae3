import { sealedHeaderOf } from './sealed-header.ts';

export const misreadCookieText =
  "a server without keys, such as RSPLIB's, has taken the session's encrypted cookie for the state itself, and has worked with a wrong state; set cookies: 'plain' at all servers of the pool until that one is replaced";

/**
 * Whether an element has taken a sealed cookie for a plain state, as the first new state that it saves shows. An element with the key
 * seals that with a new sequence number. One without keys sends no header, or the same one if it has only changed the rest.
 */
export function wasMisread(echoed: Uint8Array, next: Uint8Array): boolean {
  const before = sealedHeaderOf(echoed);
  if (before === undefined) return false;
  const after = sealedHeaderOf(next);
  return after === undefined || (after.sessionId === before.sessionId && after.sequence === before.sequence);
}
