import { canonicalAddress, isLoopback, isWildcard } from '../port/address-scope.ts';
import { SctpError } from '../sctp-error.ts';
import { machine } from './machine.ts';

/** An address to bind. */
export interface LocalAddress {
  /** In canonical text (RFC 5952). */
  readonly address: string;
  /** It comes from a wildcard, so it is no error if it cannot be bound. */
  readonly optional: boolean;
}

/**
 * The addresses to bind, each once. 0.0.0.0 means all IPv4 addresses of this machine, and :: those of both families: first the ones that the
 * default routes use, loopback last. Link-local addresses are left out, because they need an interface, for which SCTP's address parameters
 * have no field.
 * @throws SctpError invalid-argument for what is no IP address, address-not-available when none is left
 */
export function localAddressesOf(wanted: readonly string[]): readonly LocalAddress[] {
  const found = new Map<string, LocalAddress>();
  for (const text of wanted) {
    const address = canonicalAddress(text);
    const meant = isWildcard(address)
      ? addressesFor(address).map((each) => ({ address: each, optional: true }))
      : [{ address, optional: false }];
    for (const each of meant) if (!found.has(each.address)) found.set(each.address, each);
  }
  if (found.size === 0)
    throw new SctpError(
      'address-not-available',
      `addresses: no interface of this machine has one for ${wanted.join(', ') || 'an empty list'}`,
    );
  return [...found.values()];
}

/** Whether a wildcard includes this address. */
export function standsFor(wildcard: string, address: string): boolean {
  return wildcard === '::' || !address.includes(':');
}

/** From the documentation's networks (RFC 5737, RFC 3849): packets to them take the default routes. */
const anywhere = ['203.0.113.1', '2001:db8::1'];

/** The addresses that a wildcard currently means: first those of the default routes, loopback last. */
export function addressesFor(wildcard: string): string[] {
  const outward = anywhere.map((address) => machine.sourceTo(address));
  const rank = (address: string): number => (isLoopback(address) ? 2 : outward.includes(address) ? 0 : 1);
  return machine.addresses
    .filter((address) => standsFor(wildcard, address))
    .sort((one, other) => rank(one) - rank(other));
}
