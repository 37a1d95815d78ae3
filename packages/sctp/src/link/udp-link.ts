import { canonicalAddress, isLoopback, isWildcard } from '../port/address-scope.ts';
import type { Fragmentation, PathAddress, ProcessWatch, Routes } from '../port/packet-link.ts';
import type { SctpHost } from '../port/sctp-host.ts';
import { commonHeaderBytes } from '../packet/packet-layout.ts';
import { SctpError } from '../sctp-error.ts';
import { limitedErrorLog } from './limited-error-log.ts';
import { LifelineListener } from './lifeline.ts';
import { lifelineNote, lifelinePortOf, noteOf } from './link-note.ts';
import { localAddressesOf, standsFor } from './local-addresses.ts';
import type { LocalAddress } from './local-addresses.ts';
import { anyDynamicPort, machine } from './machine.ts';
import { checkMtu, commonMtusBytes, maxPacketBytes } from './packet-size.ts';
import { PeerWatch } from './peer-watch.ts';
import { keyOf, refusals } from './refusals.ts';
import { SharedLink } from './shared-link.ts';
import { hasSocketOptions } from './socket-options.ts';
import { tryPacket } from './trial-packets.ts';
import {
  checkPeerUdpPorts,
  checkUdpPort,
  knownUdpPort,
  registeredUdpPort,
  udpPortsToTry,
} from './udp-ports.ts';
import type { PeerUdpPorts } from './udp-ports.ts';
import { UdpSocket } from './udp-socket.ts';
import type { UdpSocketHandler } from './udp-socket.ts';

const udpHeaderBytes = 8;
/** UDP ports that are tried until one is free at every address. */
const maxBindTries = 20;

export interface UdpLinkOptions {
  /**
   * Local addresses. 0.0.0.0 means all current IPv4 addresses of the machine, and :: those of both families; each peer then learns the ones that
   * the routes to it use. Default: `['::']`.
   */
  readonly addresses?: readonly string[];
  /** The UDP port, the same at all addresses; 0 for any free one. Default: 9899 (RFC 6951). */
  readonly udpPort?: number;
  /** Default: 9899 is tried, then the same as their SCTP port. */
  readonly peerUdpPorts?: PeerUdpPorts;
  /** The largest IP packet, 1,280 to 65,535. Default: 1,280, which gets through tunnels, and 1,500 on loopback; more where probes show it. */
  readonly mtuBytes?: number;
  /** Lets other processes hold an idle TCP connection, at any free port, whose end tells them that this process has died. Default: false. */
  readonly offersLifelines?: boolean;
  /** Logs packets that could not be sent, at debug level, once per second for each kind of error; warns if the firewall rejects them. Default: no log. */
  readonly log?: SctpHost['log'];
}

/** Errors of sockets that may mean that the machine's addresses or routes have changed. */
const signsOfChange: readonly unknown[] = ['EINVAL', 'EADDRNOTAVAIL', 'ENETUNREACH'];

/**
 * SCTP in UDP (RFC 6951). Each local address has its own socket, so that packets leave from the address of their path. Peers abort
 * associations whose packets come from addresses that they do not know.
 */
export class UdpLink extends SharedLink {
  readonly udpPort: number;
  readonly isWildcard: boolean;
  readonly readsBatches = true;
  readonly routes: Routes = {
    isOwn: (address) => machine.isOwn(address),
    neighbourOf: (address) => machine.neighbourOf(address),
    sourceTo: (address) => this.#sourceTo(address),
  };
  readonly #sockets: Map<string, UdpSocket>;
  readonly #wildcards: readonly string[];
  readonly #endFollowing: () => void;
  readonly #socketHandler: UdpSocketHandler;
  readonly #watch: PeerWatch;
  readonly #lifelines: LifelineListener | undefined;
  #isReferenced = true;
  #isClosed = false;
  readonly #peerUdpPorts: PeerUdpPorts;
  readonly #mtuBytes: number | undefined;
  /** The system has chosen the UDP port, so no peer has it in its configuration. */
  readonly #hasAnyPort: boolean;
  /** Then no other process of this machine has this number, and we have not assigned it yet. */
  #isOwnNumberFree: boolean;

  /**
   * Bound when it returns.
   * @throws SctpError invalid-argument, address-in-use, address-not-available, socket-failed
   */
  constructor(options: UdpLinkOptions = {}) {
    super(anyDynamicPort());
    const { addresses = ['::'], udpPort = registeredUdpPort, mtuBytes } = options;
    checkUdpPort('udpPort', udpPort, 0);
    this.#hasAnyPort = udpPort === 0;
    this.#isOwnNumberFree = this.#hasAnyPort;
    this.#peerUdpPorts = options.peerUdpPorts ?? {};
    checkPeerUdpPorts(this.#peerUdpPorts);
    checkMtu(mtuBytes);
    this.#mtuBytes = mtuBytes;
    const logError = limitedErrorLog(options.log);
    this.#socketHandler = {
      onPacket: (packet, localAddress, from) => {
        // Existing associations have priority. INITs and probes are repeated, and thousands of them would delay the others until they are lost.
        if (isFromStranger(packet) && this.#sockets.get(localAddress)?.isLate === true) return;
        if (noteOf(packet) === undefined) this.deliver(packet, localAddress, from);
        else this.#answerProbe(packet, localAddress, from);
      },
      onError: (error) => {
        logError(error);
        if ('code' in error && signsOfChange.includes(error.code)) machine.suspectChange();
      },
    };
    const sockets = this.#bind(localAddressesOf(addresses), udpPort);
    this.#sockets = new Map(sockets.map((socket) => [socket.address, socket]));
    this.udpPort = sockets[0]?.udpPort ?? udpPort;
    this.#watch = new PeerWatch(this.udpPort);
    if (options.offersLifelines === true) this.#lifelines = new LifelineListener();
    this.#wildcards = addresses.map(canonicalAddress).filter(isWildcard);
    this.isWildcard = this.#wildcards.length > 0;
    this.#endFollowing = this.isWildcard ? machine.watch(() => this.#followMachine()) : () => undefined;
  }

  get localAddresses(): readonly string[] {
    return [...this.#sockets.keys()];
  }

  /**
   * Adds a local address at the same UDP port, for new associations. Existing ones need `dynamicAddresses` for it. Does nothing if the link
   * already has it.
   * @throws SctpError invalid-argument, address-in-use, address-not-available, socket-failed; closed
   */
  addAddress(address: string): void {
    if (this.#isClosed) throw new SctpError('closed', `addAddress ${address}: the link is closed`);
    for (const added of localAddressesOf([address])) this.#open(added.address);
  }

  /**
   * Removes a local address, which then neither sends nor receives packets. Associations whose peers know no other address are lost, except those with
   * `dynamicAddresses`. A wildcard adds the address again when a route needs it.
   */
  removeAddress(address: string): void {
    this.#sockets.get(address)?.close();
    if (this.#sockets.delete(address)) this.addressesGone();
  }

  send(packet: Uint8Array, localAddress: string, remote: PathAddress, fragmentation?: Fragmentation): void {
    this.#sockets.get(localAddress)?.send(packet, remote, fragmentation);
  }

  watch(
    localAddress: string,
    remote: PathAddress,
    onRefused: (roundTripMs?: number) => void,
    isIdle?: () => boolean,
    onConfirmed?: () => void,
  ): ProcessWatch {
    return this.#watch.watch(localAddress, remote, onRefused, isIdle, onConfirmed);
  }

  probe(localAddress: string, remote: PathAddress, onRefused: () => void): () => void {
    return this.#watch.probe(localAddress, remote, onRefused);
  }

  /** @internal */
  tryPacket(
    packet: Uint8Array,
    localAddress: string,
    remote: PathAddress,
    onRefused: () => void,
  ): () => void {
    return tryPacket(packet, localAddress, remote, onRefused);
  }

  udpPortsToTry(address: string, port: number): readonly [number, ...number[]] {
    const udpPorts = udpPortsToTry(this.#peerUdpPorts, address, port);
    // The peer's own port is then known, and its machine has no ICMP errors left to refuse the others.
    const hasJustDied = refusals.hasJustDied(keyOf({ address, udpPort: port }));
    return hasJustDied && udpPorts.includes(port) ? [port] : udpPorts;
  }

  knownUdpPort(address: string, port: number): number | undefined {
    return knownUdpPort(this.#peerUdpPorts, address, port);
  }

  maxPacketBytes(address: string): number {
    return maxPacketBytes(address, this.#mtuBytes, udpHeaderBytes);
  }

  /** Without socket options, the kernel would fragment a probe that is too large, and it would arrive. On loopback that does no harm. */
  nextPacketBytes(address: string, sizeBytes: number): number | undefined {
    if (this.#mtuBytes !== undefined || !(isLoopback(address) || hasSocketOptions())) return undefined;
    return commonMtusBytes
      .map((mtuBytes) => maxPacketBytes(address, mtuBytes, udpHeaderBytes))
      .find((next) => next > sizeBytes);
  }

  /**
   * Starts with the number of its UDP port if the system has chosen that. No other process can have this number, but two may choose the same random
   * one.
   */
  override allocatePort(): number {
    const isFirst = this.#isOwnNumberFree && !this.has(this.udpPort);
    this.#isOwnNumberFree = false;
    return isFirst ? this.udpPort : super.allocatePort();
  }

  /** Keeps the process alive, which is the default; `unref` does the opposite. */
  ref(): void {
    this.#isReferenced = true;
    for (const socket of this.#sockets.values()) socket.ref();
  }

  unref(): void {
    this.#isReferenced = false;
    for (const socket of this.#sockets.values()) socket.unref();
  }

  override close(): void {
    super.close();
    this.#isClosed = true;
    this.#endFollowing();
    this.#watch.close();
    this.#lifelines?.close();
    for (const socket of this.#sockets.values()) socket.close();
  }

  #open(address: string, udpPort = this.udpPort): void {
    if (this.#sockets.has(address)) return;
    const socket = new UdpSocket(address, udpPort, this.#socketHandler);
    if (!this.#isReferenced) socket.unref();
    this.#sockets.set(address, socket);
  }

  /** The kernel's answer, if the link has that address. A route may use an address that is in no list of interfaces, because the cable is unplugged. */
  #sourceTo(remoteAddress: string): string | undefined {
    const source = machine.sourceTo(remoteAddress);
    if (source === undefined) return undefined;
    const isMeant = this.#wildcards.some((wildcard) => standsFor(wildcard, source));
    return this.#sockets.has(source) || (isMeant && this.#tryToOpen(source)) ? source : undefined;
  }

  /** Updates a wildcard link to the machine's current addresses. @returns whether the link has all of them */
  #followMachine(): boolean {
    const present = machine.addresses.filter((address) =>
      this.#wildcards.some((wildcard) => standsFor(wildcard, address)),
    );
    const isComplete = present.map((address) => this.#tryToOpen(address)).every(Boolean);
    for (const [address, socket] of this.#sockets) {
      if (machine.has(address)) continue;
      socket.close();
      this.#sockets.delete(address);
    }
    this.addressesGone(); // also if there are only new ones: an association may wait for one
    return isComplete;
  }

  /** Opens a socket at the same UDP port, or at any other if that is taken and the number does not matter. @returns whether it succeeded */
  #tryToOpen(address: string): boolean {
    for (const udpPort of this.#hasAnyPort ? [this.udpPort, 0] : [this.udpPort]) {
      try {
        this.#open(address, udpPort);
        return true;
      } catch (error) {
        this.#socketHandler.onError(error as Error);
      }
    }
    return false;
  }

  #answerProbe(packet: Uint8Array, localAddress: string, from: PathAddress): void {
    const answer = this.#watch.answer(packet, from);
    if (answer !== undefined) this.send(answer, localAddress, from);
    else if (lifelinePortOf(noteOf(packet)) === 0) {
      const asker = { ...from };
      this.#lifelines?.portAt(localAddress, (port) => this.send(lifelineNote(port), localAddress, asker));
    }
  }

  /** One socket for each address, all at the same port. */
  #bind(addresses: readonly LocalAddress[], udpPort: number): UdpSocket[] {
    for (let tries = 1; ; tries += 1) {
      const bound: UdpSocket[] = [];
      try {
        this.#bindAll(addresses, udpPort, bound);
        return bound;
      } catch (error) {
        for (const socket of bound) socket.close();
        const inUse = error instanceof SctpError && error.code === 'address-in-use';
        if (!inUse || udpPort !== 0 || bound.length === 0 || tries >= maxBindTries) throw error;
      }
    }
  }

  #bindAll(addresses: readonly LocalAddress[], udpPort: number, bound: UdpSocket[]): void {
    let lastError: unknown;
    for (const { address, optional } of addresses) {
      try {
        bound.push(new UdpSocket(address, bound[0]?.udpPort ?? udpPort, this.#socketHandler));
      } catch (error) {
        lastError = error;
        const unavailable = error instanceof SctpError && error.code === 'address-not-available';
        if (!optional || !unavailable) throw error;
        this.#socketHandler.onError(error); // the address of an interface that is not ready; IPv6 takes a second
      }
    }
    if (bound.length === 0) throw lastError;
  }
}

/** An INIT, the only packet without a verification tag (RFC 9260 section 8.5.1), or a probe. */
function isFromStranger(packet: Uint8Array): boolean {
  return (
    packet.length < commonHeaderBytes ||
    (packet[4] === 0 && packet[5] === 0 && packet[6] === 0 && packet[7] === 0)
  );
}
