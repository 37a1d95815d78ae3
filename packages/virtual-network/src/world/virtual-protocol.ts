import { TransportError, isWildcard } from '@rserpool/pool-engine';
import type { ChannelAcceptor, ChannelConnector } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';
import { VirtualChannel } from './virtual-channel.ts';
import type { Path, VirtualChannelHandler } from './virtual-channel.ts';
import type { VirtualNetwork } from './virtual-network.ts';
import type { VirtualNode } from './virtual-node.ts';

interface Listener<M> {
  readonly node: VirtualNode;
  readonly accept: (channel: VirtualChannel<M>) => VirtualChannelHandler<M>;
  /** What it has accepted and is not down, by the address and port at the other end. */
  readonly accepted: Map<string, VirtualChannel<M>>;
}

/**
 * Who listens where for messages of one type, and how to connect to them: without a codec, the type parameter sees to it
 * that both ends speak the same. One instance belongs to one network.
 */
export class VirtualProtocol<M> {
  readonly #sizeOf: (message: M) => number;
  /** By process, then by protocol, address and port. */
  readonly #listeners = new WeakMap<VirtualNode, Map<string, Listener<M>>>();

  /** @param sizeOf what a message takes of a link's bandwidth, in bytes; default: nothing */
  constructor(sizeOf: (message: M) => number = () => 0) {
    this.#sizeOf = sizeOf;
  }

  /**
   * @param local all addresses must be the node's own; 0.0.0.0 means all present and future ones
   * @throws TransportError address-in-use when a living process listens there, address-not-available
   */
  listen(node: VirtualNode, local: MessageTransport, acceptor: ChannelAcceptor<M, M>): { close(): void } {
    return this.listenRaw(node, local, acceptor);
  }

  connect(node: VirtualNode, remote: MessageTransport, handler: VirtualChannelHandler<M>): VirtualChannel<M> {
    return this.connectFrom(
      node,
      localTransport(node, { ...remote, port: node.ephemeralPort() }),
      remote,
      handler,
    );
  }

  /** As an engine's host wants it. */
  connector(node: VirtualNode): ChannelConnector<M, M> {
    return (remote, handler) => this.connect(node, remote, handler);
  }

  /** As `listen`, with all that a virtual channel has. */
  listenRaw(
    node: VirtualNode,
    local: MessageTransport,
    accept: (channel: VirtualChannel<M>) => VirtualChannelHandler<M>,
  ): { close(): void } {
    const foreign = local.addresses.find(
      (address) => !isWildcard(address) && !node.addresses.includes(address),
    );
    if (foreign !== undefined || local.addresses.length === 0) {
      const expected = `expected an address of ${node.addresses.join(', ')}`;
      throw new TransportError('address-not-available', `listen: ${expected}, got ${foreign ?? 'none'}`);
    }
    const listeners = this.#listeners.get(node) ?? new Map<string, Listener<M>>();
    this.#listeners.set(node, listeners);
    const keys = local.addresses.map((address) => listenerKey(local, address));
    const taken = keys.find((key) => listeners.has(key));
    if (taken !== undefined) throw new TransportError('address-in-use', `listen: ${taken} is in use`);
    const listener: Listener<M> = { node, accept, accepted: new Map<string, VirtualChannel<M>>() };
    for (const key of keys) listeners.set(key, listener);
    return {
      close: () => {
        for (const key of keys) if (listeners.get(key) === listener) listeners.delete(key);
      },
    };
  }

  /** Connects to the process that lives, or was the last to live, at the first possible of the remote addresses. */
  connectFrom(
    node: VirtualNode,
    bound: MessageTransport,
    remote: MessageTransport,
    handler: VirtualChannelHandler<M>,
  ): VirtualChannel<M> {
    const { network } = node;
    const local = bound.addresses.some(isWildcard) ? localTransport(node, bound) : bound;
    const [near, far] = [nearAddresses(node, local), farAddresses(node, remote)];
    const address = far[0] ?? '';
    const sizeOf = this.#sizeOf;
    const paths = pathsBetween(network, near, far);
    const opener = new VirtualChannel<M>({ node, paths, peerAddress: address, local, remote, sizeOf });
    const accept = (listener: Listener<M>): void => {
      if (!opener.isDialling) return;
      if (this.#listenerAt(listener.node, remote, address) !== listener) {
        opener.refuse();
        return;
      }
      const [here, back] = [listener.node, pathsBetween(network, far, near)];
      // The peer may know addresses that this machine no longer has.
      const present = remote.addresses.filter((known) => here.addresses.includes(known));
      const ends = { local: { ...remote, addresses: present }, remote: local, peerAddress: node.address };
      acceptAt(listener, new VirtualChannel<M>({ node: here, paths: back, sizeOf, ...ends }), opener);
    };
    opener.open(handler, () => {
      const target = network.lastNode(address);
      if (target?.addresses.includes(address) !== true) return;
      const listener = this.#listenerAt(target, remote, address);
      // An event of the listener's process: a suspended one does not accept.
      if (target.alive && listener !== undefined) network.clock.setTimer(0, () => accept(listener), target);
      else if (!target.vanished) opener.refuse();
    });
    return opener;
  }

  #listenerAt(node: VirtualNode, remote: MessageTransport, address: string): Listener<M> | undefined {
    const listeners = this.#listeners.get(node);
    return listeners?.get(listenerKey(remote, address)) ?? listeners?.get(listenerKey(remote, '0.0.0.0'));
  }
}

function acceptAt<M>(listener: Listener<M>, channel: VirtualChannel<M>, opener: VirtualChannel<M>): void {
  const key = `${channel.remote.addresses[0] ?? ''} ${channel.remote.port}`;
  const old = listener.accepted.get(key);
  if (old?.isOrphaned === true) old.endByRestart();
  listener.accepted.set(key, channel);
  channel.accept(opener, listener.accept, () => {
    if (listener.accepted.get(key) === channel) listener.accepted.delete(key);
  });
}

/** The j-th joins the j-th address of either side, or the first where a side has fewer. */
function pathsBetween(
  network: VirtualNetwork,
  near: readonly string[],
  far: readonly string[],
): readonly [Path, ...Path[]] {
  const path = (index: number): Path => {
    const nearAddress = near[index] ?? near[0] ?? '';
    const farAddress = far[index] ?? far[0] ?? '';
    const link = network.link(nearAddress, farAddress);
    return { link, out: link.direction(nearAddress), in: link.direction(farAddress) };
  };
  const further = Math.max(near.length, far.length, 1) - 1;
  return [path(0), ...Array.from({ length: further }, (_, index) => path(index + 1))];
}

/** This side of an association from an endpoint that is bound to no address. */
function localTransport(node: VirtualNode, { protocol, port, use }: MessageTransport): MessageTransport {
  const isMultihomed = protocol === 'sctp' && node.addresses.length > 0;
  return { protocol, port, use, addresses: isMultihomed ? [...node.toldAddresses] : [node.address] };
}

/** An SCTP association has a path for each address, a TCP connection one. */
function nearAddresses(node: VirtualNode, local: MessageTransport): readonly string[] {
  const own = local.addresses.filter((address) => node.addresses.includes(address));
  return own.length > 0 && local.protocol === 'sctp' ? own : [own[0] ?? node.address];
}

/** The request goes to one address after the other, until somebody has it. */
function farAddresses({ network }: VirtualNode, remote: MessageTransport): readonly string[] {
  const { addresses } = remote;
  const first =
    addresses.find((candidate) => network.lastNode(candidate)?.addresses.includes(candidate)) ??
    addresses.find((candidate) => network.lastNode(candidate)) ??
    addresses[0] ??
    '';
  if (remote.protocol !== 'sctp') return [first];
  const process = network.lastNode(first);
  const others = remote.addresses.filter(
    (address) => address !== first && process !== undefined && network.lastNode(address) === process,
  );
  return [first, ...others];
}

function listenerKey(transport: MessageTransport, address: string): string {
  return `${transport.protocol} ${address} ${transport.port}`;
}
