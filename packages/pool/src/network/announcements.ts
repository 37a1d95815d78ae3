import { isLoopback, isWildcard } from '@rserpool/pool-engine';
import type { EnrpMessage, IpAddress, MessageTransport, ServerAnnounce } from '@rserpool/wire';
import { decodeAsap, decodeEnrp } from '@rserpool/wire';
import { openAnnounceGroup } from '@rserpool/transport';
import type { AnnounceGroup, DatagramSource } from '@rserpool/transport';
import { lookUpHost, parseAddress } from './address.ts';
import type { Network } from './network.ts';

/** Multicast groups by which registrars are found without configuration (RFC 5352 section 3.6, RFC 5353 section 3.1). */
export interface AnnounceOptions {
  /**
   * The multicast group in which registrars announce themselves to servers and clients. RSPLIB uses 239.0.0.50:3863. Default:
   * 224.0.1.185:3863 (RFC 5352 section 8.4).
   */
  readonly asapGroup?: string;
  /** The multicast group in which registrars announce themselves to each other. RSPLIB uses 239.0.0.51:9901. Default: 224.0.1.184:9901. */
  readonly enrpGroup?: string;
  /** The names or addresses of the network interfaces to use. Default: all that are up, but loopback only if there is no other. */
  readonly interfaces?: readonly string[];
  /** How many routers an announcement may pass. Default: 30, as in RSPLIB. */
  readonly ttl?: number;
}

const defaultGroups = { asap: '224.0.1.185:3863', enrp: '224.0.1.184:9901' } as const;

/** Whether no announcement leaves this machine. */
export function staysHere({ interfaces, ttl }: AnnounceOptions): boolean {
  return ttl === 0 || interfaces?.every((name) => /^lo0?$/.test(name) || isLoopback(name)) === true;
}

/** The wildcard at which all members of the group can connect. */
export function everywhereFor({ asapGroup }: AnnounceOptions): IpAddress {
  return asapGroup?.startsWith('[') === true ? '::' : '0.0.0.0';
}

/** Whose announcements count. A group that stays on this machine still receives what other hosts send to it. */
export type Senders = 'any host' | 'this host';

/**
 * Whose announcements a registrar or server may follow.
 * @throws RSerPoolError invalid-argument if it is to use the network, and would be open to it
 */
export function permittedSenders(options: AnnounceOptions, { exposure }: Network): Senders {
  if (!staysHere(options)) exposure.checkMulticast();
  return exposure.allowsMulticast ? 'any host' : 'this host';
}

type Heard<M> = (message: M, source: MessageTransport) => void;

/**
 * Joins the group on which registrars announce themselves to clients.
 * @throws TransportError, RSerPoolError invalid-argument
 */
export function openAsapGroup(
  options: AnnounceOptions,
  network: Network,
  senders: Senders,
  onAnnounce: Heard<ServerAnnounce>,
): Promise<AnnounceGroup> {
  return openGroup(options, options.asapGroup ?? defaultGroups.asap, network, senders, (data, source) => {
    const result = decodeAsap(data);
    if (!result.ok) network.host.log('debug', 'undecodable announce', { source, error: result.error.text });
    else if (result.message.type === 'server-announce') {
      const { message } = result;
      const transports = ofChosenProtocol(message.transports, network)
        .filter(({ addresses }) => !addresses.every(isLoopback) || isFromHere(source, network))
        .flatMap((transport) => placesToTry(transport, source));
      if (transports.length > 0 || message.transports.length === 0)
        onAnnounce({ ...message, transports }, unnamedTransport([source.address], source, network));
    }
  });
}

/** A registrar that accepts both protocols is reached over that of the chosen transport. */
function ofChosenProtocol(
  announced: readonly MessageTransport[],
  network: Network,
): readonly MessageTransport[] {
  const chosen = announced.filter(({ protocol }) => protocol === network.protocol);
  return chosen.length > 0 ? chosen : announced;
}

/** An announcement that names no transport, as RSPLIB's, stands for SCTP (RFC 5352 section 2.2.10). */
function unnamedTransport(
  addresses: readonly IpAddress[],
  { port }: DatagramSource,
  network: Network,
): MessageTransport {
  const sctp = { protocol: 'sctp' } as const;
  return network.transportAt(addresses, port, network.supports(sctp) ? sctp : undefined);
}

/**
 * A registrar sends the same announcement on all its networks, and may name an address of another one, such as Docker's bridge. The
 * source of the datagram is the one that this side can reach.
 */
function placesToTry(announced: MessageTransport, { address }: DatagramSource): MessageTransport[] {
  const { addresses } = announced;
  const atSource = { ...announced, addresses: [address] };
  if (addresses.some(isWildcard)) return [atSource];
  if (addresses.includes(address))
    return [{ ...announced, addresses: [...new Set([address, ...addresses])] }];
  return announced.protocol === 'tcp' && !addresses.every(isLoopback) ? [announced, atSource] : [announced];
}

/** Only then does a loopback address in an announcement mean this machine. */
function isFromHere({ address }: DatagramSource, { host }: Network): boolean {
  return isLoopback(address) || host.ownAddresses().includes(address);
}

/** Joins the ENRP server channel. @throws TransportError, RSerPoolError invalid-argument */
export function openEnrpGroup(
  options: AnnounceOptions,
  network: Network,
  senders: Senders,
  onMessage: Heard<EnrpMessage>,
): Promise<AnnounceGroup> {
  return openGroup(options, options.enrpGroup ?? defaultGroups.enrp, network, senders, (data, source) => {
    const result = decodeEnrp(data);
    if (result.ok) {
      const { message } = result;
      const described = message.type === 'presence' ? message.server?.transport.addresses : undefined;
      const isLocal = described?.every(isLoopback) === true && isFromHere(source, network);
      onMessage(message, unnamedTransport(isLocal ? described : [source.address], source, network));
    } else network.host.log('debug', 'undecodable announce', { source, error: result.error.text });
  });
}

async function openGroup(
  options: AnnounceOptions,
  group: string,
  network: Network,
  senders: Senders,
  onDatagram: (data: Uint8Array, source: DatagramSource) => void,
): Promise<AnnounceGroup> {
  const address = parseAddress(group, 'announce group');
  const [groupAddress = group] = await lookUpHost(address.hosts[0], 'announce group');
  return openAnnounceGroup({
    group: groupAddress,
    port: address.port ?? 0,
    ...(options.interfaces === undefined ? {} : { interfaces: options.interfaces }),
    ...(options.ttl === undefined ? {} : { ttl: options.ttl }),
    log: network.host.log,
    onDatagram: (data, source) => {
      if (senders === 'any host' || isFromHere(source, network)) onDatagram(data, source);
    },
  });
}
