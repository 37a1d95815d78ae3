import { randomBytes } from 'node:crypto';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { SecureContext } from 'node:tls';
import type { SipAddress } from '../../sessions/address.ts';
import { MessageReader } from '../../sessions/message-reader.ts';
import { Flows, listenerOf } from '../../sessions/sip/flows.ts';
import type { Flow } from '../../sessions/sip/flows.ts';
import { maxConnections, peerOf } from './tcp-listener.ts';

/** What waits for a peer that reads slowly, or not at all. With more, its connection is closed. */
const maxUnsentBytes = 1_048_576;
const connectLimitMs = 10_000;
/** For a peer whose own connection has ended. Most such peers are gone, or have a firewall that says nothing. */
const reconnectLimitMs = 2_000;
/** How often a half-closed connection asks whether it is still needed. */
const lingerMs = 100;
const pong = Buffer.from('\r\n');

interface SipConnectionOptions {
  /** For connections that it opens. The peer's certificate is always checked. */
  readonly secureContext?: (() => SecureContext) | undefined;
  readonly onError?: (peer: SipAddress, error: Error) => void;
  /** A connection brings nothing more. @param wasOpen whether anything may have been delivered */
  readonly onEnd?: (connection: string, wasOpen: boolean) => void;
  /** Whether a connection whose peer has closed its sending half still has a response to carry. */
  readonly isInUse?: (connection: string) => boolean;
}

interface Connection extends Flow {
  readonly socket: Socket;
  wasOpen: boolean;
}

/**
 * SIP over TCP and TLS (RFC 3261 section 18). Each connection carries messages of any number of calls in both directions, and is used as long as it is open.
 */
export class SipConnections {
  readonly #localAddress: string;
  readonly #onSip: (data: Uint8Array, from: SipAddress) => void;
  readonly #options: SipConnectionOptions;
  /** Those that work in both directions. */
  readonly #flows = new Flows<Connection>();
  /** With the half-closed ones, by their identity. */
  readonly #sockets = new Map<string, Socket>();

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
  readonly accept = (socket: Socket, transport: 'tcp' | 'tls' = 'tcp'): void =>
    void this.#use(socket, { ...peerOf(socket), transport }, false);

  has(peer: SipAddress): boolean {
    return this.#flows.find(peer) !== undefined;
  }

  /** The connection that leads to a peer, which may be a new one that is still being opened. */
  flowTo(peer: SipAddress): SipAddress | undefined {
    return this.#connectionTo(peer)?.peer;
  }

  /** Sends over the connection that there is, or a new one (RFC 3261 section 18.2.2). */
  sendSip(data: Uint8Array, to: SipAddress): void {
    const socket = this.#connectionTo(to)?.socket;
    const own = this.#sockets.get(to.connection ?? '');
    if (socket !== undefined) write(socket, data);
    // Nobody can tell whether the peer of a half-closed connection still reads, so it gets the message both ways.
    if (own !== socket && own?.readableEnded === true) write(own, data);
  }

  close(): void {
    for (const socket of this.#sockets.values()) socket.destroy();
  }

  #connectionTo(peer: SipAddress): Connection | undefined {
    const known = this.#flows.find(peer);
    const listener = listenerOf(peer);
    if (known !== undefined || listener === undefined || this.#sockets.size >= maxConnections) return known;
    return this.#connect(listener, listener === peer ? connectLimitMs : reconnectLimitMs);
  }

  #connect(to: SipAddress, limitMs: number): Connection {
    const { host, port, name } = to;
    const plain = connect({ host, port, localAddress: this.#localAddress, noDelay: true });
    const isTls = to.transport === 'tls';
    const socket = isTls
      ? connectTls({ secureContext: this.#options.secureContext?.(), socket: plain, host, servername: name })
      : plain;
    const connection = this.#use(socket, to, true);
    const limit = setTimeout(() => socket.destroy(new Error('no answer to a new connection')), limitMs);
    socket.once('close', () => clearTimeout(limit));
    socket.once(isTls ? 'secureConnect' : 'connect', () => {
      clearTimeout(limit);
      connection.wasOpen = true;
    });
    return connection;
  }

  #use(socket: Socket, address: SipAddress, isOpened: boolean): Connection {
    // Paths keep it, so no other process may ever choose it again.
    const id = randomBytes(8).toString('hex');
    const peer = { ...address, connection: id };
    const connection = { peer, socket, isOpened, wasOpen: !isOpened };
    const reader = new MessageReader();
    const { onError, onEnd, isInUse } = this.#options;
    const end = (): void => {
      this.#flows.delete(connection);
      onEnd?.(id, connection.wasOpen);
    };
    const linger = (): void => {
      if (!socket.destroyed && isInUse?.(id) === true) setTimeout(linger, lingerMs);
      else setImmediate(() => socket.destroySoon()); // the last response may wait for the end of this turn
    };
    this.#flows.add(connection);
    this.#sockets.set(id, socket);
    socket.allowHalfOpen = true;
    socket.on('error', (error) => onError?.(address, error)); // 'close' follows
    socket.on('end', () => {
      end();
      linger();
    });
    socket.on('close', () => {
      this.#sockets.delete(id);
      if (!socket.readableEnded) end();
    });
    socket.on('data', (data) => {
      reader.push(data);
      try {
        for (let part = reader.next(); part !== undefined; part = reader.next())
          if (part.kind === 'message') this.#onSip(part.data, peer);
          else if (part.kind === 'ping') write(socket, pong); // it lives (RFC 5626 section 4.4.1)
      } catch (error) {
        socket.destroy(error instanceof Error ? error : undefined); // nobody can tell where the next message begins
      }
    });
    return connection;
  }
}

function write(socket: Socket, data: Uint8Array): void {
  if (!socket.writable) return;
  socket.write(data);
  if (socket.writableLength > maxUnsentBytes) socket.destroy(new Error('the peer does not read'));
}
