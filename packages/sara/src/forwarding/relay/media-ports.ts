import type { Socket } from 'node:dgram';
import { setImmediate } from 'node:timers/promises';
import type { Address } from '../../sessions/address.ts';
import type { Onward } from '../../sessions/call-table.ts';
import { openSocket } from './open-socket.ts';

/** Streams have four ports, see {@link Stream}. */
const blockSize = 4;
/** Other programs may have some of the ports, but nobody waits until all have been tried. */
const openTries = 20;
const openAgainMs = 50;
/** A process that is busy for much longer looks like one that hangs. With less, the streams that are open take the time from the rest. */
const takeOverSliceMs = 20;

export interface MediaPortsOptions {
  /** Of the dispatcher. Its port may be in the range, but is not for media. */
  readonly address: Address;
  /** Where the two ports for the server are. */
  readonly innerHost: string;
  /** The other dispatcher may have streams that this one does not know yet, most likely at the first ports. */
  readonly startsAnywhere: boolean;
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
  readonly #route: (port: number, from: Address) => Onward | undefined;
  readonly #sockets = new Map<number, Socket>();
  readonly #inUse: Set<number>;
  #next: number;
  #isClosed = false;

  constructor(options: MediaPortsOptions, route: (port: number, from: Address) => Onward | undefined) {
    // Blocks begin at a multiple of their size, see KernelFlows.
    this.#options = { ...options, first: Math.ceil(options.first / blockSize) * blockSize };
    this.#route = route;
    // Within the first quarter, since by default the system gives later ones to other programs too.
    const skipped = options.startsAnywhere ? (Math.random() * (options.last - options.first)) / 4 : 0;
    this.#next = this.#options.first + blockSize * Math.floor(skipped / blockSize);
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
    let sliceEndMs = performance.now() + takeOverSliceMs;
    for (const port of [...this.#inUse]) {
      if (this.#isClosed) return;
      if (this.#inUse.has(port)) this.keep(port);
      if (performance.now() < sliceEndMs) continue;
      await setImmediate();
      sliceEndMs = performance.now() + takeOverSliceMs;
    }
  }

  /** Opens the ports of a stream unless they are open: the other dispatcher may bring one at any time. */
  keep(first: number): void {
    if (this.#isClosed || this.#sockets.has(first) || this.#openBlock(first)) return;
    // A process that is ending may still have them.
    this.#inUse.add(first);
    setTimeout(() => this.#inUse.has(first) && this.keep(first), openAgainMs).unref();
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
    const { address, innerHost, reuseAddress } = this.#options;
    const socket = openSocket({ host: port % blockSize < 2 ? address.host : innerHost, port }, reuseAddress);
    this.#sockets.set(port, socket);
    socket.on('message', (packet, from) => {
      if (from.port === 0) return; // nothing can be sent there
      const onward = this.#route(port, { host: from.address, port: from.port });
      if (onward === undefined) return;
      const { to, alsoTo } = onward;
      const sender = this.#sockets.get(onward.port);
      // What cannot be sent is lost, as in any network.
      sender?.send(packet, to.port, to.host);
      if (alsoTo !== undefined) sender?.send(packet, alsoTo.port, alsoTo.host);
    });
  }
}
