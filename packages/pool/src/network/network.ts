import {
  TransportError,
  UnreadBudget,
  associationAcceptor,
  channelConnector,
  codecChannelDefaults,
  isLoopback,
  isWildcard,
} from '@rserpool/pool-engine';
import type {
  ChannelAcceptor,
  ChannelConnector,
  CodecChannelOptions,
  Endpoint,
  MessageCodec,
  NameLookup,
  Place,
  TransportPort,
} from '@rserpool/pool-engine';
import { AsyncContext } from '@rserpool/runtime';
import type { TransportTiming } from '@rserpool/transport';
import type { IpAddress, MessageTransport, Profile } from '@rserpool/wire';
import { WellKnownPort, addressText, hasNames, lookUpHost, parseAddress, wrongAddress } from './address.ts';
import type { Address, Scheme, UdpPort } from './address.ts';
import { pick } from '../options/check-options.ts';
import type { Log } from '../log.ts';
import { ApplicationLog } from './application-log.ts';
import { NodeHost } from './node-host.ts';
import type { SctpOptions } from './sctp-options.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { Exposure } from '../security/exposure.ts';
import { PeerGuard } from '../security/peer-guard.ts';
import type { Need } from '../security/peer-guard.ts';
import { Security } from '../security/security.ts';
import { chooseTransport, defaultScheme, schemeOf, unsupportedReason } from './transport-choice.ts';
import type { TransportChoice, TransportOptions } from './transport-choice.ts';
import { adviceOnUnreached } from './unreached-advice.ts';
import type { UnreachedPeers } from './unreached-advice.ts';
import { UnusedOptions } from './unused-options.ts';
import { openTransports } from './transports.ts';
import type { EndpointOptions } from './transports.ts';

/** Options shared by registrars, pool elements and pool users. */
export interface NetworkOptions extends TransportOptions, SctpOptions {
  /**
   * Receives the log entries. `level` is 'debug', 'info', 'warn' or 'error', `event` is a short fixed phrase, and `fields.text` explains
   * it. The export `silent` discards everything. Default: warnings and errors go to the console.
   */
  readonly log?: Log;
  /**
   * The name of this installation (the RFCs' operation scope), such as 'production'. A registrar with a scope refuses servers and
   * registrars that have another scope or none, and clients that have another, so nothing joins production by mistake. A registrar without
   * a scope accepts all. Default: RSERPOOL_SCOPE, or none.
   */
  readonly scope?: string;
  /**
   * Lets a registrar or server listen beyond loopback, and use multicast, although its peers do not authenticate. Any host that reaches it
   * can then join its pools, call its servers and read the traffic. Without this option it needs `credential`, or TLS with client
   * certificates or pre-shared keys. It turns no check of TLS off, and clients ignore it. Default: RSERPOOL_INSECURE, or false.
   */
  readonly insecure?: boolean;
  /** Whether environment variables such as RSERPOOL_REGISTRAR and RSERPOOL_CREDENTIAL give the defaults. Default: true. */
  readonly environment?: boolean;
  /**
   * Forces one message format on all peers: that of the RFCs, or the variant of RSPLIB, the implementation in C++. Set 'rfc' to work with a
   * third implementation. Default: each peer is answered in the format that it uses.
   */
  readonly profile?: Profile;
  /** The heartbeats and timeouts of connections, which decide how soon a silent host counts as dead. Default: see each field. */
  readonly timing?: Partial<TransportTiming>;
}

type Protocol = Pick<MessageTransport, 'protocol'>;

/** An address without defaults left to fill in. */
type CompleteAddress = Address & { readonly scheme: Scheme; readonly port: number };

/** What an address is used for; decides its default port. @internal */
export type AddressUse = 'asap' | 'enrp' | 'any port';

interface Parts {
  readonly applicationLog: ApplicationLog;
  readonly security: Security;
  readonly exposure: Exposure;
  readonly unusedOptions: UnusedOptions;
  readonly scope: string | undefined;
  readonly addressesByName: Map<string, readonly IpAddress[]>;
  readonly host: NodeHost;
  readonly transport: TransportPort;
  readonly choice: TransportChoice;
  readonly udpPort: UdpPort;
  readonly peerUdpPorts: Map<string, number>;
  readonly profile: Profile | undefined;
  readonly unread: UnreadBudget | undefined;
}

/** Connects engines to Node's sockets, clock and randomness. @internal */
export class Network {
  readonly host: NodeHost;
  readonly transport: TransportPort;
  readonly security: Security;
  readonly guard: PeerGuard;
  readonly exposure: Exposure;
  readonly unusedOptions: UnusedOptions;
  readonly applicationLog: ApplicationLog;
  readonly scope: string | undefined;
  /** Where configured host names have led last, so that certificates can be checked against the names. */
  readonly #addressesByName: Map<string, readonly IpAddress[]>;
  readonly #choice: TransportChoice;
  readonly #udpPort: UdpPort;
  readonly #peerUdpPorts: Map<string, number>;
  readonly #channelOptions: CodecChannelOptions;
  /** Channels are opened in this async context, because they outlive the request that first needs them. */
  readonly #context = AsyncContext.capture();

  private constructor(parts: Parts) {
    const { host, transport, choice, udpPort, peerUdpPorts, profile, unread } = parts;
    this.applicationLog = parts.applicationLog;
    this.security = parts.security;
    this.guard = new PeerGuard(parts.security);
    this.exposure = parts.exposure;
    this.unusedOptions = parts.unusedOptions;
    this.scope = parts.scope;
    this.#addressesByName = parts.addressesByName;
    this.host = host;
    this.transport = transport;
    this.#choice = choice;
    this.#udpPort = udpPort;
    this.#peerUdpPorts = peerUdpPorts;
    this.#channelOptions = { ...codecChannelDefaults, host, profile, ...(unread && { unread }) };
  }

  /**
   * @throws RSerPoolError invalid-argument for options that are out of range or contradict each other,
   * transport-unavailable
   */
  static async open(options: NetworkOptions, endpoints: EndpointOptions = {}): Promise<Network> {
    const applicationLog = new ApplicationLog(options.log);
    return applicationLog.duringStart(() => Network.#open(options, endpoints, applicationLog));
  }

  static async #open(
    options: NetworkOptions,
    endpoints: EndpointOptions,
    applicationLog: ApplicationLog,
  ): Promise<Network> {
    const { profile, scope } = options;
    const { log } = applicationLog;
    const { udpPort = 'same', unread, ...others } = endpoints;
    const choice = chooseTransport(options);
    const unusedOptions = new UnusedOptions(options, log);
    unusedOptions.checkChoice(choice);
    const peerUdpPorts = new Map(endpoints.peerUdpPorts);
    const security = new Security(options, log);
    const addressesByName = new Map<string, readonly IpAddress[]>();
    const transport = await openTransports(choice, {
      security,
      namesOf: (address) =>
        [...addressesByName].flatMap(([name, found]) => (found.includes(address) ? name : [])),
      ...pick(options, ['timing', 'mtuBytes', 'multipath', 'backupNetworks']),
      lifelines: options.lifelines,
      ...others,
      udpPort,
      peerUdpPorts,
      log,
    }).catch((thrown: unknown) => {
      security.close();
      throw thrown;
    });
    const host = new NodeHost(log);
    const budget = unread && new UnreadBudget(host, unread);
    return new Network({
      applicationLog,
      host,
      transport,
      choice,
      udpPort,
      peerUdpPorts,
      profile,
      unread: budget,
      security,
      exposure: new Exposure(security, choice, options.insecure === true),
      unusedOptions,
      scope,
      addressesByName,
    });
  }

  /**
   * The UDP ports of the SCTP endpoints that were resolved, by `address:port`. Another network needs them to reach the
   * same peers.
   */
  get peerUdpPorts(): ReadonlyMap<string, number> {
    return this.#peerUdpPorts;
  }

  /** Logs the chosen transport and the reason in one line. */
  logChoice(component: string): void {
    const { name, reason, sctp, tcp } = this.#choice;
    const speaks = sctp === undefined ? tcp : `${sctp}, ${tcp}`;
    this.applicationLog.atStart('info', 'transport chosen', { component, transport: name, reason, speaks });
  }

  /**
   * Resolves an address text, see {@link parseAddress}. A host name is looked up only once and only its first address
   * counts, which suits this process's own endpoints.
   * @param what names the option in error messages
   * @param like an address without a scheme gets this protocol; default: that of the chosen transport
   * @throws RSerPoolError invalid-argument
   */
  async resolve(text: string, what: string, use: AddressUse, like?: Protocol): Promise<MessageTransport> {
    const address = this.#read(text, what, use, like);
    const found = await Promise.all(address.hosts.map((host) => this.#lookUpHost(host, what)));
    return this.#transport(
      address,
      found.flatMap(([first = []]) => first),
    );
  }

  /**
   * Reads the address text of a registrar. A host name stays a name: registrars move, so engines call {@link lookUp}
   * whenever they need one.
   * @throws RSerPoolError invalid-argument, but not for an unknown name
   */
  place(text: string, what: string, use: AddressUse): Place {
    const address = this.#read(text, what, use);
    if (address.port === 0) throw wrongAddress(what, 'a port from 1 to 65535', text);
    if (!hasNames(address)) return this.#transport(address, address.hosts);
    const udp = address.udpPort === undefined ? '' : `?udp=${address.udpPort}`;
    return `${address.scheme}://${addressText({ addresses: address.hosts, port: address.port })}${udp}`;
  }

  /** Looks up names that {@link place} returned. */
  readonly lookUp: NameLookup = (name, onResult) => {
    const address = this.#read(name, 'registrar', 'any port');
    const found = address.hosts.map((host) => this.#lookUpHost(host, 'registrar').catch(() => []));
    void Promise.all(found).then((addresses) => {
      const all = [...new Set(addresses.flat())];
      if (all.length === 0) onResult([]);
      else if (address.hosts.length > 1)
        onResult([this.#transport(address, all)]); // one endpoint on several networks
      else onResult(all.map((one) => this.#transport(address, [one])));
    });
  };

  /**
   * An endpoint at these addresses, with the protocol of `like` or of the chosen transport. TCP uses only the first
   * address.
   */
  transportAt(addresses: readonly IpAddress[], port: number, like?: Protocol): MessageTransport {
    const scheme = this.#schemeLike(like);
    return messageTransport(scheme, port, scheme === 'sctp' ? addresses : addresses.slice(0, 1));
  }

  /** Writes an address in the form that {@link resolve} reads. */
  addressOf(transport: MessageTransport): string {
    const scheme = schemeOf(this.#choice, transport);
    const udp = scheme === 'sctp' && this.#udpPort !== 'same' ? `?udp=${this.#udpPort}` : '';
    return `${scheme}://${addressText(transport)}${udp}`;
  }

  /** Whether the chosen transport can connect with this protocol. @internal */
  supports(remote: Protocol): boolean {
    return unsupportedReason(this.#choice, schemeOf(this.#choice, remote)) === undefined;
  }

  /** The protocol of the chosen transport. @internal */
  get protocol(): MessageTransport['protocol'] {
    return defaultScheme(this.#choice) === 'sctp' ? 'sctp' : 'tcp';
  }

  /** See {@link TransportChoice.acceptsBoth}. @internal */
  get acceptsBoth(): boolean {
    return this.#choice.acceptsBoth;
  }

  /** See {@link adviceOnUnreached}. @internal */
  adviceOn(unreached: readonly MessageTransport[], peers: UnreachedPeers): string {
    return adviceOnUnreached(this.#choice, unreached, peers);
  }

  /** @throws RSerPoolError listen-failed; invalid-argument if the endpoint would be open to the network, see {@link Exposure} */
  async listen(
    local: MessageTransport,
    accept: Parameters<TransportPort['listen']>[1],
    need?: Need,
  ): Promise<Endpoint> {
    this.exposure.checkEndpoint(local);
    try {
      this.security.files?.followHangUps(); // a client still ends with its terminal
      return await this.transport.listen(local, this.guard.acceptor(need, accept));
    } catch (cause) {
      const text = cause instanceof TransportError ? cause.message : 'cannot listen';
      throw new RSerPoolError(ErrorCode.listenFailed, text, { cause });
    }
  }

  /** Like {@link listen}, for typed messages. */
  listenChannels<M>(
    local: MessageTransport,
    codec: MessageCodec<M>,
    accept: ChannelAcceptor<M, M>,
    need?: Need,
  ): Promise<Endpoint> {
    return this.listen(local, associationAcceptor(accept, codec, this.#channelOptions), need);
  }

  /** @param from SCTP associations use the port of the one endpoint in this list that reaches the peer; otherwise any port */
  connector<M>(
    codec: MessageCodec<M>,
    from: Endpoint | readonly Endpoint[] = [],
    need?: Need,
  ): ChannelConnector<M, M> {
    const connect: TransportPort['connect'] = (remote, handler) => {
      // With several candidates nobody knows which one has the route.
      const [origin, another] = [from].flat().filter(({ local }) => canReach(local, remote));
      const opener = another === undefined && origin ? origin : this.transport;
      return this.#context.run(() => opener.connect(remote, handler));
    };
    return channelConnector(this.guard.connector(need, connect), codec, this.#channelOptions);
  }

  async #lookUpHost(host: string, what: string): Promise<readonly IpAddress[]> {
    const addresses = await lookUpHost(host, what);
    if (!addresses.includes(host)) this.#addressesByName.set(host, addresses);
    return addresses;
  }

  #read(text: string, what: string, use: AddressUse, like?: Protocol): CompleteAddress {
    const address = parseAddress(text, what);
    const scheme = address.scheme ?? this.#schemeLike(like);
    const obstacle = unsupportedReason(this.#choice, scheme);
    if (obstacle !== undefined)
      throw new RSerPoolError(ErrorCode.invalidArgument, `${what}: '${text}' cannot be used: ${obstacle}`);
    if (scheme !== 'sctp' && address.hosts.length > 1)
      throw wrongAddress(what, 'one host, since only SCTP endpoints have several', text);
    if (address.udpPort !== undefined && (scheme !== 'sctp' || this.#choice.sctp !== 'sctp-udp'))
      throw wrongAddress(what, 'no ?udp=, which is for SCTP in UDP (sctp-udp)', text);
    return { ...address, scheme, port: address.port ?? standardPort(use, scheme) };
  }

  #transport({ scheme, port, udpPort }: CompleteAddress, addresses: readonly IpAddress[]): MessageTransport {
    if (typeof udpPort === 'number')
      for (const host of addresses) this.#peerUdpPorts.set(addressText({ addresses: [host], port }), udpPort);
    return messageTransport(scheme, port, addresses);
  }

  #schemeLike(like: Protocol | undefined): Scheme {
    return like === undefined ? defaultScheme(this.#choice) : schemeOf(this.#choice, like);
  }
}

/** An endpoint with its real port but the addresses that were asked for, so that a wildcard stays a wildcard. */
export function boundAt({ local }: Endpoint, asked: MessageTransport): MessageTransport {
  return asked.addresses.some(isWildcard) ? { ...local, addresses: asked.addresses } : local;
}

/** Whether an SCTP endpoint can open an association to another one. A loopback address reaches nothing outside this machine. */
function canReach(local: MessageTransport, remote: MessageTransport): boolean {
  const isPair = (own: IpAddress, other: IpAddress): boolean =>
    own === '::' || (own.includes(':') === other.includes(':') && (!isLoopback(own) || isLoopback(other)));
  return (
    local.protocol === 'sctp' &&
    remote.protocol === 'sctp' &&
    local.addresses.some((own) => remote.addresses.some((other) => isPair(own, other)))
  );
}

/** The protocol that the registrar at this place uses. */
export function protocolOf(place: Place): Protocol {
  if (typeof place !== 'string') return place;
  return { protocol: place.startsWith('sctp:') ? 'sctp' : 'tcp' };
}

function messageTransport(scheme: Scheme, port: number, addresses: readonly IpAddress[]): MessageTransport {
  return { protocol: scheme === 'sctp' ? 'sctp' : 'tcp', port, use: 'data', addresses };
}

function standardPort(use: AddressUse, scheme: Scheme): number {
  switch (use) {
    case 'asap':
      return scheme === 'tls' ? WellKnownPort.asapOverTls : WellKnownPort.asap;
    case 'enrp':
      return scheme === 'tls' ? WellKnownPort.enrpOverTls : WellKnownPort.enrp;
    case 'any port':
      return 0;
  }
}

/** A random identifier, unsigned 32 bit and not 0 (RFC 5352 section 3.1, RFC 5353 section 3.2.1). */
export function randomIdentifier(host: NodeHost): number {
  return host.randomUint32() || 1;
}
