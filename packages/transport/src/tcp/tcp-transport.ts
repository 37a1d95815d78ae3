import { Socket, connect as connectTcp, createServer } from 'node:net';
import type { Server } from 'node:net';
import { SharedPlaces, TransportError } from '@rserpool/pool-engine';
import type { Association, AssociationHandler, Endpoint, TransportPort } from '@rserpool/pool-engine';
import { queueMicrotask } from '@rserpool/runtime';
import type { MessageTransport } from '@rserpool/wire';
import { transportLimits, transportTiming, unfinishedBytes } from '../limits.ts';
import type { TransportLimits, TransportTiming } from '../limits.ts';
import { watchDescriptors } from '../host-failures.ts';
import { transportErrorOf } from '../transport-error-of.ts';
import { limitedLog } from '../transport-log.ts';
import type { TransportLog } from '../transport-log.ts';
import type { AcceptingRole, ConnectingRole } from './association-options.ts';
import { ReplacedAddresses } from './replaced-addresses.ts';
import { SharedIntervals } from './shared-intervals.ts';
import { tcpTarget, tcpTransportOf } from './tcp-address.ts';
import { TcpAssociation } from './tcp-association.ts';
import { TlsLayer } from './tls-layer.ts';
import type { HandshakeRefusal } from './tls-peer.ts';
import type { TlsTransportOptions } from './tls-options.ts';

/** The kernel ignores connections beyond this queue, so a busy process looks like a dead host. Linux allows this many by default; Node asks for 511. */
const listenBacklog = 4_096;

export interface TcpTransportOptions {
  /** Use TLS for connections in both directions. */
  readonly tls?: TlsTransportOptions;
  /** The configured host names that have led to an address. A certificate may have one of them instead of the address. */
  readonly namesOf?: (address: string) => readonly string[];
  /** Whether access depends on alternative names at present. A peer's new certificate must then have all those of its last one. */
  readonly judgesNames?: () => boolean;
  /** For metrics. @internal */
  readonly onRefusedHandshake?: (reason: HandshakeRefusal) => void;
  /** Defaults: defaultTransportLimits. */
  readonly limits?: Partial<TransportLimits>;
  /** Defaults: defaultTransportTiming. */
  readonly timing?: Partial<TransportTiming>;
  /** Also accepts ASAP without framing, for the ASAP port of a registrar (RFC 5352 section 2.1). Default false. */
  readonly acceptBareAsap?: boolean;
  /** Takes accepted connections through TLS a few at a time, for a registrar, to which all clients connect at once. Default false. */
  readonly queueHandshakes?: boolean;
  /** Default: nothing is logged. */
  readonly log?: TransportLog;
}

/** Associations over TCP or TLS with the framing of docs/reference/formats/tcp.md. */
export class TcpTransport implements TransportPort {
  readonly #options: TcpTransportOptions;
  readonly #limits: TransportLimits;
  readonly #timing: TransportTiming;
  readonly #log: TransportLog;
  readonly #tls: TlsLayer | undefined;
  readonly #parts: SharedPlaces;
  readonly #held: SharedPlaces;
  readonly #intervals = new SharedIntervals();
  readonly #replacedAddresses = new ReplacedAddresses();

  /** @throws TransportError invalid-argument for limits or timing out of range */
  constructor(options: TcpTransportOptions = {}) {
    this.#options = options;
    this.#limits = transportLimits(options.limits);
    this.#timing = transportTiming(options.timing);
    this.#log = limitedLog(options.log);
    this.#parts = unfinishedBytes(this.#limits);
    this.#held = unfinishedBytes(this.#limits);
    const { tls, namesOf, judgesNames, onRefusedHandshake } = options;
    const { handshakeTimeoutMs } = this.#timing;
    this.#tls =
      tls &&
      new TlsLayer(tls, { log: this.#log, handshakeTimeoutMs, namesOf, judgesNames, onRefusedHandshake });
  }

  /** Uses other certificates or keys from now on. Connections end whose key is gone, or whose peer has no trusted certificate. */
  renewTls(tls: TlsTransportOptions): void {
    this.#tls?.renew(tls);
  }

  connect(remote: MessageTransport, handler: AssociationHandler): Association {
    return this.#open(remote, handler, undefined);
  }

  async listen(
    local: MessageTransport,
    accept: (association: Association) => AssociationHandler,
  ): Promise<Endpoint> {
    const target = tcpTarget(local);
    if (typeof target === 'string') throw new TransportError('unsupported', `listen: ${target}`);
    const associations = new Set<TcpAssociation>();
    const server = this.#createServer((socket) => this.#associate(associations, socket, { accept }));
    await listening(server, { ...target, backlog: listenBacklog });
    server.on('error', (error) => this.#log('error', 'cannot accept', { text: error.message }));
    return this.#endpoint(server, associations);
  }

  #endpoint(server: Server, associations: Set<TcpAssociation>): Endpoint {
    const connections = new Set<Socket>();
    server.on('connection', (connection: Socket) => {
      connections.add(connection);
      connection.on('close', () => connections.delete(connection));
    });
    const endWatch = watchDescriptors(this.#log);
    const bound = server.address();
    const local =
      typeof bound === 'object'
        ? tcpTransportOf(bound?.address, bound?.port)
        : tcpTransportOf(undefined, undefined);
    return {
      local,
      /** Connects from the address of the endpoint, but from another port, because TCP is not one-to-many. */
      connect: (remote, handler) => this.#open(remote, handler, specific(local.addresses[0]), associations),
      close: () => {
        endWatch();
        server.close();
        for (const association of associations) association.abort();
        for (const connection of connections) connection.destroy(); // includes those in a TLS handshake
      },
    };
  }

  /** Limits connections before they become associations, because silent ones count too. */
  #createServer(associate: (socket: Socket) => TcpAssociation): Server {
    const places = new SharedPlaces(this.#limits.maxAssociationsPerEndpoint, 'connections');
    const secure =
      this.#options.queueHandshakes === true
        ? this.#tls?.queuingAcceptor(associate)
        : this.#tls?.acceptor(associate);
    const onConnection = secure ?? associate;
    return createServer((connection) => {
      const { addresses, port } = tcpTransportOf(connection.remoteAddress, connection.remotePort);
      const [address = ''] = addresses;
      const text = places.refusalOf(address);
      if (text !== undefined) {
        connection.destroy();
        this.#log('warn', 'connection refused', { text, address, port });
        return;
      }
      places.take(address);
      connection.once('close', () => places.giveBack(address));
      onConnection(connection);
    });
  }

  #open(
    remote: MessageTransport,
    handler: AssociationHandler,
    localAddress: string | undefined,
    associations?: Set<TcpAssociation>,
  ): Association {
    const role: ConnectingRole = { remote, handler };
    const target = tcpTarget(remote);
    if (typeof target === 'string') {
      const association = this.#associate(associations, new Socket(), role);
      queueMicrotask(() => association.fail('unreachable', target));
      return association;
    }
    const to = localAddress === undefined ? target : { ...target, localAddress };
    if (this.#tls !== undefined)
      return this.#tls.connect(to, (socket) => this.#associate(associations, socket, role));
    const socket = connectTcp(to);
    const association = this.#associate(associations, socket, role);
    socket.once('connect', () => association.connected());
    return association;
  }

  #associate(
    associations: Set<TcpAssociation> | undefined,
    socket: Socket,
    role: ConnectingRole | AcceptingRole,
  ): TcpAssociation {
    const association = new TcpAssociation({
      socket,
      role,
      limits: this.#limits,
      timing: this.#timing,
      log: this.#log,
      budgets: { parts: this.#parts, held: this.#held },
      intervals: this.#intervals,
      acceptBareAsap: 'accept' in role && this.#options.acceptBareAsap === true,
    });
    associations?.add(association);
    if ('remote' in role) this.#replacedAddresses.add(association);
    socket.once('close', () => {
      associations?.delete(association);
      this.#replacedAddresses.delete(association);
    });
    return association;
  }
}

/** @throws TransportError if the server cannot be bound */
async function listening(
  server: Server,
  target: { host: string; port: number; backlog: number },
): Promise<void> {
  try {
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      // Otherwise the workers of node:cluster share one port, and get each other's clients.
      server.listen({ ...target, exclusive: true }, () => {
        server.off('error', reject);
        resolve();
      });
    });
  } catch (cause) {
    throw transportErrorOf(`listen on ${target.host} port ${target.port}`, cause);
  }
}

/** The address to connect from; undefined for a wildcard, so that the routing table chooses one. */
function specific(address: string | undefined): string | undefined {
  return address === '0.0.0.0' || address === '::' ? undefined : address;
}
