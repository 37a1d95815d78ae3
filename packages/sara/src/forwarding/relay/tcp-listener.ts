import { createServer } from 'node:net';
import type { DropArgument, Server, Socket } from 'node:net';
import type { Host, Timer } from '@rserpool/pool-engine';
import type { Refusals } from '../../admission/refusals.ts';
import { addressText } from '../../sessions/address.ts';
import type { Address } from '../../sessions/address.ts';

/** Connections at one port, of which more are closed at once. As many may be opened for SIP. */
export const maxConnections = 10_000;
/** After this silence, the system asks whether a peer is still there. */
const keepAliveMs = 30_000;
/** Another process may have the port: one that died a moment ago, or one that hangs. */
const listenAgainMs = 200;

/** Accepts connections at an address as soon as it is free, until it is closed. */
export class TcpListener {
  readonly #host: Host;
  readonly #refusals: Refusals | undefined;
  readonly #address: Address;
  readonly #onSocket: (socket: Socket) => void;
  readonly #sockets = new Set<Socket>();
  #server: Server | undefined;
  #again: Timer | undefined;

  constructor(host: Host, address: Address, onSocket: (socket: Socket) => void, refusals?: Refusals) {
    this.#host = host;
    this.#refusals = refusals;
    this.#address = address;
    this.#onSocket = onSocket;
  }

  get isListening(): boolean {
    return this.#server?.listening === true;
  }

  /** Resolves after the first try. */
  async listen(): Promise<void> {
    const server = createServer({ keepAlive: true, keepAliveInitialDelay: keepAliveMs, noDelay: true });
    server.maxConnections = maxConnections;
    server.on('drop', (peer = {}) => this.#refusals?.drop('connection-limit', peerOf(peer)));
    server.on('connection', (socket) => {
      this.#sockets.add(socket);
      socket.on('close', () => this.#sockets.delete(socket));
      this.#onSocket(socket);
    });
    this.#server = server;
    const { host, port } = this.#address;
    const error = await new Promise<unknown>((resolve) => {
      server.on('error', resolve);
      // Node accepts one connection in a turn, and after a takeover all clients come at once.
      server.listen({ host, port, exclusive: true, backlog: maxConnections }, () => resolve(undefined));
    });
    if (this.#server !== server) server.close(); // it was closed meanwhile
    if (error === undefined || this.#server !== server) return;
    if (this.#again === undefined)
      this.#host.log('warn', 'cannot accept TCP connections yet', {
        address: addressText(this.#address),
        error,
      });
    this.#again = this.#host.setTimer(listenAgainMs, () => void this.listen());
  }

  /** Keeps the connections. */
  stopListening(): void {
    this.#again?.cancel();
    this.#again = undefined;
    this.#server?.close();
    this.#server = undefined;
  }

  /** Ends all connections, too. */
  close(): void {
    this.stopListening();
    for (const socket of this.#sockets) socket.destroy();
  }
}

/** Where the other side of a connection is. */
export function peerOf({ remoteAddress = '', remotePort = 0 }: Socket | DropArgument): Address {
  return { host: remoteAddress, port: remotePort };
}
