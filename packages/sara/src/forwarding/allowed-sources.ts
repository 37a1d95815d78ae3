import { BlockList, isIP } from 'node:net';

/**
 * Makes a test of whether an IP address is in one of these networks. Without a list, all are.
 * @param networks such as `192.0.2.0/24`, or single addresses
 * @throws Error that names the one which is neither
 */
export function sourceTest(networks: readonly string[] | undefined): (host: string) => boolean {
  if (networks === undefined) return () => true;
  const familyOf = (host: string): 'ipv4' | 'ipv6' => (host.includes(':') ? 'ipv6' : 'ipv4');
  const allowed = new BlockList();
  for (const network of networks) {
    const [, host = '', prefix] = /^\[?([^/\]]+)\]?(?:\/(\d+))?$/.exec(network.trim()) ?? [];
    const bits = isIP(host) === 6 ? 128 : 32;
    if (isIP(host) === 0 || Number(prefix) > bits)
      throw new Error(`expected an IP address or a network such as 192.0.2.0/24, got '${network}'`);
    allowed.addSubnet(host, Number(prefix ?? bits), familyOf(host));
  }
  return (host) => allowed.check(host, familyOf(host));
}
