import type {
  Association,
  AssociationHandler,
  DownReason,
  Endpoint,
  Message,
  ProgressDirection,
  Timer,
  TransportPort,
} from '@rserpool/pool-engine';
import { SctpEndpoint, SharedLink } from '@rserpool/sctp/engine';
import type { PathAddress, ProcessWatch, Routes, SctpHost } from '@rserpool/sctp/engine';
import { OwnSctpTransport } from '@rserpool/transport/own-sctp';
import type { MessageTransport } from '@rserpool/wire';
import { CallbackEvent } from './event-queue.ts';
import { TimerEvent } from './virtual-clock.ts';
import { VirtualHost } from './virtual-host.ts';
import type { VirtualLink } from './virtual-link.ts';
import type { VirtualNetwork } from './virtual-network.ts';
import type { NodeUser, VirtualNode } from './virtual-node.ts';

/** What fits an IP packet that every network carries, beside the headers of IP and UDP: as the UDP link has it. */
const maxPacketBytes = 1_252;
/** How soon the peers of a process that died hear from its machine that nobody has the port: UDP links ask that often. */
const refusalAfterMs = 150;

/** Sees each packet when it is sent, with the addresses of its two ends. */
type PacketTap = (packet: Uint8Array, from: string, to: string) => void;

/**
 * SCTP as it ships, over the links of a virtual network: a packet is lost, delayed, doubled or cut off as the link says. The stack is a part of
 * its process, as in production: it hangs and dies with it.
 */
export class VirtualSctp {
  readonly #network: VirtualNetwork;
  readonly #onPacket: PacketTap;
  readonly #stacks = new Map<VirtualNode, Stack>();

  constructor(network: VirtualNetwork, onPacket: PacketTap = () => undefined) {
    this.#network = network;
    this.#onPacket = onPacket;
  }

  /** The port as the process of a node sees it. @param from the endpoint that it connects from; default: another port each time */
  port(node: VirtualNode, from?: MessageTransport): TransportPort {
    const stack = this.#stackOf(node);
    return {
      connect: (remote, handler) => stack.connect(remote, handler, from),
      listen: (local, accept) => new Promise((resolve) => resolve(stack.listen(local, accept))),
    };
  }

  /** A packet begins its way. */
  carry(packet: Uint8Array, from: string, to: string): void {
    this.#onPacket(packet, from, to);
    const { clock } = this.#network;
    const node = this.#network.lastNode(to);
    const stack = node === undefined ? undefined : this.#stacks.get(node);
    const direction = this.#network.link(from, to).direction(from);
    if (stack === undefined || direction.isCut) return;
    const { lost, delayMs, duplicateDelayMs } = direction.fate(clock.nowMs, packet.length);
    const arrive = (): void => stack.link.arrive(packet.slice(), to, from);
    if (!lost) clock.schedule(new CallbackEvent(stack.node, 'packet', arrive), delayMs);
    if (duplicateDelayMs !== undefined)
      clock.schedule(new CallbackEvent(stack.node, 'packet', arrive), duplicateDelayMs);
  }

  /** The machine of a process that died refuses packets, unless another one has started. */
  died({ node }: Stack): void {
    this.#stacks.delete(node);
    for (const address of node.addresses)
      this.#network.clock.setTimer(refusalAfterMs, () => this.ask(address));
  }

  /** Whether the machine at an address is there, and no process that takes packets. */
  refuses(address: string): boolean {
    const node = this.#network.lastNode(address);
    return node?.alive === false && !node.vanished && node.addresses.includes(address);
  }

  /** Whoever watches an address hears if it refuses packets. */
  ask(address: string): void {
    if (this.refuses(address)) for (const { link } of this.#stacks.values()) link.hearRefusal(address);
  }

  #stackOf(node: VirtualNode): Stack {
    let stack = this.#stacks.get(node);
    if (stack === undefined) this.#stacks.set(node, (stack = new Stack(this, node)));
    return stack;
  }
}

/** The SCTP of one process. */
class Stack implements NodeUser {
  readonly node: VirtualNode;
  readonly link: NodeLink;
  readonly #sctp: VirtualSctp;
  readonly #transport: OwnSctpTransport;
  readonly #endpoints = new Map<number, Endpoint>();

  constructor(sctp: VirtualSctp, node: VirtualNode) {
    const { connectTimeoutMs, failureDetectionMs } = node.network;
    const host = new StackHost(node);
    const link = new NodeLink(sctp, node);
    link.attachDefault(new SctpEndpoint(host, link, { port: 0 }));
    const taken = (port: number) => ({ link, port: port || link.allocatePort(), giveBack: () => undefined });
    this.node = node;
    this.link = link;
    this.#sctp = sctp;
    this.#transport = new OwnSctpTransport({
      host,
      links: { forClient: () => taken(0), forEndpoint: (_addresses, port) => taken(port) },
      limits: undefined,
      timing: { connectTimeoutMs, heartbeatTimeoutMs: failureDetectionMs },
    });
    node.users.add(this);
  }

  connect(remote: MessageTransport, handler: AssociationHandler, from?: MessageTransport): Association {
    const port = from === undefined ? this.#transport : this.#endpoints.get(from.port);
    if (port === undefined) throw new Error(`connect: nothing listens at port ${String(from?.port)}`);
    const open = (connection: Connection): Association => port.connect(remote, connection);
    return new Connection(this.node, 'connect', open, () => handler).association;
  }

  listen(local: MessageTransport, accept: (association: Association) => AssociationHandler): Endpoint {
    const endpoint = this.#transport.bind(
      local,
      (association) => new Connection(this.node, 'accept', () => association, accept),
    );
    this.#endpoints.set(endpoint.local.port, endpoint);
    return endpoint;
  }

  onNodeDied(): void {
    this.#sctp.died(this);
  }

  onAddressGone(): void {
    this.link.lostAddress();
  }
}

/** Counts as a connection of its process while it is not down, and tells the network's observer of its end. */
class Connection implements AssociationHandler, NodeUser {
  readonly association: Association;
  readonly #node: VirtualNode;
  readonly #handler: AssociationHandler;

  constructor(
    node: VirtualNode,
    what: 'connect' | 'accept',
    open: (connection: Connection) => Association,
    handlerOf: (association: Association) => AssociationHandler,
  ) {
    this.#node = node;
    this.association = open(this);
    this.#observe(what);
    node.users.add(this);
    this.#handler = handlerOf(this.association);
  }

  onNodeDied(): void {
    // Nobody is left to hear it; the peer finds out.
  }

  onUp(): void {
    this.#observe('up');
    this.#handler.onUp();
  }

  onConnectRefused(): void {
    this.#handler.onConnectRefused?.();
  }

  onMessage(message: Message): void {
    this.#handler.onMessage(message);
  }

  onWritable(): void {
    this.#handler.onWritable();
  }

  onProgress(direction: ProgressDirection): void {
    this.#handler.onProgress?.(direction);
  }

  onDown(reason: DownReason, undelivered: readonly Message[]): void {
    this.#node.users.delete(this);
    const { address, network } = this.#node;
    const [to = ''] = this.association.remote.addresses;
    for (const message of undelivered) network.observer?.onUndeliverable?.(address, to, message);
    this.#observe(reason);
    this.#handler.onDown(reason, undelivered);
  }

  #observe(what: 'connect' | 'accept' | 'up' | DownReason): void {
    this.#node.network.observer?.onConnection?.(what, this.association.remote, this.#node);
  }
}

/** A listener for refused packets of the machine at an address. */
interface Watch {
  readonly link: VirtualLink;
  readonly address: string;
  readonly onRefused: (roundTripMs: number) => void;
}

/** All addresses of a node, as a UDP link at a wildcard has them. */
class NodeLink extends SharedLink {
  readonly isWildcard = true;
  readonly routes: Routes = {
    isOwn: (address) => this.#node.toldAddresses.includes(address),
    sourceTo: (remote) => this.#sourceTo(remote),
  };
  readonly #sctp: VirtualSctp;
  readonly #node: VirtualNode;
  readonly #watches = new Set<Watch>();

  constructor(sctp: VirtualSctp, node: VirtualNode) {
    super(node.ephemeralPort());
    this.#sctp = sctp;
    this.#node = node;
  }

  get localAddresses(): readonly string[] {
    return this.#node.toldAddresses;
  }

  send(packet: Uint8Array, localAddress: string, { address }: PathAddress): void {
    const { addresses, sharedAddresses } = this.#node;
    // Docker translates the address of its bridge.
    const source = sharedAddresses.includes(localAddress) ? this.#sourceTo(address) : localAddress;
    if (source !== undefined && addresses.includes(source)) this.#sctp.carry(packet, source, address);
  }

  watch(localAddress: string, { address }: PathAddress, onRefused: Watch['onRefused']): ProcessWatch {
    const watch = { link: this.#node.network.link(localAddress, address), address, onRefused };
    this.#watches.add(watch);
    const ask = (): void => {
      if (this.#sctp.refuses(address)) this.hearRefusal(address);
    };
    return { ask, end: () => void this.#watches.delete(watch) };
  }

  probe(localAddress: string, remote: PathAddress, onRefused: () => void): () => void {
    const { address } = remote;
    const { clock } = this.#node.network;
    const askedMs = this.#node.network.link(localAddress, address).roundTripTimeMs;
    clock.setTimer(askedMs, () => this.#sctp.ask(address));
    return this.watch(localAddress, remote, onRefused).end;
  }

  tryPacket(
    _packet: Uint8Array,
    localAddress: string,
    remote: PathAddress,
    onRefused: () => void,
  ): () => void {
    return this.probe(localAddress, remote, onRefused);
  }

  udpPortsToTry(): readonly [number, ...number[]] {
    return [0];
  }

  maxPacketBytes(): number {
    return maxPacketBytes;
  }

  arrive(packet: Uint8Array, localAddress: string, from: string): void {
    if (this.#node.addresses.includes(localAddress))
      this.deliver(packet, localAddress, { address: from, udpPort: 0 });
  }

  /** The machine at an address says that nobody takes packets there. */
  hearRefusal(by: string): void {
    for (const watch of this.#watches) {
      const { link, address, onRefused } = watch;
      if (address !== by || link.isCut) continue;
      const hear = (): void => {
        if (this.#watches.has(watch)) onRefused(link.roundTripTimeMs);
      };
      this.#node.network.clock.schedule(new CallbackEvent(this.#node, 'packet', hear), link.roundTripTimeMs);
    }
  }

  lostAddress(): void {
    this.addressesGone();
  }

  /** The kernel's choice: from the network that the peer is in, or else the first (RFC 6724 section 5, rule 8). */
  #sourceTo(remote: string): string | undefined {
    const inCommon = (own: string): number => {
      let length = 0;
      while (length < own.length && own[length] === remote[length]) length += 1;
      return length;
    };
    return [...this.#node.addresses].sort((one, other) => inCommon(other) - inCommon(one))[0];
  }
}

/** The process's host as the stack sees it. Its timers have names of their own, to distinguish them from those of the engines. */
class StackHost extends VirtualHost implements SctpHost {
  readonly #node: VirtualNode;

  constructor(node: VirtualNode) {
    super(node.network.clock, `sctp ${node.address}`, node, node.network.logEntries);
    this.#node = node;
  }

  override setTimer(delayMs: number, onExpiry: () => void): Timer {
    const { clock } = this.#node.network;
    const timer = new StackTimer(clock, this.#node, onExpiry);
    clock.schedule(timer, delayMs);
    return timer;
  }

  /** Nobody forges cookies here: four hashes (FNV-1a) do for a code that tells keys and data apart. */
  authenticate(key: Uint8Array, data: Uint8Array): Uint8Array {
    const hashes = Uint32Array.of(1, 2, 3, 4);
    for (const bytes of [key, data]) {
      for (const byte of bytes) {
        for (let at = 0; at < hashes.length; at += 1)
          hashes[at] = Math.imul((hashes[at] ?? 0) ^ byte, 0x01000193 + 2 * at);
      }
    }
    return new Uint8Array(hashes.buffer);
  }
}

class StackTimer extends TimerEvent {
  override get kind(): string {
    return 'sctp timer';
  }
}
