import { CauseCode } from '@rserpool/wire';
import type { EnrpMessage, HandleUpdate, MessageTransport, Presence } from '@rserpool/wire';
import { memberScopeConflict } from '../../access/denial.ts';
import { credibleTransport, transportKey, withoutWildcard } from '../../port/addresses.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { EnrpLink } from './enrp-links.ts';
import type { Peer } from './peer.ts';
import { tablePageReceived } from './handle-table.ts';

/** Finds out which peer an ENRP message comes from, and passes it to the part that handles it. */
export class EnrpService {
  readonly #core: RegistrarCore;

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  receive(link: EnrpLink, message: EnrpMessage): void {
    if (!this.#core.enrp.gate.admits(link, message)) return;
    if (message.senderId === this.#core.id && message.type === 'presence' && !link.isBound) {
      this.#core.enrp.namesakes.presenceReceived(link, message);
      return;
    }
    if (!this.#isCredible(link, message)) {
      this.#refuse(link, message);
      return;
    }
    link.knowsOwnId ||= message.receiverId === this.#core.id;
    const { introductions, mentorHunt, peers } = this.#core.enrp;
    const isFromSuccessor = !link.isBound && link.peerId !== undefined && link.peerId !== message.senderId;
    if (!link.isBound) {
      if (link.peerId !== message.senderId) peers.expectedPeerReplaced(link);
      link.peerId = message.senderId;
      link.isBound = true;
      introductions.answered(link);
    }
    const peer = peers.messageReceived(message.senderId, link);
    if (peer === undefined) {
      this.#core.statistics.channelsRefused++;
      link.channel.abort();
      return;
    }
    if (peer.delayMs === undefined) this.#core.enrp.peerElements.delayMeasured(peer);
    mentorHunt.linkFound(link);
    if (isFromSuccessor && message.type === 'error') return; // it only says that the peer has restarted with a new identifier
    if (!this.#dispatch(peer, link, message)) {
      this.#core.statistics.unexpectedMessages++;
      this.#core.host.log('debug', 'ENRP message not expected', { type: message.type, senderId: peer.id });
    }
  }

  /** A message on the ENRP server channel. Only presences belong there. */
  announced(message: EnrpMessage, source: MessageTransport): void {
    const { introductions, namesakes, peers, presences } = this.#core.enrp;
    if (message.senderId === 0) return;
    if (message.type !== 'presence') {
      this.#core.statistics.unexpectedMessages++;
      return;
    }
    if (memberScopeConflict(this.#core.settings.scope, message.scope, 'registrars') !== undefined) return;
    const described = message.server?.transport ?? source;
    if (message.senderId === this.#core.id) {
      namesakes.announced(described, source);
      return;
    }
    const peer = peers.get(message.senderId);
    const wasActive = peer?.state === 'active';
    // Multicast has no identities, so with access rules it cannot keep a dead peer alive.
    if (peer !== undefined && this.#core.access === undefined) peers.heardFrom(peer);
    if (wasActive) {
      if (message.replyRequired) presences.sendTo(peer, false);
      return;
    }
    introductions.introduce(credibleTransport(described, source.addresses));
  }

  /** Identifiers must match the association, so that no registrar can speak for another one. */
  #isCredible(link: EnrpLink, { senderId, receiverId }: EnrpMessage): boolean {
    return this.#isFromPeer(link, senderId) && (receiverId === 0 || receiverId === this.#core.id);
  }

  #isFromPeer(link: EnrpLink, senderId: number): boolean {
    if (senderId === 0 || senderId === this.#core.id) return false;
    return !link.isBound || link.peerId === senderId;
  }

  #refuse(link: EnrpLink, message: EnrpMessage): void {
    const { senderId, receiverId, type } = message;
    // After a restart with a new identifier, peers call for the old one until the error below reaches them. That is routine.
    const isForPredecessor = !link.knowsOwnId && this.#isFromPeer(link, senderId);
    if (!isForPredecessor) this.#core.statistics.identifiersRefused++;
    this.#core.host.log('debug', 'ENRP identifiers refused', { senderId, receiverId, peerId: link.peerId });
    if (link.hasReportedError || type === 'error') return;
    link.hasReportedError = true;
    link.send({
      type: 'error',
      senderId: this.#core.id,
      receiverId: link.peerId ?? 0,
      causes: [{ code: CauseCode.invalidValues, data: new Uint8Array() }],
    });
  }

  /** @returns false for a message without a matching request */
  #dispatch(peer: Peer, link: EnrpLink, message: EnrpMessage): boolean {
    const { audit, lists, mentorHunt, tables, takeovers } = this.#core.enrp;
    switch (message.type) {
      case 'presence':
        this.#presence(peer, link, message);
        return true;
      case 'handle-table-request':
        tables.requested(peer, link, message);
        return true;
      case 'handle-table-response':
        tablePageReceived(this.#core, link, message.more);
        return mentorHunt.pageReceived(link, message) || audit.pageReceived(peer, link, message);
      case 'handle-update':
        this.#update(peer, message);
        return true;
      case 'list-request':
        lists.requested(link, message);
        return true;
      case 'list-response':
        return mentorHunt.listReceived(link, message) || lists.received(peer, message);
      case 'init-takeover':
        takeovers.requested(peer, link, message.targetId);
        return true;
      case 'init-takeover-ack':
        takeovers.acknowledged(peer, message.targetId);
        return true;
      case 'takeover-server':
        takeovers.announced(peer, message.targetId);
        return true;
      case 'drain-request': // the gate has taken it
        return false;
      case 'error':
        this.#core.statistics.errorsReceived++;
        this.#core.host.log('info', 'ENRP error received', { codes: message.causes.map(({ code }) => code) });
        return true;
    }
  }

  #presence(peer: Peer, link: EnrpLink, message: Presence): void {
    const { audit, peerElements, presences } = this.#core.enrp;
    if (message.server?.registrarId === peer.id) {
      peer.transport = credibleTransport(message.server.transport, link.channel.remote.addresses);
      link.peerTransport = peer.transport;
    }
    peer.skipsDescriptions = message.asapTransports === undefined; // only our registrars send them
    peer.isRsplib = peer.skipsDescriptions && link.channel.profile !== 'rfc';
    this.#updateAsapTransports(peer, message.asapTransports ?? [], link.channel.remote);
    if (message.replyRequired) presences.answer(link);
    peerElements.delayMeasured(peer);
    audit.presence(peer, link, message);
  }

  #updateAsapTransports(peer: Peer, transports: readonly MessageTransport[], source: MessageTransport): void {
    const known = new Set(peer.asapTransports.map(transportKey));
    peer.asapTransports = transports.map((transport) => withoutWildcard(transport, source.addresses));
    if (!peer.asapTransports.every((transport) => known.has(transportKey(transport))))
      this.#core.asap.registrarList.registrarAdded();
  }

  #update(peer: Peer, message: HandleUpdate): void {
    const isAccepted = this.#core.enrp.updates.received(peer, message);
    if (isAccepted && message.takeoverSuggested) {
      this.#core.enrp.suggestions.suggested(peer, message.poolHandle, message.element.elementId);
    }
  }
}
