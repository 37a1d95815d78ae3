import { BlockList, isIP } from 'node:net';

/**
 * Makes a test of whether an IP address is in one of these networks. Text that is not an address is in none.
 *
 * An IPv4 address and its IPv4-mapped form are the same address, so `::/0` contains all of IPv4 too. Zones, such as `%eth0`, and the
 * host bits of a network are ignored.
 * @param networks such as `192.0.2.0/24`, or single addresses. An IPv6 address may be in brackets
 * @param invalid makes the error that is thrown for an entry that is neither
 */
export function withinNetworks(
  networks: readonly string[],
  invalid: (problem: string) => Error = (problem) => new Error(problem),
): (address: string) => boolean {
  const list = new BlockList();
  for (const network of networks) {
    const [, address = '', prefix] = /^\s*\[?([^/\]\s]+)\]?(?:\/(\d+))?\s*$/.exec(network) ?? [];
    const addressBits = familyOf(address) === 'ipv6' ? 128 : 32;
    const prefixBits = Number(prefix ?? addressBits);
    if (isIP(address) === 0 || prefixBits > addressBits)
      throw invalid(`expected an IP address or a network such as 192.0.2.0/24, got '${network}'`);
    list.addSubnet(address, prefixBits, familyOf(address));
  }
  return (address) => list.check(address, familyOf(address));
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return address.includes(':') ? 'ipv6' : 'ipv4';
}
