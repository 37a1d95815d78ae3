import { isLoopback, isWildcard } from '@rserpool/pool-engine';
import type { Place } from '@rserpool/pool-engine';
import { addressesFor } from '@rserpool/transport';
import type { IpAddress, MessageTransport, Transport } from '@rserpool/wire';
import { addressText, lookUpHost, parseAddress } from '../network/address.ts';
import { everywhereFor, staysHere } from '../network/announcements.ts';
import type { AnnounceOptions } from '../network/announcements.ts';
import type { ClientOptions } from '../options/client-options.ts';
import type { Network } from '../network/network.ts';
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
  return isIpv6 || needsIpv6(addresses) ? '::' : '0.0.0.0';
}

/** Whether this host has only IPv6, and a registrar may have it too. A wildcard stands for a name that is still unknown. */
function needsIpv6(registrars: readonly IpAddress[]): boolean {
  if (!registrars.some((address) => isWildcard(address) || address.includes(':'))) return false;
  const own = addressesFor('::').filter((address) => !isLoopback(address));
  return own.length > 0 && own.every((address) => address.includes(':'));
}

/**
 * The same for an element, which may also find its registrars by multicast. Those may run on any machine.
 * @param registrars the default one, unless the options name some
 */
export async function listenAddressOf(
  options: Pick<ClientOptions, 'announce' | 'registrars'>,
  registrars: readonly Place[],
  network: Network,
): Promise<IpAddress> {
  const announce = onlyAnnounced(options);
  if (announce === undefined) return listenAddressFor(registrars);
  // Nothing is opened to the network for a pool that only this machine can see.
  if (staysHere(announce)) return '127.0.0.1';
  const [local] = registrars;
  if (typeof local === 'object') {
    if ((await answers(local, network)) && (await networkAddressesOf([local], network)).length === 0)
      return listenAddressFor(registrars);
  }
  return everywhereFor(announce);
}

/** The multicast options of an element that names no registrar. */
function onlyAnnounced({
  announce,
  registrars = [],
}: Pick<ClientOptions, 'announce' | 'registrars'>): AnnounceOptions | undefined {
  return registrars.length === 0 ? announce : undefined;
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
  options: Pick<ClientOptions, 'announce' | 'registrars'>,
): Promise<readonly IpAddress[]> {
  const announce = onlyAnnounced(options);
  if (announce !== undefined && staysHere(announce)) return addresses;
  const needed = await listenAddressFor(registrars);
  if (!isWildcard(needed) || !addresses.some((address) => isLoopback(address) || isWildcard(address)))
    return addresses;
  if (registrars.every((place) => typeof place !== 'string')) return [needed];
  // TCP listens only at the first address.
  return needed === '::' || addresses.includes('::') ? ['::'] : ['0.0.0.0', '::'];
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
