import { BlockList } from 'node:net';
import { networkInterfaces } from 'node:os';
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

const networks = new WeakMap<InterfaceAddress, BlockList>();

/** Whether an interface reaches the address without a router. */
export function isOnNetwork(own: InterfaceAddress, address: string): boolean {
  if (own.cidr === null || own.address.includes(':') !== address.includes(':')) return false;
  const family = address.includes(':') ? 'ipv6' : 'ipv4';
  let network = networks.get(own);
  if (network === undefined) {
    network = new BlockList();
    network.addSubnet(own.address, Number(own.cidr.split('/')[1]), family);
    networks.set(own, network);
  }
  return network.check(address, family);
}
