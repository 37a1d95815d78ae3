import { isLoopback } from '../port/address-scope.ts';
import { SctpError } from '../sctp-error.ts';

const ipv4HeaderBytes = 20;
const ipv6HeaderBytes = 40;
/**
 * The size that IPv6 and tunnels always carry (RFC 8200 section 5). If a firewall drops ICMP, larger packets can disappear in a tunnel without
 * any error.
 */
export const leastMtuBytes = 1_280;
/** The size of Ethernet packets. Loopback has no tunnels, and larger packets cost less per byte. */
const loopbackMtuBytes = 1_500;

/** What path MTU discovery tries: VPNs, WireGuard, VXLAN, PPPoE, Ethernet, jumbo frames with and without a tunnel, and loopback. */
export const commonMtusBytes = [1_380, 1_420, 1_450, 1_492, 1_500, 8_896, 9_000, 16_000];

/** @throws SctpError invalid-argument */
export function checkMtu(mtuBytes: number | undefined): void {
  if (mtuBytes === undefined) return;
  if (Number.isInteger(mtuBytes) && mtuBytes >= leastMtuBytes && mtuBytes <= 0xffff) return;
  throw new SctpError(
    'invalid-argument',
    `mtuBytes: expected an integer from ${leastMtuBytes} to 65535, got ${mtuBytes}`,
  );
}

/**
 * The largest SCTP packet to an address.
 * @param mtuBytes the largest IP packet; undefined: 1,280 bytes, and 1,500 on loopback
 * @param otherHeaderBytes between the IP header and SCTP's
 */
export function maxPacketBytes(
  address: string,
  mtuBytes: number | undefined,
  otherHeaderBytes: number,
): number {
  const wholeBytes = mtuBytes ?? (isLoopback(address) ? loopbackMtuBytes : leastMtuBytes);
  const availableBytes =
    wholeBytes - (address.includes(':') ? ipv6HeaderBytes : ipv4HeaderBytes) - otherHeaderBytes;
  return availableBytes - (availableBytes % 4); // chunks are padded to 4 bytes
}
