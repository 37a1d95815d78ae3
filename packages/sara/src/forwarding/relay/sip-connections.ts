import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { SecureContext } from 'node:tls';
import { addressText, transportName } from '../../sessions/address.ts';
import type { SipAddress } from '../../sessions/address.ts';
import { MessageReader } from '../../sessions/message-reader.ts';
import { maxConnections, peerOf } from './tcp-listener.ts';

/** What waits for a peer that reads slowly, or not at all. With more, its connection is closed. */
const maxUnsentBytes = 1_048_576;
const connectLimitMs = 10_000;

interface SipConnectionOptions {
  /** For connections that it opens. The peer's certificate is always checked. */
  readonly secureContext?: () => SecureContext;
  readonly onError?: (peer: SipAddress, error: Error) => void;
}

/**
 * SIP over TCP and TLS (RFC 3261 section 18). Each connection carries messages of any number of calls in both directions, and is used as long as it is open.
 */
export class SipConnections {
  readonly #localAddress: string;
  readonly #onSip: (data: Uint8Array, from: SipAddress) => void;
  readonly #options: SipConnectionOptions;
  /** By the address of the peer. */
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
    this.#use(socket, { ...peerOf(socket), transport });

  has(peer: SipAddress): boolean {
    return this.#sockets.has(keyOf(peer));
  }

  /** Sends over the connection that there is, or a new one (RFC 3261 section 18.2.2). */
  sendSip(data: Uint8Array, to: SipAddress): void {
    const listener = { ...to, port: to.listeningPort ?? to.port };
    const socket =
      this.#sockets.get(keyOf(to)) ??
      this.#sockets.get(keyOf(listener)) ??
      (this.#sockets.size < maxConnections ? this.#connect(listener) : undefined);
    if (socket === undefined) return;
    socket.write(data);
    if (socket.writableLength > maxUnsentBytes) socket.destroy(new Error('the peer does not read'));
  }

  close(): void {
    for (const socket of this.#sockets.values()) socket.destroy();
  }

  #connect(to: SipAddress): Socket {
    const { host, port, name } = to;
    const plain = connect({ host, port, localAddress: this.#localAddress, noDelay: true });
    const isTls = to.transport === 'tls';
    const socket = isTls
      ? connectTls({ secureContext: this.#options.secureContext?.(), socket: plain, host, servername: name })
      : plain;
    const limit = setTimeout(
      () => socket.destroy(new Error('no answer to a new connection')),
      connectLimitMs,
    );
    for (const event of [isTls ? 'secureConnect' : 'connect', 'close'])
      socket.once(event, () => clearTimeout(limit));
    this.#use(socket, to);
    return socket;
  }

  #use(socket: Socket, peer: SipAddress): void {
    const key = keyOf(peer);
    const reader = new MessageReader();
    this.#sockets.set(key, socket);
    socket.on('error', (error) => this.#options.onError?.(peer, error)); // 'close' follows
    socket.on('close', () => {
      if (this.#sockets.get(key) === socket) this.#sockets.delete(key);
    });
    socket.on('data', (data) => {
      reader.push(data);
      try {
        for (let part = reader.next(); part !== undefined; part = reader.next())
          if (part.kind === 'message') this.#onSip(part.data, peer);
          else if (part.kind === 'ping') socket.write('\r\n'); // it lives (RFC 5626 section 4.4.1)
      } catch (error) {
        socket.destroy(error instanceof Error ? error : undefined); // nobody can tell where the next message begins
      }
    });
  }
}

function keyOf(peer: SipAddress): string {
  return `${transportName(peer)} ${addressText(peer)}`;
}
