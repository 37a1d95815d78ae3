import type { EnrpMessage } from '@rserpool/wire';
import { Alarm } from '../alarm.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { EnrpLink } from './enrp-links.ts';
import type { Peer } from './peer.ts';
import { firstOf, workInSlices } from '../sliced-work.ts';

/** How often ENRP_INIT_TAKEOVER is sent to a peer that does not acknowledge it; then the peer no longer counts. */
const maxAttempts = 3;

/** This registrar's attempt to take over a dead peer. */
interface Arbitration {
  readonly target: Peer;
  /** Peers that have not acknowledged yet. */
  readonly awaited: Set<number>;
  readonly alarm: Alarm;
  attempts: number;
}

/**
 * Takeover of dead peers (RFC 5353 section 3.5). This registrar wins the arbitration when every peer except the target
 * has acknowledged, or at once if there are no others. Three rules go beyond the RFC, so that every takeover ends.
 * Peers that die in the meantime no longer count. Neither do peers that are alive but have not answered three requests;
 * RSPLIB does that, because it compares identifiers in reverse. And a registrar that has given way to another one
 * checks the target again if the other does not finish.
 */
export class Takeovers {
  readonly #core: RegistrarCore;
  readonly #arbitrations = new Map<number, Arbitration>();

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  /** A peer is dead. */
  peerDead(peer: Peer): void {
    const { handlespace, settings, statistics } = this.#core;
    const elements = handlespace.ownedCount(peer.id);
    if (!handlespace.isOwner(peer.id)) {
      this.#core.enrp.peers.drop(peer, 'dead');
      return;
    }
    peer.state = 'target';
    statistics.takeoversStarted++;
    settings.onEvent({ type: 'takeover-started', targetId: peer.id, elements });
    this.#stopAwaiting(peer.id);
    const arbitration = {
      target: peer,
      awaited: new Set<number>(),
      alarm: new Alarm(this.#core.host),
      attempts: 0,
    };
    for (const { id, state } of this.#core.enrp.peers.all()) {
      if (state === 'active' || state === 'suspect') arbitration.awaited.add(id);
    }
    this.#arbitrations.set(peer.id, arbitration);
    this.#core.enrp.peers.broadcast(this.#message('init-takeover', 0, peer.id));
    this.#proceed(arbitration);
  }

  /** The peer has left the list, or is dead itself. */
  peerGone(peer: Peer): void {
    this.#cancel(peer.id);
    this.#stopAwaiting(peer.id);
  }

  /** A peer that was not active has sent a message, so a takeover of it was a mistake (RFC 5353 section 3.5.1). */
  targetAlive(peer: Peer): void {
    if (this.#cancel(peer.id)) {
      this.#core.settings.onEvent({ type: 'takeover-cancelled', targetId: peer.id });
    }
  }

  /** Handles ENRP_INIT_TAKEOVER. */
  requested(peer: Peer, link: EnrpLink, targetId: number): void {
    if (targetId === this.#core.id) {
      this.#core.enrp.presences.announce();
      return;
    }
    if (targetId === peer.id) return;
    const isOwnAttempt = this.#arbitrations.has(targetId);
    if (isOwnAttempt && peer.id < this.#core.id) return;
    if (isOwnAttempt) {
      this.#cancel(targetId);
      this.#core.settings.onEvent({ type: 'takeover-cancelled', targetId });
    }
    const target = this.#core.enrp.peers.get(targetId);
    if (target !== undefined) this.#yieldTo(target);
    link.send(this.#message('init-takeover-ack', peer.id, targetId));
  }

  /** Handles ENRP_INIT_TAKEOVER_ACK. */
  acknowledged(peer: Peer, targetId: number): void {
    const arbitration = this.#arbitrations.get(targetId);
    if (arbitration === undefined) {
      this.#core.statistics.unexpectedMessages++;
      return;
    }
    if (arbitration.awaited.delete(peer.id) && arbitration.awaited.size === 0) this.#win(arbitration);
  }

  /**
   * Handles ENRP_TAKEOVER_SERVER. If the target is alive after all, it announces itself, and the audits then decide who
   * owns its elements.
   */
  announced(peer: Peer, targetId: number): void {
    if (targetId === this.#core.id) {
      this.#core.enrp.presences.announce();
      return;
    }
    if (targetId === peer.id) return;
    const target = this.#core.enrp.peers.get(targetId);
    if (target !== undefined) this.#core.enrp.peers.drop(target, 'taken-over');
    this.#core.enrp.reassignments.reassign(targetId, peer.id);
  }

  close(): void {
    for (const { alarm } of this.#arbitrations.values()) alarm.cancel();
  }

  #proceed(arbitration: Arbitration): void {
    const { awaited, alarm, target } = arbitration;
    if (awaited.size === 0 || arbitration.attempts >= maxAttempts) {
      this.#win(arbitration);
      return;
    }
    if (arbitration.attempts > 0) {
      for (const id of awaited) {
        const peer = this.#core.enrp.peers.get(id);
        if (peer !== undefined)
          this.#core.enrp.peers.send(peer, this.#message('init-takeover', id, target.id));
      }
    }
    arbitration.attempts++;
    alarm.set(this.#core.settings.timers.takeoverRetryMs, () => this.#proceed(arbitration));
  }

  #win(arbitration: Arbitration): void {
    const { target } = arbitration;
    this.#cancel(target.id);
    this.#core.statistics.takeovers++;
    this.#core.enrp.peers.drop(target, 'taken-over');
    this.#core.enrp.peers.broadcast(this.#message('takeover-server', 0, target.id));
    this.#core.enrp.reassignments.reassign(target.id, this.#core.id);
  }

  /**
   * RFC 5353 section 3.5.1: the target is no longer monitored. After a while it is checked again, since the other
   * registrar may die as well.
   */
  #yieldTo(target: Peer): void {
    target.state = 'inactive';
    target.alarm.set(this.#core.settings.timers.takeoverWatchMs, () =>
      this.#core.enrp.monitor.suspect(target),
    );
  }

  #stopAwaiting(id: number): void {
    for (const arbitration of [...this.#arbitrations.values()]) {
      if (arbitration.awaited.delete(id) && arbitration.awaited.size === 0) this.#win(arbitration);
    }
  }

  #cancel(targetId: number): boolean {
    this.#arbitrations.get(targetId)?.alarm.cancel();
    return this.#arbitrations.delete(targetId);
  }

  #message(
    type: 'init-takeover' | 'init-takeover-ack' | 'takeover-server',
    receiverId: number,
    targetId: number,
  ): EnrpMessage {
    return { type, senderId: this.#core.id, receiverId, targetId };
  }
}

/** Gives the elements of a dead registrar to their new home, part by part (RFC 5353 section 3.5.2). */
export class Reassignments {
  readonly #core: RegistrarCore;
  readonly #reassigning = new Set<number>();

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  /** Whether this registrar's elements are about to get another home. */
  isReassigning(registrarId: number): boolean {
    return this.#reassigning.has(registrarId);
  }

  /** Stops early if the target is heard again: the elements that it still owns then stay with it. */
  reassign(targetId: number, byId: number): void {
    const { handlespace, host, id, settings, statistics } = this.#core;
    const elements = handlespace.ownedCount(targetId);
    settings.onEvent({ type: 'takeover', targetId, byId, elements });
    if (byId === id) statistics.elementsTakenOver += elements;
    this.#reassigning.add(targetId);
    workInSlices(host, () => {
      const isOver =
        this.#core.phase === 'stopped' ||
        this.#core.enrp.peers.get(targetId) !== undefined ||
        !handlespace.isOwner(targetId);
      if (isOver) {
        this.#reassigning.delete(targetId);
        return false;
      }
      for (const element of firstOf(handlespace.ownedBy(targetId), settings.limits.elementsPerSlice)) {
        this.#core.changes.setHome(element, byId);
        if (byId === id) this.#core.asap.adoptions.adopt(element);
      }
      return true;
    });
  }
}
