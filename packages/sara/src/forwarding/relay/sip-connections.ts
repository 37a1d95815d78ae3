import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { addressText } from '../../sessions/address.ts';
import type { SipAddress } from '../../sessions/address.ts';
import { MessageReader } from '../../sessions/message-reader.ts';
import { maxConnections, peerOf } from './tcp-listener.ts';

/** What waits for a peer that reads slowly, or not at all. With more, its connection is closed. */
const maxUnsentBytes = 1_048_576;

/**
 * SIP over TCP (RFC 3261 section 18). Each connection carries messages of any number of calls in both directions, and is used as long as it is open.
 */
export class SipConnections {
  readonly #localAddress: string;
  readonly #onSip: (data: Uint8Array, from: SipAddress) => void;
  /** By the address of the peer. */
  readonly #sockets = new Map<string, Socket>();

  /** @param localAddress IP address from which it connects */
  constructor(localAddress: string, onSip: (data: Uint8Array, from: SipAddress) => void) {
    this.#localAddress = localAddress;
    this.#onSip = onSip;
  }

  /** Uses a connection that a peer has opened. */
  readonly accept = (socket: Socket): void => this.#use(socket, { ...peerOf(socket), transport: 'tcp' });

  /** Sends over the connection that there is, or a new one (RFC 3261 section 18.2.2). */
  sendSip(data: Uint8Array, { host, port, listeningPort = port }: SipAddress): void {
    const listener = { host, port: listeningPort };
    const socket =
      this.#sockets.get(addressText({ host, port })) ??
      this.#sockets.get(addressText(listener)) ??
      (this.#sockets.size < maxConnections ? this.#connect(listener) : undefined);
    if (socket === undefined) return;
    socket.write(data);
    if (socket.writableLength > maxUnsentBytes) socket.destroy();
  }

  close(): void {
    for (const socket of this.#sockets.values()) socket.destroy();
  }

  #connect(to: SipAddress): Socket {
    const socket = connect({ host: to.host, port: to.port, localAddress: this.#localAddress, noDelay: true });
    this.#use(socket, { ...to, transport: 'tcp' });
    return socket;
  }

  #use(socket: Socket, peer: SipAddress): void {
    const key = addressText(peer);
    const reader = new MessageReader();
    this.#sockets.set(key, socket);
    socket.on('error', () => undefined); // 'close' follows
    socket.on('close', () => {
      if (this.#sockets.get(key) === socket) this.#sockets.delete(key);
    });
    socket.on('data', (data) => {
      reader.push(data);
      try {
        for (let part = reader.next(); part !== undefined; part = reader.next())
          if (part.kind === 'message') this.#onSip(part.data, peer);
          else if (part.kind === 'ping') socket.write('\r\n'); // it lives (RFC 5626 section 4.4.1)
      } catch {
        socket.destroy(); // nobody can tell where the next message begins
      }
    });
  }
}
