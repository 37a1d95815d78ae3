import { CauseCode, encodeTransport, idText } from '@rserpool/wire';
import type {
  ErrorCause,
  IpAddress,
  MessageTransport,
  PoolElementParameter,
  Transport,
} from '@rserpool/wire';
import { addressesBehind } from '../../access/loopback.ts';
import type { Ends } from '../../access/loopback.ts';
import { addressesOf, isLoopback, shareAddress } from '../../port/addresses.ts';
import type { AddressedHost } from '../../port/addresses.ts';

/** The transports of a registration that can be used. */
export type AddressCheck =
  | { readonly ok: true; readonly userTransport: Transport; readonly asapTransport: MessageTransport }
  | { readonly ok: false; readonly cause: ErrorCause; readonly text: string };

/**
 * RFC 5352 section 2.2.1 requires an element's addresses to be a subset of its association's, for any user transport.
 * Other addresses are dropped, and if none is left, the value is invalid. By rule 4 of section 3.1 the ASAP transport
 * is the source of the registration. If the element names an endpoint at the same addresses itself, that one is used
 * instead, because nobody listens on the source port of a TCP connection.
 */
export function checkAddresses(element: PoolElementParameter, ends: Ends, host: AddressedHost): AddressCheck {
  const { remote } = ends;
  const allowed = addressesBehind(ends, host);
  const userTransport = restricted(element.userTransport, allowed);
  if (userTransport === undefined) {
    // Behind a sidecar or NAT the element cannot know where it seems to come from. Only our own have a description, and expect this.
    const seen = element.description === undefined ? [] : encodeTransport(remote);
    const data = Uint8Array.of(...encodeTransport(element.userTransport), ...seen);
    return {
      ok: false,
      cause: { code: CauseCode.invalidValues, data },
      text:
        `registration of server ${idText(element.elementId)}: expected user transport addresses out of ` +
        `${allowed.join(', ')}, got ${addressesOf(element.userTransport).join(', ')}`,
    };
  }
  const { asapTransport } = element;
  const named =
    asapTransport !== undefined && shareAddress(asapTransport.addresses, allowed)
      ? { ...asapTransport, addresses: common(asapTransport.addresses, allowed) }
      : sourceEndpoint(remote, userTransport);
  return { ok: true, userTransport, asapTransport: named };
}

/** An SCTP association within this machine shows only one of the networks in which other registrars can call the element. */
function sourceEndpoint(remote: MessageTransport, userTransport: Transport): MessageTransport {
  if (remote.protocol !== 'sctp' || remote.addresses.some(isLoopback)) return remote;
  const further = addressesOf(userTransport).filter((address) => !remote.addresses.includes(address));
  return further.length === 0 ? remote : { ...remote, addresses: [...remote.addresses, ...further] };
}

/** The transport without foreign addresses; undefined if none is left. */
function restricted(transport: Transport, allowed: readonly IpAddress[]): Transport | undefined {
  if (transport.protocol === 'opaque') return transport;
  const addresses = common(transport.addresses, allowed);
  if (addresses.length === 0) return undefined;
  return addresses.length === transport.addresses.length ? transport : { ...transport, addresses };
}

function common(addresses: readonly IpAddress[], allowed: readonly IpAddress[]): readonly IpAddress[] {
  return addresses.filter((address) => allowed.includes(address));
}
