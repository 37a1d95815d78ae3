import { networkInterfaces } from 'node:os';
import { TransportError } from '@rserpool/core';
import type { IpAddress } from '@rserpool/wire';

/** A network interface for multicast. */
export interface MulticastInterface {
  readonly name: string;
  /** Its address in the address family of the group. */
  readonly address: IpAddress;
}

/**
 * Finds active interfaces with an address of the family.
 * @param chosen names ('eth0') or addresses of interfaces. Default: all except loopback, or loopback if there are no others
 * @throws TransportError address-not-available if a chosen one does not exist, or if there is none
 */
export function multicastInterfaces(
  family: 'IPv4' | 'IPv6',
  chosen?: readonly string[],
): readonly MulticastInterface[] {
  const present = Object.entries(networkInterfaces()).flatMap(([name, addresses]) =>
    (addresses ?? [])
      .filter((entry) => entry.family === family)
      .map(({ address, internal }) => ({ name, address, internal })),
  );
  if (chosen !== undefined) {
    return chosen.map((wanted) => {
      const found = present.find(({ name, address }) => name === wanted || address === wanted);
      if (found !== undefined) return found;
      const known = present.map(({ name, address }) => `${name} ${address}`).join(', ');
      throw new TransportError(
        'address-not-available',
        `multicast: no interface ${wanted} for ${family}; available: ${known}`,
      );
    });
  }
  // One address for each interface is enough, because it serves only as a name.
  const oneOfEach = present.filter(
    ({ name }, index) => present.findIndex((other) => other.name === name) === index,
  );
  const external = oneOfEach.filter(({ internal }) => !internal);
  const found = external.length > 0 ? external : oneOfEach;
  if (found.length === 0)
    throw new TransportError(
      'address-not-available',
      `multicast: no interface has an ${family} address; configure one, or use a group of the other IP version`,
    );
  return found;
}
