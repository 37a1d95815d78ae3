// A loopback address means another program on every machine, so it must not leave its own.
import { CauseCode, printable, textFromBytes } from '@rserpool/wire';
import type {
  ErrorCause,
  IpAddress,
  MessageTransport,
  PoolElementParameter,
  Transport,
} from '@rserpool/wire';
import { addressesOf, isLoopback } from '../port/addresses.ts';
import type { AddressedHost } from '../port/addresses.ts';

/** The two ends of a connection. */
export interface Ends {
  readonly local: MessageTransport | undefined;
  readonly remote: MessageTransport;
}

/**
 * Whether the other end of a connection runs on this machine. It may have come by a network address. All its addresses must be
 * ours, since every machine with Docker has 172.17.0.1.
 * @param ownAddresses the machine's, as far as they are known
 */
export function isFromThisMachine({ local, remote }: Ends, ownAddresses: readonly IpAddress[] = []): boolean {
  return remote.addresses.every(
    (address) => isLoopback(address) || ownAddresses.includes(address) || local?.addresses.includes(address),
  );
}

/**
 * The addresses that the peer of a connection may register: those that the connection comes from, and all addresses of this machine if
 * the peer runs here.
 */
export function addressesBehind(ends: Ends, host: AddressedHost): readonly IpAddress[] {
  const { addresses } = ends.remote;
  const own = host.ownAddresses();
  return isFromThisMachine(ends, own) ? [...new Set([...addresses, ...own])] : addresses;
}

export function hasLoopback(transport: Transport): boolean {
  return addressesOf(transport).some(isLoopback);
}

/** The transport as another machine may learn it; undefined if it has only loopback addresses. */
export function withoutLoopback<T extends Transport>(transport: T): T | undefined {
  if (!hasLoopback(transport)) return transport;
  const addresses = addressesOf(transport).filter((address) => !isLoopback(address));
  return addresses.length === 0 ? undefined : { ...transport, addresses };
}

/** The element as another machine may learn it; undefined if it listens only on loopback. */
export function elementWithoutLoopback(element: PoolElementParameter): PoolElementParameter | undefined {
  const userTransport = withoutLoopback(element.userTransport);
  if (userTransport === element.userTransport) return element;
  return userTransport && { ...element, userTransport };
}

/** The data of the cause "unknown pool handle" when the pool has elements, but none that the asker can reach. */
export const onlyLoopbackText =
  "its servers listen only on loopback of another machine; let them listen on the network, and give them a registrar's network address";

const maxReasonCharacters = 500;

/** What a registrar says about a pool that it calls unknown. RFC 5354 section 3.12.11 gives the cause no data; ours may say why. */
export function unknownPoolReason(causes: readonly ErrorCause[]): string | undefined {
  const cause = causes.find(({ code, data }) => code === CauseCode.unknownPoolHandle && data.length > 0);
  const text = cause && textFromBytes(cause.data);
  return text && printable(text.slice(0, maxReasonCharacters));
}
