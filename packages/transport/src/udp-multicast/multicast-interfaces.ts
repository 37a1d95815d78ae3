import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { TransportError } from '@rserpool/pool-engine';
import type { IpAddress } from '@rserpool/wire';

type Family = 'IPv4' | 'IPv6';

/** A network interface for multicast. */
export interface MulticastInterface {
  readonly name: string;
  /** Its address in the address family of the group. */
  readonly address: IpAddress;
}

export interface MulticastInterfaces {
  readonly found: readonly MulticastInterface[];
  /** address-not-available, if a chosen interface does not exist, or if there is none. */
  readonly lack: TransportError | undefined;
}

export function familyOf(address: IpAddress): Family {
  return isIP(address) === 6 ? 'IPv6' : 'IPv4';
}

/** The name of an interface for Node.js: its IPv4 address, or '::' with its name as the zone. */
export function multicastName({ name, address }: MulticastInterface): string {
  return familyOf(address) === 'IPv4' ? address : `::%${name}`;
}

/**
 * Finds the interfaces that are active now, and have an address of the family.
 * @param chosen names ('eth0') or addresses of interfaces. Default: all except loopback, or loopback if there are no others
 * @throws the error of the system if it cannot list them, which takes a file descriptor
 */
export function multicastInterfaces(family: Family, chosen?: readonly string[]): MulticastInterfaces {
  const present = Object.entries(networkInterfaces()).flatMap(([name, addresses]) =>
    (addresses ?? [])
      .filter((entry) => entry.family === family)
      .map(({ address, internal }) => ({ name, address, internal })),
  );
  const lackOf = (text: string): TransportError =>
    new TransportError('address-not-available', `multicast: ${text}`);
  if (chosen !== undefined) {
    const find = (wanted: string): MulticastInterface | undefined =>
      present.find(({ name, address }) => name === wanted || address === wanted);
    const missing = chosen.find((wanted) => find(wanted) === undefined);
    const known = present.map(({ name, address }) => `${name} ${address}`).join(', ');
    return {
      found: chosen.flatMap((wanted) => find(wanted) ?? []),
      lack:
        missing === undefined
          ? undefined
          : lackOf(`no interface ${missing} for ${family}; available: ${known}`),
    };
  }
  // One address for each interface is enough, because it serves only as a name.
  const oneOfEach = present.filter(
    ({ name }, index) => present.findIndex((other) => other.name === name) === index,
  );
  const external = oneOfEach.filter(({ internal }) => !internal);
  const found = external.length > 0 ? external : oneOfEach;
  if (found.length > 0) return { found, lack: undefined };
  return {
    found,
    lack: lackOf(
      `no interface has an ${family} address; configure one, or use a group of the other IP version`,
    ),
  };
}
