import { addressesOf, defaultRegistrarLimits, denialIn, isLoopback, isWildcard } from '@rserpool/core';
import type { Place, PoolElementState } from '@rserpool/core';
import { CauseCode, poolHandle } from '@rserpool/wire';
import type { ErrorCause, IpAddress, MessageTransport } from '@rserpool/wire';
import { addressText, lookUpHost, parseAddress } from './address.ts';
import { ErrorCode } from './rserpool-error.ts';
import type { Obstacle } from './waiting.ts';
import { denied } from './waiting.ts';

/**
 * Where to listen so that these registrars can connect: on loopback if all of them run on this machine, else on all
 * interfaces.
 */
export async function listenAddressFor(registrars: readonly Place[]): Promise<IpAddress> {
  const addresses = (await Promise.all(registrars.map(addressesNow))).flat();
  const elsewhere = addresses.find((address) => !isLoopback(address));
  const isIpv6 = (elsewhere ?? addresses[0])?.includes(':') === true;
  if (addresses.length > 0 && elsewhere === undefined) return isIpv6 ? '::1' : '127.0.0.1';
  return isIpv6 ? '::' : '0.0.0.0';
}

/** A name that is still unknown may turn out to be any machine. */
async function addressesNow(place: Place): Promise<readonly IpAddress[]> {
  if (typeof place !== 'string') return place.addresses;
  const { hosts } = parseAddress(place, 'registrars');
  const found = hosts.map((host) => lookUpHost(host, 'registrars').catch(() => ['0.0.0.0']));
  return (await Promise.all(found)).flat();
}

/**
 * The default ASAP addresses are those that users connect to. They don't work if registrars elsewhere would have to
 * reach a loopback address, or if IPv6 would have to reach 0.0.0.0; a host name may resolve to either.
 */
export async function asapAddresses(
  { addresses }: MessageTransport,
  registrars: readonly Place[],
): Promise<readonly IpAddress[]> {
  const needed = await listenAddressFor(registrars);
  if (!isWildcard(needed) || !addresses.some((address) => isLoopback(address) || isWildcard(address)))
    return addresses;
  return registrars.some((place) => typeof place === 'string') ? ['0.0.0.0', '::'] : [needed];
}

/** Explains the causes that users can do something about. The registrar's log has the others. */
const explanations: Readonly<Partial<Record<number, string>>> = {
  [CauseCode.inconsistentPolicy]:
    'the pool has another policy, and all elements of a pool must name the same',
  [CauseCode.nonUniquePoolElementId]: 'another element of the pool has this elementId',
};

/** Says why a registrar refuses a registration. */
export function refusal(causes: readonly ErrorCause[], state: PoolElementState, pool: string): Obstacle {
  const denial = denialIn(causes);
  if (denial !== undefined) return denied(denial);
  const texts = causes.map(({ code }) => {
    const name = Object.entries(CauseCode).find(([, value]) => value === code)?.[0];
    const text = name ?? `cause 0x${code.toString(16)}`;
    const explanation =
      code === CauseCode.invalidValues ? (aboutName(pool) ?? aboutAddresses(state)) : explanations[code];
    return explanation === undefined ? text : `${explanation} (${text})`;
  });
  return {
    code: ErrorCode.registrationRejected,
    event: 'the registrar refused',
    text: texts.join(', ') || 'no cause given',
  };
}

function aboutName(pool: string): string | undefined {
  const { maxPoolHandleBytes } = defaultRegistrarLimits;
  const { length } = poolHandle(pool);
  if (length <= maxPoolHandleBytes) return undefined;
  return `the pool's name has ${length} bytes, and a registrar takes ${maxPoolHandleBytes} unless its limits say otherwise`;
}

/** A registrar accepts only addresses that the element's own association uses (RFC 5352 section 2.2.1). */
function aboutAddresses({ home, homeReachedFrom, userTransport }: PoolElementState): string | undefined {
  if (home === undefined || homeReachedFrom === undefined) return undefined;
  const registered = addressesOf(userTransport);
  const seen = homeReachedFrom.addresses;
  const hasSessions = 'use' in userTransport && userTransport.use === 'data-control';
  const everywhere = seen[0]?.includes(':') === true ? '[::]' : '0.0.0.0';
  const remedy = !hasSessions
    ? `name one of these in the option 'service', or no host`
    : seen.some((address) => registered.includes(address))
      ? `if addresses are translated between the two, set 'advertise.users' to where users reach this element`
      : `leave out the option 'listen', or set it to '${everywhere}:0'`;
  return (
    `the element wants users to connect to ${registered.join(', ')}, but reaches the registrar at ` +
    `${addressText(home)} from ${seen.join(', ')}, and a registrar takes only addresses that it sees; ${remedy}`
  );
}
