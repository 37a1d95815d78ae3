import type { Host } from '@rserpool/pool-engine';
import { noOutages } from '../src/availability/outages.ts';
import type { CallTableEvents } from '../src/sessions/call-table.ts';
import type { DispatcherHost } from '../src/sessions/protocol.ts';

/** What a protocol needs around it: an active dispatcher without any network, but for what is given. */
export function testHost(base: Host, given: Partial<DispatcherHost>): DispatcherHost {
  const defaults: Omit<DispatcherHost, keyof Host> = {
    dateMs: () => base.nowMs(),
    isActive: () => true,
    mayLackCalls: () => false,
    addressState: () => 'own',
    isAllowed: () => true,
    isExempt: () => false,
    isTrunk: () => false,
    sendSip: () => undefined,
    flowTo: (peer) => peer,
    isConnected: () => false,
    takePorts: () => undefined,
    findServers: (onFound) => onFound([]),
    knownServers: () => [],
    isDead: () => false,
    outagesOf: () => noOutages,
    probeSoon: () => undefined,
    lookUp: (_uri, onFound) => onFound(undefined),
  };
  return Object.assign(base, defaults, given);
}

export const noEvents: CallTableEvents = {
  onCall: () => undefined,
  onCallGone: () => undefined,
  onPortsFree: () => undefined,
};
