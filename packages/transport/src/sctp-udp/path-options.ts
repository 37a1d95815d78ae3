import { BlockList, isIP } from 'node:net';
import { TransportError } from '@rserpool/pool-engine';
import { multipathModes } from '@rserpool/sctp';
import type { MultipathMode } from '@rserpool/sctp';
import type { OwnSctpTransportOptions } from './own-sctp-transport.ts';

/** How this side sends where an association has several paths. */
export interface PathOptions {
  /** Sends over all paths at once; true means 'lia'. Default: one path at a time. */
  readonly multipath?: boolean | MultipathMode;
  /** Addresses or CIDR prefixes. A path from or to one of them gets data only while no other works. */
  readonly backupNetworks?: readonly string[];
}

/** @throws TransportError invalid-argument */
export function pathUseOf({
  multipath = false,
  backupNetworks = [],
}: PathOptions): Pick<OwnSctpTransportOptions, 'multipath' | 'isBackup'> {
  const mode = multipath === true ? 'lia' : multipath === false ? 'off' : multipath;
  if (!multipathModes.includes(mode))
    throw new TransportError(
      'invalid-argument',
      `multipath: expected true, false or one of ${multipathModes.join(', ')}, got '${mode}'`,
    );
  if (backupNetworks.length === 0) return { multipath: mode };
  const networks = new BlockList();
  for (const text of [backupNetworks].flat()) addNetwork(networks, text);
  return { multipath: mode, isBackup: (address) => networks.check(address, familyOf(address)) };
}

function addNetwork(networks: BlockList, text: string): void {
  const [, address = '', prefix] = /^([^/]+)(?:\/(\d+))?$/.exec(text) ?? [];
  const addressBits = familyOf(address) === 'ipv6' ? 128 : 32;
  const prefixBits = Number(prefix ?? addressBits);
  if (isIP(address) === 0 || prefixBits > addressBits)
    throw new TransportError(
      'invalid-argument',
      `backupNetworks: expected an IP address or a prefix such as 10.2.0.0/16, got '${text}'`,
    );
  networks.addSubnet(address, prefixBits, familyOf(address));
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return address.includes(':') ? 'ipv6' : 'ipv4';
}
