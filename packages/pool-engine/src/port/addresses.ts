import type { IpAddress, MessageTransport, Transport } from '@rserpool/wire';
import type { Host } from './host.ts';

/** The host of an engine that tells others how to reach this machine. */
export interface AddressedHost extends Host {
  /**
   * The machine's current addresses, without loopback and link-local ones. The address that most others can reach comes
   * first.
   */
  ownAddresses(): readonly IpAddress[];
}

/** Whether an endpoint with this address listens on all addresses of its machine. */
export function isWildcard(address: IpAddress): boolean {
  return address === '0.0.0.0' || address === '::';
}

export function isLoopback(address: IpAddress): boolean {
  return address === '::1' || address.startsWith('127.');
}

/**
 * Replaces a wildcard address of a local endpoint, for telling a peer how to reach it: by the addresses from which this
 * machine reaches that peer. Loopback addresses mean something else on every other machine, so a peer on this machine
 * is told the machine's other addresses, if there are any. Endpoints without a wildcard stay unchanged.
 * @param local this side of the association with the peer; undefined if there is none
 */
export function reachableTransport<T extends Transport>(
  endpoint: T,
  local: MessageTransport | undefined,
  host: AddressedHost,
): T {
  if (endpoint.protocol === 'opaque' || !endpoint.addresses.some(isWildcard)) return endpoint;
  const { protocol, addresses: listensAt } = endpoint;
  const isServed = (address: IpAddress): boolean =>
    !isWildcard(address) && (listensAt.includes('::') || !address.includes(':')); // :: accepts IPv4 too
  const towardsPeer = local?.addresses.filter(isServed) ?? [];
  const beyondMachine = towardsPeer.filter((address) => !isLoopback(address));
  const candidates = [beyondMachine, host.ownAddresses().filter(isServed), towardsPeer];
  const addresses = candidates.find(({ length }) => length > 0);
  if (addresses === undefined) return endpoint;
  return { ...endpoint, addresses: protocol === 'sctp' ? addresses : addresses.slice(0, 1) };
}

/** The IP addresses of a transport; empty for a transport that only the application understands. */
export function addressesOf(transport: Transport): readonly IpAddress[] {
  return transport.protocol === 'opaque' ? [] : transport.addresses;
}

/** Whether an endpoint has an address of the IP version of one of these addresses. `::` accepts IPv4 too. */
export function sharesIpVersion(endpoint: Transport, addresses: readonly IpAddress[]): boolean {
  return addressesOf(endpoint).some(
    (own) => own === '::' || addresses.some((other) => own.includes(':') === other.includes(':')),
  );
}

/** Whether two lists of addresses have an address in common. */
export function shareAddress(one: readonly IpAddress[], other: readonly IpAddress[]): boolean {
  return one.some((address) => other.includes(address));
}

/**
 * Whether two lists of addresses can belong to the same machine: the shorter list must be part of the longer one. One
 * common address is not enough, since every machine with Docker has 172.17.0.1.
 */
export function sameMachine(one: readonly IpAddress[], other: readonly IpAddress[]): boolean {
  const [fewer, more] = one.length < other.length ? [one, other] : [other, one];
  return fewer.length > 0 && fewer.every((address) => more.includes(address));
}

/** Whether two transports name the same endpoint, for example a known registrar and a configured one. */
export function sameEndpoint(one: MessageTransport, other: MessageTransport): boolean {
  return (
    one.protocol === other.protocol && one.port === other.port && sameMachine(one.addresses, other.addresses)
  );
}

/** Whether a transport names an endpoint of this process. */
export function isOwnEndpoint(
  endpoints: readonly MessageTransport[],
  { protocol, port, addresses }: MessageTransport,
  host: AddressedHost,
): boolean {
  const isHere = (address: IpAddress): boolean =>
    isLoopback(address) || host.ownAddresses().includes(address);
  return endpoints.some((own) =>
    own.addresses.some(isWildcard)
      ? own.protocol === protocol && own.port === port && addresses.every(isHere)
      : sameEndpoint(own, { protocol, port, addresses, use: own.use }),
  );
}

/**
 * Where to reach a registrar that describes itself as `described` and sent its message from `source`. Other addresses
 * are ignored, because nobody should be able to make us connect to a third party.
 */
export function credibleTransport(
  described: MessageTransport,
  source: readonly IpAddress[],
): MessageTransport {
  const heard = described.addresses.filter((address) => source.includes(address));
  return { ...described, addresses: heard.length > 0 ? heard : source };
}

/**
 * A registrar that listens on all addresses may not know which of them others can reach. Its wildcard is replaced by
 * the addresses that its message came from.
 */
export function withoutWildcard(described: MessageTransport, source: readonly IpAddress[]): MessageTransport {
  if (!described.addresses.some(isWildcard)) return described;
  return { ...described, addresses: described.protocol === 'sctp' ? source : source.slice(0, 1) };
}

/** A transport as a key for maps. It does not depend on the order of the addresses. */
export function transportKey(transport: MessageTransport): string {
  return `${transport.protocol} ${transport.port} ${[...transport.addresses].sort().join(' ')}`;
}
