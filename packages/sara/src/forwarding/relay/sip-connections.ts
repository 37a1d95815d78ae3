import { randomBytes } from 'node:crypto';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { TLSSocket, connect as connectTls } from 'node:tls';
import type { SecureContext } from 'node:tls';
import { isSecure, isWebSocket } from '../../sessions/address.ts';
import type { SipAddress, Transport } from '../../sessions/address.ts';
import { Flows, listenerOf } from '../../sessions/sip/flows.ts';
import type { Flow } from '../../sessions/sip/flows.ts';
import { type Carrier, type Framing, frameByLength, frameByWebSocket } from './framing.ts';
import { collectEarly, lanes, paced } from './pacing.ts';
import { maxConnections, peerOf } from './tcp-listener.ts';

/** For a new connection, with its handshakes of TLS and WebSocket. */
const connectLimitMs = 10_000;
/** For a peer whose own connection has ended. Most such peers are gone, or have a firewall that says nothing. */
const reconnectLimitMs = 2_000;
/** How often a half-closed connection asks whether it is still needed. */
const lingerMs = 100;

interface SipConnectionOptions {
  /** The certificate of a peer to which it connects is always checked. */
  readonly secureContext?: (() => SecureContext) | undefined;
  readonly isServer?: (host: string) => boolean;
  readonly onError?: (peer: SipAddress, error: Error) => void;
  /** A connection brings nothing more. @param wasOpen whether anything may have been delivered */
  readonly onEnd?: (connection: string, wasOpen: boolean) => void;
  /** Whether a connection whose peer has closed its sending half still has a response to carry. */
  readonly isInUse?: (connection: string) => boolean;
}

interface Connection extends Flow, Framing {
  readonly stream: Duplex;
  wasOpen: boolean;
}

/**
 * SIP over TCP, TLS and WebSocket (RFC 3261 section 18). Each connection carries messages of any number of calls in both directions, and is used as long as it is open.
 */
export class SipConnections {
  readonly #localAddress: string;
  readonly #onSip: (data: Uint8Array, from: SipAddress) => void;
  readonly #options: SipConnectionOptions;
  /** Those that work in both directions. */
  readonly #flows = new Flows<Connection>();
  /** With the half-closed ones, by their identity. */
  readonly #connections = new Map<string, Connection>();
  readonly #opened = new Set<Socket>();

  /** @param localAddress IP address from which it connects */
  constructor(
    localAddress: string,
    onSip: (data: Uint8Array, from: SipAddress) => void,
    options: SipConnectionOptions = {},
  ) {
    this.#localAddress = localAddress;
    this.#onSip = onSip;
    this.#options = options;
  }

  /** Uses a connection that a peer has opened. */
  readonly accept = (socket: Socket, transport: Transport = 'tcp'): void => {
    const peer = { ...peerOf(socket), transport };
    const plain = this.#paced(socket, peer);
    if (transport === 'tcp') this.#use(plain, peer, false);
    else this.#awaitHandshake(socket, plain, peer);
  };

  has(peer: SipAddress): boolean {
    return this.#flows.find(peer) !== undefined;
  }

  /** The connection that leads to a peer, which may be a new one that is still being opened. */
  flowTo(peer: SipAddress): SipAddress | undefined {
    return this.#connectionTo(peer)?.peer;
  }

  /** Sends over the connection that there is, or a new one (RFC 3261 section 18.2.2). */
  sendSip(data: Uint8Array, to: SipAddress): void {
    const connection = this.#connectionTo(to);
    const own = this.#connections.get(to.connection ?? '');
    connection?.send(data);
    // Nobody can tell whether the peer of a half-closed connection still reads, so it gets the message both ways.
    if (own !== connection && own?.stream.readableEnded === true) own.send(data);
  }

  /** Ends the connections that it has opened. The others belong to their listener, so it only announces their end. */
  close(): void {
    for (const { announceClose } of this.#connections.values()) announceClose?.();
    for (const socket of this.#opened) socket.destroy();
  }

  #connectionTo(peer: SipAddress): Connection | undefined {
    const known = this.#flows.find(peer);
    const listener = listenerOf(peer);
    if (known !== undefined || listener === undefined || this.#opened.size >= maxConnections) return known;
    return this.#connect(listener, listener === peer ? connectLimitMs : reconnectLimitMs);
  }

  #paced(socket: Socket, { host }: SipAddress): Duplex {
    return paced(socket, this.#options.isServer?.(host) === true ? lanes.servers : lanes.clients);
  }

  /** The time that a client waits for its turn does not count against its limit. */
  #awaitHandshake(socket: Socket, plain: Duplex, peer: SipAddress): void {
    const { onError, secureContext } = this.#options;
    const onEarlyError = (error: Error): void => onError?.(peer, error);
    const onSpoken = limit(plain.on('error', onEarlyError), connectLimitMs, 'no handshake');
    const begin = (): void => {
      if (socket.readable) {
        plain.off('error', onEarlyError);
        collectEarly();
        const stream = isSecure(peer)
          ? new TLSSocket(plain, { isServer: true, secureContext: secureContext?.() })
          : plain;
        stream.on('_tlsError', (error: Error) => stream.destroy(error)); // outside a tls.Server, no 'error' follows
        const onOpen = limit(stream, connectLimitMs, 'unfinished handshake');
        if (!isWebSocket(peer)) stream.once('secure', onOpen);
        this.#use(stream, peer, false, onOpen);
      } else plain.destroy(); // the client has given up
    };
    plain.once('readable', () => {
      onSpoken();
      lanes.handshakes(begin);
    });
  }

  #connect(to: SipAddress, limitMs: number): Connection {
    const { host, port, name } = to;
    const socket = connect({ host, port, localAddress: this.#localAddress, noDelay: true });
    this.#opened.add(socket.on('close', () => this.#opened.delete(socket)));
    const plain = this.#paced(socket, to);
    const secure = isSecure(to)
      ? connectTls({ secureContext: this.#options.secureContext?.(), socket: plain, host, servername: name })
      : undefined;
    const connection = this.#use(secure ?? plain, to, true);
    const onOpen = limit(connection.stream, limitMs, 'no answer to a new connection');
    (secure ?? socket).once(secure === undefined ? 'connect' : 'secureConnect', () => {
      onOpen();
      connection.wasOpen = true;
    });
    return connection;
  }

  #use(stream: Duplex, address: SipAddress, isOpened: boolean, onUpgrade?: () => void): Connection {
    // Paths keep it, so no other process may ever choose it again.
    const id = randomBytes(8).toString('hex');
    const peer = { ...address, connection: id };
    const onSip: Carrier = (data) => this.#onSip(data, peer);
    const framing = (isWebSocket(peer) ? frameByWebSocket : frameByLength)(stream, onSip, onUpgrade);
    const connection = { ...framing, peer, stream, isOpened, wasOpen: !isOpened };
    const { onError, onEnd, isInUse } = this.#options;
    const end = (): void => {
      this.#flows.delete(connection);
      onEnd?.(id, connection.wasOpen);
    };
    const linger = (): void => {
      if (!stream.destroyed && isInUse?.(id) === true) setTimeout(linger, lingerMs);
      else setImmediate(() => stream.end(() => stream.destroy())); // the last response may wait for the end of this turn
    };
    this.#flows.add(connection);
    this.#connections.set(id, connection);
    stream.on('error', (error) => onError?.(address, error)); // 'close' follows
    stream.on('end', () => {
      end();
      linger();
    });
    stream.on('close', () => {
      this.#connections.delete(id);
      if (!stream.readableEnded) end();
    });
    return connection;
  }
}

/** Closes a connection after some time. @returns lifts the limit */
function limit(stream: Duplex, limitMs: number, problem: string): () => void {
  const timer = setTimeout(() => lanes.clients(() => stream.destroy(new Error(problem))), limitMs);
  stream.once('close', () => clearTimeout(timer));
  return () => clearTimeout(timer);
}
