import type { EnrpMessage } from '@rserpool/wire';
import { rememberMachines } from '../asap/machines.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { EnrpLink } from './enrp-links.ts';
import { Peer } from './peer.ts';

/** The peer list (RFC 5353 section 3.4). Also sends messages to peers. */
export class PeerList {
  readonly #core: RegistrarCore;
  readonly #peers = new Map<number, Peer>();

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  get(id: number): Peer | undefined {
    return this.#peers.get(id);
  }

  all(): Iterable<Peer> {
    return this.#peers.values();
  }

  /**
   * Whether a peer owns nothing and has never said where it is. It may only read the handlespace (`rserpool dump`), or
   * pretend to be a registrar.
   */
  isVisitor(peer: Peer): boolean {
    return peer.transport === undefined && !this.#core.handlespace.isOwner(peer.id);
  }

  /**
   * A message from `id` has arrived on `link`.
   * @returns undefined if the list is full
   */
  messageReceived(id: number, link: EnrpLink): Peer | undefined {
    const known = this.#peers.get(id);
    const peer = known ?? this.#add(id, link.isConfigured);
    if (peer === undefined) return undefined;
    link.heardAtMs = this.#core.host.nowMs();
    if (!peer.links.includes(link)) peer.links.push(link);
    if (known === undefined) this.#core.enrp.peerAdded(peer, link);
    else this.heardFrom(peer);
    return peer;
  }

  /** A message from the peer has arrived, on an association or by multicast. */
  heardFrom(peer: Peer): void {
    peer.heard();
    if (peer.state === 'active') return;
    peer.state = 'active';
    this.#core.enrp.peerRevived(peer);
  }

  /** Adds a registrar that owns elements but has never been heard. It is monitored like any other. */
  addExpected(id: number): void {
    const peer = this.#peers.has(id) ? undefined : this.#add(id);
    if (peer !== undefined) this.#core.enrp.peerAdded(peer, undefined);
  }

  /** Removes the peer but keeps its associations. If it is alive after all, its next message adds it again. */
  drop(peer: Peer, reason: 'dead' | 'taken-over'): void {
    if (!this.#peers.has(peer.id)) return;
    rememberMachines(this.#core, peer);
    this.#peers.delete(peer.id);
    peer.alarm.cancel();
    this.#core.statistics.peersDown++;
    this.#core.enrp.peerDropped(peer, reason);
  }

  /** Sends to one peer. Opens an association if there is none and the peer's transport is known. */
  send(peer: Peer, message: EnrpMessage): void {
    (peer.link ?? this.#connect(peer))?.send(message);
  }

  /** Sends to every peer; RFC 5353 section 3.1 calls this an announcement. */
  broadcast(message: EnrpMessage): void {
    for (const peer of this.#peers.values()) this.send(peer, message);
  }

  /** Another registrar than the expected peer has answered, so that peer no longer runs there. */
  expectedPeerReplaced(link: EnrpLink): void {
    const peer = link.peerId === undefined ? undefined : this.#peers.get(link.peerId);
    if (peer !== undefined) peer.transport = undefined;
    this.unlink(link);
  }

  /** The association is down. */
  unlink(link: EnrpLink): void {
    const peer = link.peerId === undefined ? undefined : this.#peers.get(link.peerId);
    const index = peer?.links.indexOf(link) ?? -1;
    if (peer === undefined || index < 0) return;
    peer.links.splice(index, 1);
    if (peer.links.length === 0) this.#core.enrp.peerUnreachable(peer);
  }

  close(): void {
    for (const peer of this.#peers.values()) peer.alarm.cancel();
  }

  /** @param isConfigured configured peers always get a place */
  #add(id: number, isConfigured = false): Peer | undefined {
    const isFull = this.#peers.size >= this.#core.settings.limits.peers;
    if (isFull && !isConfigured && !this.#dropVisitor()) return undefined;
    const peer = new Peer(this.#core, id);
    this.#peers.set(id, peer);
    this.#core.statistics.peersUp++;
    return peer;
  }

  /**
   * Makes room by dropping a visitor, see {@link isVisitor}.
   * @returns false if there is none
   */
  #dropVisitor(): boolean {
    for (const peer of this.#peers.values()) {
      if (!this.isVisitor(peer)) continue;
      this.drop(peer, 'dead');
      for (const { channel } of peer.links) channel.abort();
      return true;
    }
    return false;
  }

  #connect(peer: Peer): EnrpLink | undefined {
    const nowMs = this.#core.host.nowMs();
    if (peer.transport === undefined || nowMs < peer.connectNotBeforeMs) return undefined;
    peer.connectNotBeforeMs = nowMs + this.#core.settings.timers.reconnectMinMs;
    const link = this.#core.enrp.links.open(peer.transport);
    if (link === undefined) return undefined;
    link.peerId = peer.id; // the expected one, until its first message arrives
    peer.links.push(link);
    // A registrar of another operation scope may have the address by now, and must learn that before any update.
    if (this.#core.settings.scope !== undefined) this.#core.enrp.presences.answer(link);
    return link;
  }
}
