import { addressText } from '../sessions/address.ts';
import type { SipServer } from '../sessions/call.ts';

export const affinities = ['callee', 'caller'] as const;
export type Affinity = (typeof affinities)[number];

/**
 * The servers in an order that depends only on a name and their addresses (rendezvous hashing). Every dispatcher finds the
 * same one, also after a restart, and a server that comes or goes moves only its own names.
 */
export function orderedFor(name: string, servers: readonly SipServer[]): readonly SipServer[] {
  const weightOf = (server: SipServer): number => hashOf(`${addressText(server)} ${name}`);
  return servers.toSorted((one, other) => weightOf(other) - weightOf(one));
}

/** FNV-1a, stirred at the end so that names that differ in their last digit spread too. Releases must agree on it. */
export function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  return Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35) >>> 0;
}
