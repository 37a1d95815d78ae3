import type { Socket } from 'node:net';
import { checkServerIdentity, connect, createSecureContext, createServer } from 'node:tls';
import type { ConnectionOptions, SecureContext, Server, TLSSocket } from 'node:tls';
import { TransportError } from '@rserpool/core';
import type { TransportLog } from '../transport-log.ts';
import type { TcpAssociation } from './tcp-association.ts';
import type { TlsTransportOptions } from './tls-options.ts';
import { authoritiesIn, peerWithCertificate, peerWithKey, tlsFailureText } from './tls-peer.ts';
import type { TlsPeer } from './tls-peer.ts';

type Associate = (socket: Socket) => TcpAssociation;

interface Surroundings {
  readonly log: TransportLog;
  readonly handshakeTimeoutMs: number;
  /** The configured host names that have led to an address. */
  readonly namesOf: ((address: string) => readonly string[]) | undefined;
}

interface Connection {
  readonly socket: TLSSocket;
  readonly peer: TlsPeer;
  readonly side: keyof TlsTransportOptions;
}

/** The TLS handshakes of a transport: learns who each peer is, or why it failed. Certificates and keys can change meanwhile. */
export class TlsLayer {
  readonly #around: Surroundings;
  readonly #connections = new Map<TcpAssociation, Connection>();
  #options: TlsTransportOptions;
  /** Shared by outgoing connections, since reading the certificates costs as much as a handshake. */
  #context: SecureContext | undefined;
  /** The last logged failure, which repeated attempts do not log again. */
  #failure: string | undefined;

  constructor(options: TlsTransportOptions, around: Surroundings) {
    this.#options = options;
    this.#around = around;
  }

  /** New connections use these options. Open ones stay, unless their key or their peer's authority is gone. */
  renew(options: TlsTransportOptions): void {
    this.#options = options;
    this.#context = undefined;
    const trusted = { client: authoritiesOf(options.client), server: authoritiesOf(options.server) };
    for (const [association, { socket, peer, side }] of this.#connections) {
      const { identity = '', key, authority } = peer;
      if (key !== undefined && side === 'server') {
        const now = options.server?.pskCallback?.(socket, identity);
        if (!(now instanceof Uint8Array) || Buffer.compare(now, key) !== 0)
          association.deny(`access denied: the key '${identity}' was removed`);
      } else if (authority !== undefined && trusted[side]?.has(authority) === false)
        association.deny(`access denied: the authority of '${identity}' is no longer trusted`);
    }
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

  connect(to: { readonly host: string; readonly port: number }, associate: Associate): TcpAssociation {
    const options = this.#options;
    const { client = {} } = options;
    this.#context ??= client.secureContext ?? createSecureContext(client);
    const socket = connect({ ...this.#nameCheck(to.host), ...client, ...to, secureContext: this.#context });
    const association = associate(socket);
    const failed = (text: string): void => {
      if (!association.isOpening) return;
      association.denial = `TLS: ${text}`;
      if (text !== this.#failure)
        this.#around.log('warn', 'TLS failed', { text, address: to.host, port: to.port });
      this.#failure = text;
    };
    // In TLS 1.3 the server judges the client after the client has finished, and Node's server then just hangs up.
    const hungUp =
      "the peer hung up after the handshake: this side's certificate may have expired, or be from an authority that the peer does not trust";
    let isSecure = false;
    socket.once('connect', () =>
      socket.prependOnceListener('error', (error: NodeJS.ErrnoException) =>
        failed(isSecure && error.syscall !== undefined ? hungUp : tlsFailureText(error)),
      ),
    );
    socket.once('secureConnect', () => {
      isSecure = true;
      socket.prependOnceListener('close', () => failed(hungUp));
      socket.once('data', () => (this.#failure = undefined));
      const shared =
        client.pskCallback && socket.getPeerX509Certificate() === undefined ? client.pskCallback(null) : null;
      const peer = shared ? peerWithKey(shared.identity, shared.psk) : peerWithCertificate(socket);
      this.#secured(association, { socket, peer, side: 'client' }, options);
      association.connected();
    });
    return association;
  }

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
    const server = createServer({
      handshakeTimeout: this.#around.handshakeTimeoutMs,
      ...given,
      ...(given.pskCallback && {
        pskCallback: (socket: TLSSocket, name: string) => {
          const key = given.pskCallback?.(socket, name) ?? null;
          offered.set(socket, key === null ? undefined : peerWithKey(name, key));
          return key;
        },
      }),
    });
    // A server with a certificate can finish the handshake without the key that the client has named.
    const needsKey = (given.cert ?? given.pfx ?? given.SNICallback) === undefined;
    server.on('secureConnection', (socket) => {
      const peer = (needsKey ? offered.get(socket) : undefined) ?? peerWithCertificate(socket);
      this.#secured(associate(socket), { socket, peer, side: 'server' }, options);
    });
    server.on('tlsClientError', (error, socket) => {
      const code: unknown = socket.authorizationError; // a text or null, whatever Node's types say
      const text = `TLS: ${tlsFailureText(typeof code === 'string' ? { code, message: code } : error)}`;
      this.#around.log('warn', 'connection refused', {
        text,
        address: socket.remoteAddress,
        port: socket.remotePort,
      });
      socket.destroy();
    });
    return server;
  }

  #secured(association: TcpAssociation, connection: Connection, begunWith: TlsTransportOptions): void {
    association.identity = connection.peer.identity;
    this.#connections.set(association, connection);
    connection.socket.once('close', () => this.#connections.delete(association));
    if (begunWith !== this.#options) this.renew(this.#options); // its key may have gone during the handshake
  }
}

function authoritiesOf({ ca }: Pick<ConnectionOptions, 'ca'> = {}): ReadonlySet<string> | undefined {
  return ca === undefined ? undefined : authoritiesIn([ca].flat().join('\n'));
}
