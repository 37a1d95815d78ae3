import type { Socket } from 'node:dgram';
import { setImmediate } from 'node:timers/promises';
import type { Address } from '../../sessions/address.ts';
import { openSocket } from './open-socket.ts';

/** Streams have four ports, see {@link Stream}. */
const blockSize = 4;
/** Other programs may have some of the ports, but nobody waits until all have been tried. */
const openTries = 20;

export interface MediaPortsOptions {
  /** Of the dispatcher. Its port may be in the range, but is not for media. */
  readonly address: Address;
  /** Range of ports, of which some may be in use. */
  readonly first: number;
  readonly last: number;
  /** Take ports over from a process that hangs. */
  readonly reuseAddress: boolean;
  /** First ports of streams that another dispatcher has served; see {@link MediaPorts.takeOver}. */
  readonly inUse: readonly number[];
}

/** The UDP ports of all streams. */
export class MediaPorts {
  readonly #options: MediaPortsOptions;
  readonly #onPacket: (port: number, packet: Buffer, from: Address) => void;
  readonly #sockets = new Map<number, Socket>();
  readonly #inUse: Set<number>;
  #next: number;
  #isClosed = false;

  constructor(options: MediaPortsOptions, onPacket: (port: number, packet: Buffer, from: Address) => void) {
    // Blocks begin at a multiple of their size, see KernelFlows.
    this.#options = { ...options, first: Math.ceil(options.first / blockSize) * blockSize };
    this.#onPacket = onPacket;
    this.#next = this.#options.first;
    this.#inUse = new Set(options.inUse);
  }

  /** Opens four adjacent ports, of which this is the first; undefined if none are free. */
  take(): number | undefined {
    const { address, first, last } = this.#options;
    const blocks = Math.floor((last - first + 1) / blockSize);
    for (let looked = 0, tries = 0; looked < blocks && tries < openTries; looked++) {
      const port = this.#next;
      this.#next = port + 2 * blockSize - 1 > last ? first : port + blockSize;
      const isOwn = address.port >= port && address.port < port + blockSize;
      if (isOwn || this.#sockets.has(port) || this.#inUse.has(port)) continue;
      if (this.#openBlock(port)) return port;
      tries++;
    }
    return undefined;
  }

  /** Opens the ports of streams that another dispatcher has served. */
  async takeOver(): Promise<void> {
    for (const port of this.#inUse) {
      if (this.#isClosed) return;
      this.#openBlock(port);
      await setImmediate(); // a process that is busy for long would look like one that hangs
    }
  }

  send(port: number, packet: Uint8Array, to: Address): void {
    // What cannot be sent is lost, as in any network.
    this.#sockets.get(port)?.send(packet, to.port, to.host, () => undefined);
  }

  close(first: number): void {
    this.#inUse.delete(first);
    for (let port = first; port < first + blockSize; port++) {
      this.#sockets.get(port)?.close();
      this.#sockets.delete(port);
    }
  }

  closeAll(): void {
    this.#isClosed = true;
    for (const socket of this.#sockets.values()) socket.close();
    this.#sockets.clear();
  }

  /** @returns whether all four ports are open */
  #openBlock(first: number): boolean {
    try {
      for (let port = first; port < first + blockSize; port++) this.#open(port);
      return true;
    } catch {
      this.close(first);
      return false;
    }
  }

  #open(port: number): void {
    const { address: own, reuseAddress } = this.#options;
    const socket = openSocket({ host: own.host, port }, reuseAddress);
    this.#sockets.set(port, socket);
    socket.on('message', (packet, { address, port: from }) =>
      this.#onPacket(port, packet, { host: address, port: from }),
    );
  }
}
