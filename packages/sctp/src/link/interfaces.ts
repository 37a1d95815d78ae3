import { networkInterfaces } from 'node:os';
import { withinNetworks } from '@rserpool/runtime/networks';
import { isLinkLocal } from '../port/address-scope.ts';

export interface InterfaceAddress {
  readonly address: string;
  /** With the length of its network's prefix; null if the netmask is no prefix. */
  readonly cidr: string | null;
}

/** All but link-local addresses. @returns undefined if the system cannot list them now: that takes a file descriptor */
export function readInterfaces(): readonly InterfaceAddress[] | undefined {
  try {
    return Object.values(networkInterfaces())
      .flatMap((entries) => entries ?? [])
      .filter(({ address }) => !isLinkLocal(address));
  } catch {
    return undefined;
  }
}

const networks = new WeakMap<InterfaceAddress, (address: string) => boolean>();

/** Whether an interface reaches the address without a router. */
export function isOnNetwork(own: InterfaceAddress, address: string): boolean {
  if (own.cidr === null || own.address.includes(':') !== address.includes(':')) return false;
  let contains = networks.get(own);
  if (contains === undefined) {
    contains = withinNetworks([own.cidr]);
    networks.set(own, contains);
  }
  return contains(address);
}
