import type { DownReason } from '../../port/channel.ts';
import { Alarm } from '../alarm.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import { Audit } from './audit.ts';
import { EnrpGate } from './enrp-gate.ts';
import type { EnrpLink } from './enrp-links.ts';
import { EnrpLinks } from './enrp-links.ts';
import { EnrpService } from './enrp-service.ts';
import { HandleTables } from './handle-table.ts';
import { HandleUpdates } from './handle-update.ts';
import { Introductions } from './introductions.ts';
import { Isolation } from './isolation.ts';
import { ListExchange } from './list-exchange.ts';
import { MentorHunt } from './mentor-hunt.ts';
import { Namesakes } from './namesakes.ts';
import type { Peer } from './peer.ts';
import { PeerElements } from './peer-elements.ts';
import { PeerList } from './peer-list.ts';
import { PeerMonitor } from './peer-monitor.ts';
import { Presences } from './presence.ts';
import { Reassignments, Takeovers } from './takeover.ts';
import { TakeoverSuggestions } from './takeover-suggestion.ts';

/** The parts that speak ENRP, and what they do together when peers and associations come and go. */
export class EnrpSide {
  readonly links: EnrpLinks;
  readonly gate: EnrpGate;
  readonly service: EnrpService;
  readonly peers: PeerList;
  readonly monitor: PeerMonitor;
  readonly presences: Presences;
  readonly introductions: Introductions;
  readonly isolation: Isolation;
  readonly namesakes: Namesakes;
  readonly lists: ListExchange;
  readonly mentorHunt: MentorHunt;
  readonly tables: HandleTables;
  readonly updates: HandleUpdates;
  readonly audit: Audit;
  readonly peerElements: PeerElements;
  readonly takeovers: Takeovers;
  readonly reassignments: Reassignments;
  readonly suggestions: TakeoverSuggestions;
  readonly #core: RegistrarCore;
  readonly #orphanCheck: Alarm;

  constructor(core: RegistrarCore) {
    this.#core = core;
    this.links = new EnrpLinks(core);
    this.gate = new EnrpGate(core);
    this.service = new EnrpService(core);
    this.peers = new PeerList(core);
    this.monitor = new PeerMonitor(core);
    this.presences = new Presences(core);
    this.introductions = new Introductions(core);
    this.isolation = new Isolation(core);
    this.namesakes = new Namesakes(core);
    this.lists = new ListExchange(core);
    this.mentorHunt = new MentorHunt(core);
    this.tables = new HandleTables(core);
    this.updates = new HandleUpdates(core);
    this.audit = new Audit(core);
    this.peerElements = new PeerElements(core);
    this.takeovers = new Takeovers(core);
    this.reassignments = new Reassignments(core);
    this.suggestions = new TakeoverSuggestions(core);
    this.#orphanCheck = new Alarm(core.host);
  }

  /** Why configured peers refuse this registrar, or it refuses them; undefined if neither is so, or another peer has answered. */
  get refusalByPeers(): string | undefined {
    const hasPeer = [...this.peers.all()].some(
      (peer) => peer.state === 'active' && !this.peers.isVisitor(peer),
    );
    return hasPeer ? undefined : this.introductions.refusal;
  }

  start(): void {
    this.introductions.start();
    this.mentorHunt.start();
  }

  /** Initialization is over. */
  serve(): void {
    for (const peer of this.peers.all()) this.lists.ask(peer);
    this.isolation.start();
    this.presences.start();
    this.lists.start();
    this.#checkOrphans();
  }

  stop(): void {
    this.mentorHunt.stop();
    this.presences.stop();
    this.lists.stop();
    this.#orphanCheck.cancel();
    this.introductions.stop();
    this.tables.close();
    this.audit.close();
    this.takeovers.close();
    this.peers.close();
    this.links.closeAll();
  }

  linkDown(link: EnrpLink, reason: DownReason): void {
    if (this.#core.phase === 'stopped') return;
    const peer = link.peerId === undefined ? undefined : this.peers.get(link.peerId);
    if (peer !== undefined) this.audit.requireResynchronisation(peer);
    peer?.linkEnded(link, reason);
    if (reason === 'lost') this.isolation.linkLost(link);
    this.tables.linkDown(link);
    this.audit.linkDown(link);
    this.peers.unlink(link);
    this.introductions.linkDown(link);
    this.mentorHunt.linkDown(link);
  }

  /**
   * Either an unknown registrar has sent a message on `link` (RFC 5353 section 3.4.1), or a registrar is expected that
   * has never been heard.
   */
  peerAdded(peer: Peer, link: EnrpLink | undefined): void {
    this.monitor.watch(peer);
    if (link === undefined) return;
    this.#core.settings.onEvent({ type: 'peer-up', registrarId: peer.id });
    this.presences.askOn(link);
    if (this.#core.phase === 'serving') this.lists.ask(peer);
  }

  /** A peer that was not active has sent a message. */
  peerRevived(peer: Peer): void {
    this.takeovers.targetAlive(peer);
    this.monitor.watch(peer);
  }

  /** The last association with a peer is down. */
  peerUnreachable(peer: Peer): void {
    if (this.#core.phase === 'stopped') return;
    if (this.peers.isVisitor(peer))
      this.peers.drop(peer, 'dead'); // there is nobody to ask and nothing to take over
    else if (peer.state === 'active') this.monitor.suspect(peer);
  }

  /** The peer has left the list. */
  peerDropped(peer: Peer, reason: 'dead' | 'taken-over'): void {
    this.#core.settings.onEvent({ type: 'peer-down', registrarId: peer.id, reason });
    this.audit.peerDropped(peer);
    this.lists.peerDropped(peer);
    this.takeovers.peerGone(peer);
    this.introductions.peerDropped(peer.transport);
    this.isolation.peerDropped(peer);
    this.#core.asap.registrarList.peerDropped(peer);
  }

  /**
   * An element whose home is not in the peer list would never be removed. This happens if a mentor's table named that
   * home, or if this registrar missed the end of a takeover. The home is therefore added to the list and searched for,
   * and taken over if nobody finds it.
   */
  #checkOrphans(): void {
    const { handlespace, id, settings } = this.#core;
    for (const ownerId of [...handlespace.owners()]) {
      if (ownerId === id || this.peers.get(ownerId) !== undefined) continue;
      if (this.reassignments.isReassigning(ownerId)) continue;
      this.peers.addExpected(ownerId);
      this.lists.askAnyone();
    }
    this.#orphanCheck.set(settings.timers.heartbeatCycleMs, () => this.#checkOrphans());
  }
}
