import { hashOf } from '@rserpool/pool-engine';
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
