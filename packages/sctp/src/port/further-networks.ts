/*
 * Two machines that share several networks find them in the handshake. An INIT must not simply name all addresses: nobody else reaches those of
 * bridges and VPNs. So it offers them in a parameter that other stacks skip. The responder takes those on networks to which it is attached too,
 * lists them in the same parameter of its INIT ACK, and names its own addresses there as usual. HEARTBEATs then confirm the paths.
 *
 * Other stacks name all their addresses in the INIT ACK. If we reach some of those from further addresses of ours, a second INIT names them.
 */
import { maxOfferedAddresses } from '../limits.ts';
import { announcedTo, canReach, isLoopback } from './address-scope.ts';
import type { PacketLink } from './packet-link.ts';

/** Our addresses on other networks than those that the INIT names. */
export function offeredAddresses(link: PacketLink, named: readonly string[]): readonly string[] {
  const [first] = named;
  if (link.isWildcard !== true || first === undefined || isLoopback(first)) return [];
  return onePerNetwork(
    link,
    link.localAddresses.filter((address) => canReach(address, first)),
    named,
  ).slice(0, maxOfferedAddresses);
}

/**
 * The offered addresses that give another path.
 * @param used the addresses of both sides that the association has anyway
 */
export function takenAddresses(
  link: PacketLink,
  offered: readonly string[],
  used: readonly string[],
): readonly string[] {
  const { routes, localAddresses } = link;
  const isReached = (address: string): boolean =>
    routes?.isOwn(address) === false && localAddresses.includes(routes.neighbourOf?.(address) ?? '');
  return onePerNetwork(link, offered.filter(isReached), used);
}

/**
 * Our addresses from which the routes lead to those of an INIT ACK, but which the peer does not know.
 * @param source where the INIT ACK came from
 */
export function missingAddresses(
  link: PacketLink,
  source: string,
  peerAddresses: readonly string[],
  known: readonly string[],
): readonly string[] {
  const others = peerAddresses.filter(
    (address) =>
      address !== source &&
      link.routes?.isOwn(address) === false &&
      known.some((own) => canReach(own, address)),
  );
  if (link.isWildcard !== true || others.length === 0) return [];
  return announcedTo(link, [source, ...others], known[0]).filter((address) => !known.includes(address));
}

/** The first of the addresses on each network of this machine on which none of the used ones is. */
export function onePerNetwork(
  { routes }: PacketLink,
  addresses: readonly string[],
  used: readonly string[],
): string[] {
  const networks = new Set(used.map((address) => routes?.neighbourOf?.(address)));
  return addresses.filter((address) => {
    const network = routes?.neighbourOf?.(address);
    if (network === undefined || networks.has(network)) return false;
    networks.add(network);
    return true;
  });
}
