import type { DownReason } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';
import type { DelayDistribution } from './delay-distribution.ts';
import { perfectLink } from './link-quality.ts';
import type { LinkQuality } from './link-quality.ts';
import type { RandomStream } from './random-stream.ts';
import type { VirtualClock } from './virtual-clock.ts';
import type { VirtualLogEntry } from './virtual-host.ts';
import { VirtualLink } from './virtual-link.ts';
import { VirtualNode } from './virtual-node.ts';

export interface VirtualNetworkOptions {
  /** One-way delay of every link that has none of its own. Default 1 to 5 ms. */
  readonly delay?: DelayDistribution;
  /** Quality of every link that has none of its own. Default: {@link perfectLink}. */
  readonly quality?: Partial<LinkQuality>;
  /** How long a silent peer is tolerated before its connections are lost. Default 10 s. */
  readonly failureDetectionMs?: number;
  /** How long a connection attempt without any answer takes. Default 3 s. */
  readonly connectTimeoutMs?: number;
  /** The number of port ranges, of which each process draws one to connect from. Default 1: a new process comes from where the last one came. */
  readonly portRanges?: number;
  /** How long a machine takes to end the associations of an address that it has lost. Default 1 s. */
  readonly addressCheckMs?: number;
}

/** Sees what becomes of a network's connections, at the time at which it happens. */
export interface NetworkObserver {
  /** A message never will be delivered, since its connection is down. */
  onUndeliverable?(fromAddress: string, toAddress: string, message: unknown): void;
  /** A process opens, accepts or has a connection, or hears that it is down. */
  onConnection?(
    what: 'connect' | 'accept' | 'up' | DownReason,
    remote: MessageTransport,
    node: VirtualNode,
  ): void;
}

export interface OneWay {
  /** Only what is sent from the first address (of the first process) to the second is concerned. */
  readonly oneWay?: boolean;
}

/** Addresses and the links between them. What travels is typed and the business of {@link VirtualProtocol} and the others. */
export class VirtualNetwork {
  readonly clock: VirtualClock;
  readonly failureDetectionMs: number;
  readonly connectTimeoutMs: number;
  readonly addressCheckMs: number;
  readonly portRanges: number;
  readonly portStream: RandomStream;
  /** The log lines of all hosts. */
  readonly logEntries: VirtualLogEntry[] = [];
  observer: NetworkObserver | undefined;
  #defaultQuality: LinkQuality;
  readonly #nodes = new Map<string, VirtualNode>();
  /** By either address, then by the other. */
  readonly #links = new Map<string, Map<string, VirtualLink>>();
  readonly #linksOfDefaultQuality = new Set<VirtualLink>();
  /** Addresses that came or went while a process ran, and when. */
  readonly #changedAddresses = new Map<string, { readonly isGone: boolean; readonly atMs: number }>();

  constructor(clock: VirtualClock, options: VirtualNetworkOptions = {}) {
    this.clock = clock;
    const delay = options.delay === undefined ? {} : { delay: options.delay };
    this.#defaultQuality = { ...perfectLink, ...delay, ...options.quality };
    this.failureDetectionMs = options.failureDetectionMs ?? 10_000;
    this.connectTimeoutMs = options.connectTimeoutMs ?? 3_000;
    this.addressCheckMs = options.addressCheckMs ?? 1_000;
    this.portRanges = options.portRanges ?? 1;
    this.portStream = clock.randomStream('ports');
  }

  /**
   * The living process at an address; a new one where there is none.
   * @param further other addresses of a new process; default: those that the last process at the address had
   * @throws Error when a further address is that of another living process
   */
  node(address: string, ...further: readonly string[]): VirtualNode {
    const living = this.#livingNode(address);
    if (living !== undefined) {
      const foreign = further.find((other) => !living.addresses.includes(other));
      if (foreign !== undefined) throw new Error(`node: ${address} lives already, without ${foreign}`);
      return living;
    }
    const last = this.#nodes.get(address);
    const itsAddresses = last?.addresses.includes(address) === true ? last.addresses : [];
    const others = further.length > 0 ? further : itsAddresses.filter((other) => other !== address);
    const taken = others.find((other) => this.#livingNode(other));
    if (taken !== undefined) throw new Error(`node: ${taken} is an address of another living process`);
    const node = new VirtualNode(this, [address, ...others]);
    for (const own of node.addresses) {
      this.#nodes.set(own, node);
      if (this.#changedAddresses.get(own)?.isGone === true) this.#setGone(own, false);
    }
    return node;
  }

  /**
   * A living process gets a further address: a cable is plugged in, or DHCP gives it a new one.
   * @throws Error when another living process has it
   */
  addAddress(node: VirtualNode, address: string): void {
    const holder = this.#livingNode(address);
    if (holder === node) return;
    if (holder !== undefined)
      throw new Error(`addAddress: ${address} is an address of another living process`);
    if (this.#nodes.get(address) !== node) this.#replaceLinks(address);
    node.addresses = [...node.addresses, address];
    this.#nodes.set(address, node);
    this.#setGone(address, false);
  }

  /** The node loses an address: the network silently drops packets to it. Its own machine notices at once; its peers detect a failure. */
  removeAddress(node: VirtualNode, address: string): void {
    if (!node.addresses.includes(address)) return;
    node.addresses = node.addresses.filter((other) => other !== address);
    this.#setGone(address, true);
    this.clock.setTimer(
      this.addressCheckMs,
      () => {
        for (const user of [...node.users]) user.onAddressGone?.();
      },
      node,
    );
  }

  /** The process that lives, or was the last to live, at an address. */
  lastNode(address: string): VirtualNode | undefined {
    return this.#nodes.get(address);
  }

  link(left: string, right: string): VirtualLink {
    return this.#links.get(left)?.get(right) ?? this.#newLink(left, right);
  }

  setDelay(left: string, right: string, delay: DelayDistribution): void {
    this.setLink(left, right, { delay });
  }

  /** Gives a link a quality of its own, both directions. What is not given stays as it is. */
  setLink(left: string, right: string, quality: Partial<LinkQuality>): void {
    const link = this.link(left, right);
    link.quality = { ...link.quality, ...quality };
    link.changedAtMs = this.clock.nowMs;
    this.#linksOfDefaultQuality.delete(link);
  }

  /** Changes the quality of all links that have none of their own, those to come too. What is not given stays as it is. */
  setDefaultLink(quality: Partial<LinkQuality>): void {
    this.#defaultQuality = { ...this.#defaultQuality, ...quality };
    for (const link of this.#linksOfDefaultQuality) {
      link.quality = this.#defaultQuality;
      link.changedAtMs = this.clock.nowMs;
    }
  }

  /**
   * A silent partition: packets are dropped without an error. Connections without another path are lost after the failure
   * detection time; what they carry arrives late if the link is healed before.
   */
  cut(from: string, to: string, { oneWay = false }: OneWay = {}): void {
    const link = this.link(from, to);
    link.cut(oneWay ? from : undefined);
    link.changedAtMs = this.clock.nowMs;
  }

  heal(from: string, to: string, { oneWay = false }: OneWay = {}): void {
    const link = this.link(from, to);
    link.heal(oneWay ? from : undefined);
    link.changedAtMs = this.clock.nowMs;
  }

  /** Cuts every link between the addresses of two processes. */
  cutHosts(from: string, to: string, options?: OneWay): void {
    for (const near of this.#addressesOf(from)) {
      for (const far of this.#addressesOf(to)) this.cut(near, far, options);
    }
  }

  healHosts(from: string, to: string, options?: OneWay): void {
    for (const near of this.#addressesOf(from)) {
      for (const far of this.#addressesOf(to)) this.heal(near, far, options);
    }
  }

  /**
   * Kills the process at an address: what it scheduled does not happen and nothing reaches it. What it had sent may
   * still arrive before its peers hear of the death.
   * @param how 'process' (default): its kernel resets its connections, peers lose them one delay later. 'machine': nobody
   *   is left to do that, peers lose them after the failure detection time.
   */
  kill(address: string, how: 'process' | 'machine' = 'process'): void {
    const node = this.#nodes.get(address);
    if (node?.alive === true) node.die(how === 'machine');
  }

  /**
   * The process at an address hangs (SIGSTOP): its timers and whatever reaches it wait. Its connections stay up, as a kernel
   * holds them; new ones are not accepted meanwhile.
   */
  suspend(address: string): void {
    this.#nodes.get(address)?.suspend();
  }

  /** The process continues (SIGCONT): everything that waited happens now, in the order in which it was due. */
  resume(address: string): void {
    this.#nodes.get(address)?.resume();
  }

  #livingNode(address: string): VirtualNode | undefined {
    const node = this.#nodes.get(address);
    return node?.alive === true && node.addresses.includes(address) ? node : undefined;
  }

  #setGone(address: string, isGone: boolean): void {
    this.#changedAddresses.set(address, { isGone, atMs: this.clock.nowMs });
    for (const [other, link] of this.#linksFrom(address)) {
      link.missesAnEnd = isGone || this.#changedAddresses.get(other)?.isGone === true;
      link.changedAtMs = this.clock.nowMs;
      if (isGone) continue;
      link.heal(); // whatever befell the last cable
      link.quality = this.#defaultQuality;
      this.#linksOfDefaultQuality.add(link);
    }
  }

  /** Another machine has the address from now on: what was connected over its links does not reach the one that had it. */
  #replaceLinks(address: string): void {
    for (const [other, link] of this.#linksFrom(address)) {
      link.missesAnEnd = true;
      this.#linksFrom(other).delete(address);
      this.#linksOfDefaultQuality.delete(link);
    }
    this.#links.delete(address);
  }

  #addressesOf(address: string): readonly string[] {
    return this.#nodes.get(address)?.addresses ?? [address];
  }

  #newLink(left: string, right: string): VirtualLink {
    const [first, second] = left < right ? [left, right] : [right, left];
    const link = new VirtualLink(
      this.#defaultQuality,
      this.clock.randomStream(`link ${first}|${second}`),
      first,
    );
    this.#linksFrom(left).set(right, link);
    this.#linksFrom(right).set(left, link);
    this.#linksOfDefaultQuality.add(link);
    for (const end of [left, right]) {
      const change = this.#changedAddresses.get(end);
      if (change === undefined) continue;
      if (change.isGone) link.missesAnEnd = true;
      link.changedAtMs = Math.max(link.changedAtMs, change.atMs);
    }
    return link;
  }

  #linksFrom(address: string): Map<string, VirtualLink> {
    let links = this.#links.get(address);
    if (links === undefined) this.#links.set(address, (links = new Map<string, VirtualLink>()));
    return links;
  }
}
