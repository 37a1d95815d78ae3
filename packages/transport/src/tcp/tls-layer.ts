import type { Socket } from 'node:net';
import { checkServerIdentity, connect, createSecureContext, createServer } from 'node:tls';
import type { ConnectionOptions, SecureContext, Server, TLSSocket } from 'node:tls';
import { TransportError, largePacketsLostText } from '@rserpool/pool-engine';
import { performance } from '@rserpool/runtime';
import type { TransportLog } from '../transport-log.ts';
import { chainsToTrustedRoot } from './certificate-chain.ts';
import { losesLargePackets, refusalMs, refuses } from './handshake-diagnosis.ts';
import { HandshakeQueue } from './handshake-queue.ts';
import { RepeatedHandshake, innerOptions } from './repeated-handshake.ts';
import type { Handshaker, Side } from './repeated-handshake.ts';
import type { TcpAssociation } from './tcp-association.ts';
import type { TlsTransportOptions } from './tls-options.ts';
import {
  authoritiesIn,
  handshakeRefusalOf,
  peerWithCertificate,
  peerWithKey,
  tlsFailureText,
  whyRefused,
} from './tls-peer.ts';
import type { HandshakeRefusal, TlsPeer } from './tls-peer.ts';
import { withRedactedErrors } from './tls-options.ts';

type Associate = (socket: Socket) => TcpAssociation;

interface Surroundings {
  readonly log: TransportLog;
  readonly handshakeTimeoutMs: number;
  /** The configured host names that have led to an address. */
  readonly namesOf: ((address: string) => readonly string[]) | undefined;
  readonly judgesNames: (() => boolean) | undefined;
  readonly onRefusedHandshake: ((reason: HandshakeRefusal) => void) | undefined;
}

interface Connection {
  readonly association: TcpAssociation;
  readonly handshakes: RepeatedHandshake;
  readonly socket: TLSSocket;
  /** As of the last handshake. */
  peer: TlsPeer;
  /** The options with which `peer` was last verified. Node does not tell which of their authorities OpenSSL has relied on. */
  verifiedWith: TlsTransportOptions;
  readonly side: Side;
}

/** The TLS handshakes of a transport: learns who each peer is, or why it failed. Certificates and keys can change meanwhile. */
export class TlsLayer {
  readonly #around: Surroundings;
  readonly #connections = new Set<Connection>();
  #options: TlsTransportOptions;
  /** Shared by outgoing connections, since reading the certificates costs as much as a handshake. */
  #context: SecureContext | undefined;
  /** The last logged failure, which repeated attempts do not log again. */
  #failure: string | undefined;

  constructor(options: TlsTransportOptions, around: Surroundings) {
    this.#options = options;
    this.#around = around;
  }

  /**
   * New connections use these options. Open ones stay, unless their key is gone, or an authority is gone and the peer neither
   * passes a handshake without it nor has a certificate of a remaining one.
   */
  renew(options: TlsTransportOptions): void {
    const before = this.#options;
    this.#options = options;
    this.#context = undefined;
    this.#review(this.#connections.values(), before);
  }

  /** @returns takes an accepted TCP connection through the handshake @throws TransportError without server options */
  acceptor(associate: Associate): (connection: Socket) => void {
    let options = this.#options;
    let server = this.#createServer(associate);
    return (connection) => {
      // A new server also has new ticket keys, so nobody resumes a session that old certificates began.
      if (options !== this.#options) server = this.#createServer(associate);
      options = this.#options;
      server.emit('connection', connection);
    };
  }

  /** Like {@link acceptor}, for a port that many peers may connect to at once. */
  queuingAcceptor(associate: Associate): (connection: Socket) => void {
    const { log, handshakeTimeoutMs, onRefusedHandshake } = this.#around;
    const queue = new HandshakeQueue({
      begin: this.acceptor(associate),
      silenceLimitMs: handshakeTimeoutMs,
      onSilent: ({ remoteAddress: address, remotePort: port }) => {
        onRefusedHandshake?.('timeout');
        const text = `TLS: the peer has sent nothing within ${handshakeTimeoutMs} ms`;
        log('warn', 'connection refused', { text, address, port });
      },
    });
    return (connection) => queue.add(connection);
  }

  connect(to: { readonly host: string; readonly port: number }, associate: Associate): TcpAssociation {
    const options = this.#options;
    const { client = {} } = options;
    const nameCheck = this.#nameCheck(to.host);
    const socket = this.#connect(nameCheck, to);
    const association = associate(socket);
    const failed = (text: string, isDenial: boolean): void => {
      association.tlsFailure = `TLS: ${text}`;
      if (isDenial) association.denial = association.tlsFailure;
      if (text !== this.#failure)
        this.#around.log('warn', 'TLS failed', { text, address: to.host, port: to.port });
      this.#failure = text;
    };
    let isSecure = false;
    const startedAtMs = performance.now();
    const ended = (error?: NodeJS.ErrnoException): void => {
      if (!association.isOpening) return;
      if (isSecure && (error === undefined || error.syscall !== undefined))
        association.diagnosis = refuses(this.#connect(nameCheck, to)).then((isDenial) => {
          const cause = isDenial ? whyRefused(client) : 'it may be busy, or have ended';
          failed(`the peer hung up after the handshake: ${cause}`, isDenial);
        });
      else if (error?.code === 'ECONNRESET' && performance.now() - startedAtMs > refusalMs)
        association.diagnosis = losesLargePackets(to, () => this.#connect(nameCheck, to)).then((isLosing) =>
          failed(isLosing ? largePacketsLostText : tlsFailureText(error), false),
        );
      else if (error !== undefined) {
        const isRefused = /ALERT_(?!INTERNAL)/.test(error.code ?? '');
        failed(tlsFailureText(error), isRefused || Boolean(socket.authorizationError));
      }
    };
    socket.once('connect', () => socket.prependOnceListener('error', ended));
    socket.once('secureConnect', () => {
      isSecure = true;
      socket.prependOnceListener('close', () => ended());
      socket.once('data', () => (this.#failure = undefined));
      const shared =
        client.pskCallback && socket.getPeerX509Certificate() === undefined ? client.pskCallback(null) : null;
      const peer = shared ? peerWithKey(shared.identity, shared.psk) : peerWithCertificate(socket);
      this.#secured(association, { socket, peer, side: 'client' }, options, (stream, onSecure) => {
        const inner = this.#connect(nameCheck, { ...innerOptions, host: to.host, socket: stream });
        inner.on('error', () => inner.destroy()).once('secureConnect', () => onSecure(inner));
      });
      association.connected();
    });
    return association;
  }

  #connect(nameCheck: ConnectionOptions, to: ConnectionOptions): TLSSocket {
    const { client = {} } = this.#options;
    this.#context ??= client.secureContext ?? withRedactedErrors(() => createSecureContext(client));
    return connect({ ...nameCheck, ...client, ...to, secureContext: this.#context });
  }

  /** A server of its own, since a shared one would not tell which stream a secured socket belongs to. */
  readonly #acceptAgain: Handshaker = (stream, onSecure) => {
    createServer({ ...this.#options.server, ...innerOptions }, onSecure)
      .on('tlsClientError', (_, socket) => socket.destroy())
      .emit('connection', stream);
  };

  /** A certificate fits if it has a host name that was configured, or the address. */
  #nameCheck(address: string): ConnectionOptions {
    const names = this.#around.namesOf?.(address) ?? [];
    const [servername] = names;
    if (servername === undefined || this.#options.client?.servername !== undefined) return {};
    return {
      servername,
      checkServerIdentity: (_, certificate) => {
        const errors = [...names, address].map((name) => checkServerIdentity(name, certificate));
        return errors.includes(undefined) ? undefined : errors[0];
      },
    };
  }

  #createServer(associate: Associate): Server {
    const options = this.#options;
    const { server: given } = options;
    if (given === undefined) throw new TransportError('unsupported', 'listen: TLS without server options');
    const offered = new WeakMap<TLSSocket, TlsPeer | undefined>();
    const server = withRedactedErrors(() =>
      createServer({
        handshakeTimeout: this.#around.handshakeTimeoutMs,
        ...given,
        ...(given.pskCallback && {
          pskCallback: (socket: TLSSocket, name: string) => {
            const key = given.pskCallback?.(socket, name) ?? null;
            offered.set(socket, key === null ? undefined : peerWithKey(name, key));
            return key;
          },
        }),
      }),
    );
    // A server with a certificate can finish the handshake without the key that the client has named.
    const needsKey = (given.cert ?? given.pfx ?? given.SNICallback) === undefined;
    server.on('secureConnection', (socket) => {
      const peer = (needsKey ? offered.get(socket) : undefined) ?? peerWithCertificate(socket);
      this.#secured(associate(socket), { socket, peer, side: 'server' }, options, this.#acceptAgain);
    });
    server.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
      this.#reportRefusal(error, socket);
      socket.destroy();
    });
    return server;
  }

  #reportRefusal(error: NodeJS.ErrnoException, socket: TLSSocket): void {
    const { log, onRefusedHandshake } = this.#around;
    // Node has closed the TLS socket of a refused certificate, and only the TCP socket below it remembers the peer.
    const { remoteAddress: address, remotePort: port } = (socket as { _parent?: Socket })._parent ?? socket;
    const peer = address !== undefined && { address, port };
    const code: unknown = socket.authorizationError; // a text or null, whatever Node's types say
    const failure = typeof code === 'string' ? { code, message: code } : error;
    // Clients try several registrars at once and drop all but one, and probes only connect. One that refuses this side logs why.
    if (failure.code === 'ECONNRESET' || failure.code === 'EPIPE') {
      log('debug', 'connection refused', { text: 'TLS: the peer hung up during the handshake', ...peer });
      return;
    }
    onRefusedHandshake?.(handshakeRefusalOf(failure.code));
    log('warn', 'connection refused', { text: `TLS: ${tlsFailureText(failure)}`, ...peer });
  }

  /** @param repeat takes its side of a handshake over a stream inside the connection */
  #secured(
    association: TcpAssociation,
    secured: Pick<Connection, 'socket' | 'peer' | 'side'>,
    begunWith: TlsTransportOptions,
    repeat: Handshaker,
  ): void {
    const { socket, peer, side } = secured;
    const handshakes = new RepeatedHandshake(socket, side, repeat, () => {
      const verifiedWith = this.#options;
      return (shown) => {
        if (!this.#isSame(connection.peer, shown) || !this.#trusts(verifiedWith, side)) return;
        connection.peer = shown;
        connection.verifiedWith = verifiedWith;
        association.names = shown.names;
        association.svidProblem = shown.svidProblem;
        association.peerExpiresAtMs = shown.expiresAtMs;
        handshakes.stopWaiting();
      };
    });
    const connection: Connection = { ...secured, association, handshakes, verifiedWith: begunWith };
    association.identity = peer.identity;
    association.names = peer.names;
    association.svidProblem = peer.svidProblem;
    association.peerExpiresAtMs = peer.expiresAtMs;
    association.handshakes = handshakes;
    this.#connections.add(connection);
    socket.once('close', () => this.#connections.delete(connection));
    if (begunWith !== this.#options) this.#review([connection], begunWith); // they changed during the handshake
  }

  #review(connections: Iterable<Connection>, before: TlsTransportOptions): void {
    const options = this.#options;
    for (const connection of connections) {
      const { association, handshakes, socket, peer, verifiedWith, side } = connection;
      const { identity = '', key } = peer;
      if (key !== undefined && side === 'server') {
        const now = options.server?.pskCallback?.(socket, identity);
        if (!(now instanceof Uint8Array) || Buffer.compare(now, key) !== 0)
          association.deny(`access denied: the key '${identity}' was removed`);
      } else if (peer.names !== undefined && !this.#trusts(verifiedWith, side))
        handshakes.demand(() => this.#dismissUnlessTrusted(connection), association.roundTripTimeMs());
      else {
        handshakes.stopWaiting();
        // While an authority is replaced, the peer may be waiting for the new certificate. A registrar also needs it, since it
        // reports when the certificates of its clients expire.
        const isNew = before[side]?.cert !== options[side]?.cert;
        const isWanted = side === 'client' || authoritiesIn(options[side]).publicKeys.size > 1;
        if (isNew && isWanted) handshakes.start();
      }
    }
  }

  /** The peer cannot repeat handshakes, or has not shown the same names again. Its earlier certificate may still be trusted. */
  #dismissUnlessTrusted(connection: Connection): void {
    const { association, handshakes, peer, side } = connection;
    const { certificates } = authoritiesIn(this.#options[side]);
    handshakes.stopWaiting();
    // Only a handshake checks revocation lists.
    const mayBeRevoked = [this.#options[side]?.crl ?? []].flat().length > 0;
    const usage = side === 'server' ? 'clientAuth' : 'serverAuth';
    if (!mayBeRevoked && chainsToTrustedRoot(peer.chain ?? [], certificates, usage))
      connection.verifiedWith = this.#options;
    else association.dismiss(`the authority of '${peer.identity ?? ''}' is no longer trusted`);
  }

  /** Whether a new certificate proves all that the access rules may have admitted the peer for. */
  #isSame({ identity, names = [], svidProblem }: TlsPeer, shown: TlsPeer): boolean {
    if (shown.identity !== identity || shown.names === undefined) return false;
    const judgesNames = this.#around.judgesNames?.() === true;
    const isNoLongerSvid = svidProblem === undefined && shown.svidProblem !== undefined;
    if (isNoLongerSvid && (judgesNames || identity?.startsWith('spiffe:') === true)) return false;
    return !judgesNames || names.every((name) => shown.names?.includes(name));
  }

  /** Whether all authorities of earlier options are still trusted. */
  #trusts(earlier: TlsTransportOptions, side: Side): boolean {
    const present = authoritiesIn(this.#options[side]).publicKeys;
    return [...authoritiesIn(earlier[side]).publicKeys].every((authority) => present.has(authority));
  }
}
