import type { PathAddress } from '@rserpool/sctp';
import { CallbackEvent, theWorld } from '@rserpool/virtual-network';
import type { VirtualClock } from '@rserpool/virtual-network';
import { PacketPath } from './packet-path.ts';
import type { LossCause, PacketQuality } from './packet-path.ts';
import { SeenPacket } from './wire/seen-packet.ts';

/** A packet on its way. */
export interface Passage {
  readonly from: PathAddress;
  readonly to: PathAddress;
  readonly packet: SeenPacket;
}

/** Something with addresses: a machine of the world, or the attacker. */
export interface Station {
  /** Whether a process has this UDP port. */
  has(address: string, udpPort: number): boolean;
  /** The receiver may keep the bytes. @param seen the packet as sent; undefined if it was changed on the way */
  arrive(bytes: Uint8Array, passage: Passage, seen: SeenPacket | undefined): void;
}

/** Observes what happens to packets. */
export interface PacketObserver {
  onPacketSent(passage: Passage): void;
  onPacketLost(passage: Passage, cause: LossCause): void;
}

/** Addresses, the paths between them, and the packets on their way. */
export class PacketNetwork {
  readonly #clock: VirtualClock;
  readonly #observer: PacketObserver;
  readonly #stations = new Map<string, Station>();
  /** By both addresses, the lesser one first. */
  readonly #paths = new Map<string, PacketPath>();
  #quality: PacketQuality;
  #inFlight = 0;
  /** Larger packets are dropped in silence. */
  mtuBytes = Infinity;

  constructor(clock: VirtualClock, quality: PacketQuality, observer: PacketObserver) {
    this.#clock = clock;
    this.#quality = quality;
    this.#observer = observer;
  }

  /** Packets that are on their way. */
  get inFlight(): number {
    return this.#inFlight;
  }

  attach(addresses: readonly string[], station: Station): void {
    for (const address of addresses) this.#stations.set(address, station);
  }

  detach(address: string): void {
    this.#stations.delete(address);
  }

  /** Of all paths. */
  set quality(quality: PacketQuality) {
    this.#quality = quality;
    for (const path of this.#paths.values()) path.quality = quality;
  }

  path(one: string, other: string): PacketPath {
    const [first, second] = one < other ? [one, other] : [other, one];
    const key = `${first} ${second}`;
    let path = this.#paths.get(key);
    if (path === undefined) {
      path = new PacketPath(this.#quality, this.#clock.randomStream(`path ${key}`), first);
      this.#paths.set(key, path);
    }
    return path;
  }

  send(bytes: Uint8Array, from: PathAddress, to: PathAddress): void {
    const passage = { from, to, packet: new SeenPacket(bytes) };
    this.#observer.onPacketSent(passage);
    if (!this.#stations.has(from.address) || !this.#stations.has(to.address)) {
      this.#observer.onPacketLost(passage, 'nobody');
      return;
    }
    if (bytes.length > this.mtuBytes) {
      this.#observer.onPacketLost(passage, 'size');
      return;
    }
    const path = this.path(from.address, to.address);
    const { lost, delaysMs } = path.fate(from.address, this.#clock.nowMs, bytes.length);
    if (lost !== undefined) this.#observer.onPacketLost(passage, lost);
    for (const delayMs of delaysMs) {
      this.#inFlight += 1;
      const arriving = path.perhapsCorrupted(bytes);
      const arrive = (): void => this.#arrive(passage, arriving);
      this.#clock.schedule(new CallbackEvent(theWorld, 'packet', arrive), delayMs);
    }
  }

  #arrive(passage: Passage, bytes: Uint8Array): void {
    this.#inFlight -= 1;
    const station = this.#stations.get(passage.to.address);
    if (station?.has(passage.to.address, passage.to.udpPort) !== true) {
      this.#observer.onPacketLost(passage, 'nobody');
      return;
    }
    const isIntact = bytes === passage.packet.bytes;
    // Each copy that arrives is the receiver's own.
    station.arrive(bytes.slice(), passage, isIntact ? passage.packet : undefined);
  }
}
