import {
  addressesOf,
  defaultRegistrarLimits,
  denialIn,
  isLoopback,
  isWildcard,
  policyFailureIn,
  shareAddress,
} from '@rserpool/core';
import type { Place, PoolElementState } from '@rserpool/core';
import { CauseCode, decodeTransports, poolHandle, printable, textFromBytes } from '@rserpool/wire';
import type { ErrorCause, IpAddress, MessageTransport, Transport } from '@rserpool/wire';
import { poolRulesOf } from '../compatibility/pool-rules.ts';
import type { SwitchOptions } from '../compatibility/switch.ts';
import { addressText, lookUpHost, parseAddress } from '../network/address.ts';
import { everywhereFor, staysHere } from '../network/announcements.ts';
import type { ClientOptions } from '../options/client-options.ts';
import type { Network } from '../network/network.ts';
import { ErrorCode } from '../rserpool-error.ts';
import type { Obstacle } from '../waiting.ts';
import { denied } from '../waiting.ts';
import type { Given } from '../options/check-options.ts';
import { fixedPort } from '../options/environment.ts';
import type { PoolElementOptions } from './pool-element-options.ts';

/** An endpoint of this machine that has not answered after this time counts as closed. */
const localAnswerMs = 1_000;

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

/**
 * The same for an element, which may also find its registrars by multicast. Those may run on any machine.
 * @param registrars the default one, unless the options name some
 */
export async function listenAddressOf(
  options: Pick<ClientOptions, 'announce' | 'registrars'> & SwitchOptions,
  registrars: readonly Place[],
  network: Network,
): Promise<IpAddress> {
  const { announce, registrars: named } = options;
  const isOnlyAnnounced = announce !== undefined && (named === undefined || named.length === 0);
  if (!isOnlyAnnounced || !poolRulesOf(options).announcedServerListensEverywhere)
    return listenAddressFor(registrars);
  const [local] = registrars;
  if (typeof local === 'object') {
    // Nothing is opened to the network for a pool that only this machine can see.
    if (staysHere(announce)) return listenAddressFor(registrars);
    if ((await answers(local, network)) && (await networkAddressesOf([local], network)).length === 0)
      return listenAddressFor(registrars);
  }
  return everywhereFor(announce);
}

/** The network addresses of this machine at which one of these registrars, known by a loopback address, answers too. */
export async function networkAddressesOf(
  registrars: readonly Place[],
  network: Network,
): Promise<IpAddress[]> {
  const found = registrars.map(async (place) =>
    typeof place === 'string'
      ? new Promise<readonly MessageTransport[]>((resolve) => network.lookUp(place, resolve))
      : [place],
  );
  const locals = (await Promise.all(found)).flat();
  const open = network.host.ownAddresses().map(async (address) => {
    const probes = locals.map((local) => answers({ ...local, addresses: [address] }, network));
    return (await Promise.all(probes)).includes(true) ? [address] : [];
  });
  return (await Promise.all(open)).flat();
}

/** Whether an endpoint of this machine accepts a connection. */
function answers(endpoint: MessageTransport, { host, transport }: Network): Promise<boolean> {
  return new Promise((resolve) => {
    const end = (isUp: boolean): void => {
      timer.cancel();
      resolve(isUp);
      association.abort();
    };
    const ignore = (): void => undefined;
    const association = transport.connect(endpoint, {
      onUp: () => end(true),
      onDown: () => end(false),
      onMessage: ignore,
      onWritable: ignore,
    });
    const timer = host.setTimer(localAnswerMs, () => end(false));
  });
}

/** A name that is still unknown may turn out to be any machine. */
export async function addressesNow(place: Place): Promise<readonly IpAddress[]> {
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

/** Where a server listens for clients. @internal */
export async function listenTransportOf(
  options: Given<PoolElementOptions>,
  registrars: readonly Place[],
  network: Network,
): Promise<MessageTransport> {
  if (options.listen !== undefined) return network.resolve(options.listen, 'listen', 'any port');
  const address = await listenAddressOf(options, registrars, network);
  return network.transportAt([address], fixedPort('listen-port', options));
}

/** The address at which clients reach a server, with its scheme. @internal */
export function userAddressText(transport: Transport, network: Network): string {
  // Our TLS does not cover a server that was already there.
  if (transport.protocol === 'tcp' && transport.use === 'data') return `tcp://${addressText(transport)}`;
  if (transport.protocol === 'sctp' || transport.protocol === 'tcp') return network.addressOf(transport);
  return transport.protocol === 'udp' ? `udp://${addressText(transport)}` : '';
}

/** Explains the causes that users can do something about. The registrar's log has the others. */
const explanations: Readonly<Partial<Record<number, string>>> = {
  [CauseCode.inconsistentPolicy]:
    'the pool has another policy, and all servers of a pool must name the same policy',
  [CauseCode.nonUniquePoolElementId]:
    'another server of the pool has this elementId; choose a unique one, or omit the option for a random one',
};

/** Says why a registrar refuses a registration. */
export function refusal(causes: readonly ErrorCause[], state: PoolElementState, pool: string): Obstacle {
  const denial = denialIn(causes);
  if (denial !== undefined) return denied(denial);
  const texts = causes.map(({ code, data }) => {
    const failure = policyFailureIn([{ code, data }]);
    if (failure !== undefined) return failure;
    const name = Object.entries(CauseCode).find(([, value]) => value === code)?.[0];
    const text = name ?? `cause 0x${code.toString(16)}`;
    const explanation =
      code === CauseCode.invalidValues
        ? (aboutName(pool) ?? aboutPolicy(state, data) ?? aboutAddresses(state, data))
        : (limitIn(code, data) ?? explanations[code]);
    return explanation === undefined ? text : `${explanation} (${text})`;
  });
  return {
    code: ErrorCode.registrationRejected,
    event: 'the registrar refused',
    text: texts.join(', ') || 'no cause given',
  };
}

/** Our registrars say which of their limits a registration exceeds. */
function limitIn(code: number, data: Uint8Array): string | undefined {
  const text = code === CauseCode.lackOfResources && data.length > 0 ? textFromBytes(data) : undefined;
  return text && `the registrar has reached one of its limits: ${printable(text.slice(0, 300))}`;
}

/** @param data of the error cause: the rejected parameter */
function aboutPolicy({ policy }: PoolElementState, data: Uint8Array): string | undefined {
  if (policy.name !== 'other' || decodeTransports(data).length > 0) return undefined;
  return (
    `the registrar lacks the custom policy 0x${policy.type.toString(16)}, or its copy does not accept this server's report; ` +
    "give every registrar the same file and parameters, with --policy-module or the option 'policies'"
  );
}

function aboutName(pool: string): string | undefined {
  const { maxPoolHandleBytes } = defaultRegistrarLimits;
  const { length } = poolHandle(pool);
  if (length <= maxPoolHandleBytes) return undefined;
  return `the pool's name has ${length} bytes, and a registrar takes ${maxPoolHandleBytes} by default; shorten the name, or raise the limit maxPoolHandleBytes`;
}

/**
 * A registrar accepts only addresses that the element's own association uses (RFC 5352 section 2.2.1).
 * @param data of the error cause: the refused transport, and since release 0.3 the one that the registrar saw
 */
function aboutAddresses(
  { home, homeReachedFrom, userTransport }: PoolElementState,
  data: Uint8Array,
): string | undefined {
  if (home === undefined || homeReachedFrom === undefined) return undefined;
  const registered = addressesOf(userTransport);
  const own = homeReachedFrom.addresses;
  const [, source] = decodeTransports(data);
  const seen = source === undefined ? own : addressesOf(source);
  const isTranslated = !shareAddress(seen, own) || shareAddress(own, registered);
  const hasSessions = 'use' in userTransport && userTransport.use === 'data-control';
  const everywhere = own[0]?.includes(':') === true ? '[::]' : '0.0.0.0';
  const from = isTranslated && source === undefined ? 'another address' : seen.join(', ');
  const remedy = !hasSessions
    ? `name one of these in the option 'service', or no host`
    : !isTranslated
      ? `leave out the option 'listen', or set it to '${everywhere}:0'`
      : source !== undefined && seen.every(isLoopback)
        ? 'let the connection bypass the proxy or sidecar'
        : `if addresses are translated between the two, set 'advertise.users' to where clients reach this server`;
  // A server that merely listens at the wrong address should not be told to weaken the registrar.
  const otherwise =
    hasSessions && !isTranslated
      ? ''
      : ", or let the registrar take other addresses: the role 'advertise' in its access file, or --no-check-addresses";
  return (
    `the server wants clients to connect to ${registered.join(', ')}, but reaches the registrar at ` +
    `${addressText(home)} from ${from}, and a registrar takes only addresses that it sees; ${remedy}${otherwise}`
  );
}
