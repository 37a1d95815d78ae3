import { formatIpv6, isIpv4Mapped, parseIpv4, parseIpv6 } from '@rserpool/runtime/address-text';
import { SctpError } from '../sctp-error.ts';
import type { PacketLink } from './packet-link.ts';

/** IPv6 as RFC 5952 writes it; IPv4-mapped as IPv4. @throws SctpError invalid-argument for what is no IP address */
export function canonicalAddress(text: string): string {
  if (parseIpv4(text) >= 0) return text;
  if (text.includes(':') && text.includes('%'))
    throw new SctpError(
      'invalid-argument',
      `address: SCTP has no place for the interface of ${text}: use an address without %, or TCP`,
    );
  const groups = new Uint16Array(8);
  if (!parseIpv6(text, groups))
    throw new SctpError('invalid-argument', `address: expected an IP address, got ${JSON.stringify(text)}`);
  if (!isIpv4Mapped(groups)) return formatIpv6(groups);
  return [...groups.subarray(6)].flatMap((group) => [group >> 8, group & 0xff]).join('.');
}

/** Addresses that are valid only on this machine are not announced to others, and cannot reach them (RFC 9260 section 5.1.2). */
export function isLoopback(address: string): boolean {
  return address.startsWith('127.') || address === '::1';
}

export function isLinkLocal(address: string): boolean {
  return address.startsWith('169.254.') || /^fe[89ab]/.test(address);
}

/** Whether one machine, and only one, can have this address. */
export function isUnicast(address: string): boolean {
  if (address.includes(':')) return address !== '::' && !address.startsWith('ff');
  const first = Number.parseInt(address, 10);
  return first > 0 && first < 224;
}

/** Whether packets from one address can reach the other at all. */
export function canReach(localAddress: string, remoteAddress: string): boolean {
  return (
    isUnicast(remoteAddress) &&
    localAddress.includes(':') === remoteAddress.includes(':') &&
    isLoopback(localAddress) === isLoopback(remoteAddress) &&
    isLinkLocal(localAddress) === isLinkLocal(remoteAddress)
  );
}

/**
 * The addresses that we announce to a peer.
 * @param peerAddresses its known addresses, at least one
 * @param arrivedAt the address at which its packet arrived, which it knows already
 */
export function announcedTo(
  link: PacketLink,
  peerAddresses: readonly string[],
  arrivedAt?: string,
): readonly string[] {
  const [first = ''] = peerAddresses;
  const own = link.isWildcard === true ? sourcesTo(link, peerAddresses, arrivedAt) : link.localAddresses;
  const loopback = isLoopback(first);
  const linkLocal = isLinkLocal(first);
  return own.filter((address) => isLoopback(address) === loopback && (linkLocal || !isLinkLocal(address)));
}

/** How many addresses of a peer get a route lookup. Each costs a system call, and an INIT can name many. Of the others, only neighbours count. */
const maxAskedRoutes = 4;

/** Each once. */
function sourcesTo(
  link: PacketLink,
  peerAddresses: readonly string[],
  arrivedAt: string | undefined,
): readonly string[] {
  const { routes } = link;
  const [first = '', ...others] = new Set(peerAddresses);
  const sources = [
    arrivedAt ?? routes?.sourceTo(first),
    ...others.slice(0, maxAskedRoutes - 1).map((address) => routes?.sourceTo(address)),
    ...others
      .slice(maxAskedRoutes - 1)
      .map((address) => routes?.neighbourOf?.(address))
      .filter((own) => own !== undefined && link.localAddresses.includes(own)),
  ];
  return [...new Set(sources.filter((source) => source !== undefined))];
}

/**
 * The addresses from which a remote one can be reached. If some are on its network, only those: answers to any other would return over a second link,
 * and the path would need both.
 */
export function suitableSources(
  { routes }: PacketLink,
  remoteAddress: string,
  known: readonly string[],
): readonly string[] {
  const reaching = known.filter((address) => canReach(address, remoteAddress));
  const network = reaching.length > 1 ? routes?.neighbourOf?.(remoteAddress) : undefined;
  if (network === undefined) return reaching;
  const near = reaching.filter((address) => routes?.neighbourOf?.(address) === network);
  return near.length > 0 ? near : reaching;
}

/**
 * The source address for packets to an address: the one that the route uses, if the peer knows it. On loopback every address reaches every
 * other, but the route always names the first.
 * @param known the addresses of ours that the peer knows
 * @param turn otherwise paths use the suitable addresses in turn, so that they do not all depend on one
 */
export function sourceFor(
  link: PacketLink,
  remoteAddress: string,
  known: readonly string[],
  turn: number,
): string | undefined {
  const suitable = suitableSources(link, remoteAddress, known);
  if (suitable.length < 2) return suitable[0];
  const byRoute = isLoopback(remoteAddress) ? undefined : link.routes?.sourceTo(remoteAddress);
  return byRoute !== undefined && suitable.includes(byRoute) ? byRoute : suitable[turn % suitable.length];
}

/**
 * Leaves out addresses that this machine has too, because packets to them would never leave it. This does not apply to a peer on this machine, which
 * has only such addresses.
 * @param source where its packet came from. Default: none has arrived yet
 */
export function withoutOwn(
  { localAddresses, routes }: PacketLink,
  peerAddresses: readonly string[],
  source?: string,
): readonly string[] {
  const isOwn = (address: string): boolean => routes?.isOwn(address) ?? localAddresses.includes(address);
  const others = peerAddresses.filter((address) => !isOwn(address));
  const isHere = source === undefined ? others.length === 0 : isOwn(source);
  return isHere ? peerAddresses : others;
}

/** Whether it means all addresses of the machine. */
export function isWildcard(address: string): boolean {
  return address === '0.0.0.0' || address === '::';
}
