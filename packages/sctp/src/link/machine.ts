import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import { AsyncContext, clearInterval, performance, setInterval } from '@rserpool/runtime';
import { canReach, isUnicast, isLinkLocal, isLoopback } from '../port/address-scope.ts';
import type { Routes } from '../port/packet-link.ts';
import { SctpError } from '../sctp-error.ts';
import { isOnNetwork, readInterfaces } from './interfaces.ts';
import type { InterfaceAddress } from './interfaces.ts';
import { processWide } from './process-wide.ts';
import { firstDynamicPort, lastPort } from './shared-link.ts';
import { UdpSocket } from './udp-socket.ts';

/** How long an answer of the system stays valid, and how often we look for changes. */
const freshMs = 1_000;
/** After a failed transmission we look for changes sooner, but not more often than this. */
const suspectedMs = 100;
/** Routes that are cached for a second. If there are more, the cache is cleared. */
const maxKnownRoutes = 1_024;
/** The discard port: nothing is sent there. */
const anyPort = 9;

/** Called when the machine's addresses have changed. @returns false to be called again a second later in any case */
export type AddressListener = () => boolean;

/** The current addresses and routes of this machine. All links of a process share it. */
class Machine implements Routes {
  readonly #listeners = new Set<AddressListener>();
  readonly #sources = new Map<string, string | undefined>();
  readonly #neighbours = new Map<string, string | undefined>();
  /** By address family: sockets that connect to look up routes, and never send. */
  readonly #askers = processWide('askers', () => new Map<4 | 6, Socket>());
  #interfaces: readonly InterfaceAddress[] = [];
  #addresses: readonly string[] = [];
  /** The addresses that the listeners know. */
  #toldAddresses: readonly string[] = [];
  #readAtMs = -Infinity;
  #watching: NodeJS.Timeout | undefined;
  #owesCall = false;

  /** The addresses of all interfaces, except link-local ones. */
  get addresses(): readonly string[] {
    this.#refresh(freshMs);
    return this.#addresses;
  }

  isOwn(address: string): boolean {
    return isLoopback(address) || this.addresses.includes(address);
  }

  /** Whether the machine has the address. Includes interfaces without a cable, which the system's list omits. */
  has(address: string): boolean {
    if (this.isOwn(address)) return true;
    try {
      new UdpSocket(address, 0, { onPacket: () => undefined, onError: () => undefined }).close();
      return true;
    } catch (error) {
      // Other failures, such as a lack of file descriptors, say nothing about the address.
      return !(error instanceof SctpError && error.code === 'address-not-available');
    }
  }

  neighbourOf(address: string): string | undefined {
    this.#refresh(freshMs);
    if (this.#neighbours.size >= maxKnownRoutes) this.#neighbours.clear();
    if (!this.#neighbours.has(address))
      this.#neighbours.set(address, this.#interfaces.find((own) => isOnNetwork(own, address))?.address);
    return this.#neighbours.get(address);
  }

  /** Asks the kernel: a connected UDP socket has the address that its packets would leave from. */
  sourceTo(remoteAddress: string): string | undefined {
    this.#refresh(freshMs);
    if (this.#sources.size >= maxKnownRoutes) this.#sources.clear();
    if (!this.#sources.has(remoteAddress)) this.#sources.set(remoteAddress, this.#ask(remoteAddress));
    return this.#sources.get(remoteAddress);
  }

  /** Looks for changes every second, without keeping the process alive. @returns stops it */
  watch(listener: AddressListener): () => void {
    if (this.#listeners.size === 0) {
      this.#toldAddresses = this.addresses;
      const poll = (): void => {
        this.#refresh(freshMs / 2);
        if (this.#owesCall || this.#toldAddresses !== this.#addresses) this.#tell();
      };
      this.#watching = AsyncContext.root.run(() => setInterval(poll, freshMs).unref());
    }
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size === 0) clearInterval(this.#watching);
    };
  }

  /** A packet could not be sent. Perhaps its address no longer exists. */
  suspectChange(): void {
    if (this.#listeners.size === 0) return;
    this.#refresh(suspectedMs);
    if (this.#toldAddresses !== this.#addresses) this.#tell();
  }

  #tell(): void {
    this.#toldAddresses = this.#addresses;
    this.#owesCall = false;
    for (const listener of [...this.#listeners]) if (!listener()) this.#owesCall = true;
  }

  #refresh(ageMs: number): void {
    const nowMs = performance.now();
    if (Math.abs(nowMs - this.#readAtMs) < ageMs) return; // the clock goes back when a test's mock of it ends
    this.#readAtMs = nowMs;
    this.#sources.clear();
    this.#neighbours.clear();
    this.#interfaces = readInterfaces() ?? this.#interfaces;
    const addresses = this.#interfaces.map(({ address }) => address);
    if (addresses.join() !== this.#addresses.join()) this.#addresses = addresses;
  }

  #ask(remoteAddress: string): string | undefined {
    const family = remoteAddress.includes(':') ? 6 : 4;
    const asker = this.#askers.get(family) ?? AsyncContext.root.run(() => openAsker(family));
    this.#askers.set(family, asker);
    try {
      asker.connect(anyPort, remoteAddress);
      const { address } = asker.address();
      asker.disconnect(); // throws where there is no route, and so no connection
      if (!isUnicast(address)) return this.#guess(remoteAddress);
      return isLinkLocal(address) ? undefined : address;
    } catch {
      // A socket that could not be bound stays in the state of connecting for ever.
      if (!isBound(asker)) {
        this.#askers.delete(family);
        asker.close();
      }
      return undefined;
    }
  }

  /** Deno does not connect UDP sockets in the kernel, and so cannot ask for a route. */
  #guess(remoteAddress: string): string | undefined {
    return this.neighbourOf(remoteAddress) ?? this.#addresses.find((own) => canReach(own, remoteAddress));
  }
}

export const machine = new Machine();

function isBound(socket: Socket): boolean {
  try {
    socket.address();
    return true;
  } catch {
    return false;
  }
}

function openAsker(family: 4 | 6): Socket {
  const socket = createSocket({
    type: family === 6 ? 'udp6' : 'udp4',
    // Without the detour through DNS, Node connects before it returns; tests hold Node to that.
    lookup: (host, _options, found) => found(null, host, family),
  });
  socket.on('error', () => undefined); // without a route it stays unconnected, which is answer enough
  return socket.unref();
}

/**
 * The first dynamic port of a link on real sockets is random. Other stacks may share its IP address, in other processes or behind the same address
 * translator, and some peers identify an association only by address and SCTP port, not by UDP port.
 */
export function anyDynamicPort(): number {
  return randomInt(firstDynamicPort, lastPort + 1);
}
