import type { ListRequest, ListResponse, ServerInformation } from '@rserpool/wire';
import { withoutLoopback } from '../../access/loopback.ts';
import { sameEndpoint } from '../../port/addresses.ts';
import { Alarm, jittered } from '../alarm.ts';
import { machineAt } from '../asap/machines.ts';
import { elementBytesPerMessage, transportBytes } from '../message-size.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { EnrpLink } from './enrp-links.ts';
import type { Peer } from './peer.ts';

/** Type, length and identifier (RFC 5354 section 3.11). */
const serverHeaderBytes = 8;

/**
 * Lists of peers (RFC 5353 sections 3.2.2.2, 2.5 and 2.6). Beyond the RFC, this registrar asks every new peer for its
 * list, and a random peer from time to time. So all registrars find each other again after a partition, even if each of
 * them has found only one other.
 */
export class ListExchange {
  readonly #core: RegistrarCore;
  readonly #cycle: Alarm;
  /** Peers that were asked and have not answered. */
  readonly #asked = new Set<number>();

  constructor(core: RegistrarCore) {
    this.#core = core;
    this.#cycle = new Alarm(core.host);
  }

  /** Starts to ask a random peer from time to time. */
  start(): void {
    const { host, settings } = this.#core;
    this.#cycle.set(jittered(host, settings.timers.listExchangeMs, 0.25), () => {
      this.askAnyone();
      this.start();
    });
  }

  stop(): void {
    this.#cycle.cancel();
  }

  ask(peer: Peer): void {
    this.#asked.add(peer.id);
    this.#core.enrp.peers.send(peer, { type: 'list-request', senderId: this.#core.id, receiverId: peer.id });
  }

  askAnyone(): void {
    const active = [...this.#core.enrp.peers.all()].filter(({ state }) => state === 'active');
    const peer = active[this.#core.host.randomUint32() % Math.max(1, active.length)];
    if (peer !== undefined) this.ask(peer);
  }

  requested(link: EnrpLink, message: ListRequest): void {
    const rejected = this.#core.phase !== 'serving' || this.#core.isBehind(link.channel);
    link.send({
      type: 'list-response',
      senderId: this.#core.id,
      receiverId: message.senderId,
      rejected,
      servers: rejected ? [] : [...this.#namesakes(link), ...this.#servers(link, message.senderId)],
    });
  }

  /** Other registrars with the asker's identifier. The asker has to know about them, see `namesakes.ts`. */
  #namesakes({ peerId = 0, peerTransport: own }: EnrpLink): ServerInformation[] {
    const links = this.#core.enrp.peers.get(peerId)?.links ?? [];
    const other = links.find(({ peerTransport: at }) => own && at && !sameEndpoint(own, at))?.peerTransport;
    return other === undefined ? [] : [{ registrarId: peerId, transport: other }];
  }

  /** @returns false if the peer was not asked */
  received(peer: Peer, message: ListResponse): boolean {
    if (!this.#asked.delete(peer.id)) return false;
    for (const { registrarId, transport } of message.servers) {
      if (registrarId !== this.#core.id && this.#core.enrp.peers.get(registrarId)?.state !== 'active') {
        this.#core.enrp.introductions.introduce(transport);
      }
    }
    return true;
  }

  peerDropped(peer: Peer): void {
    this.#asked.delete(peer.id);
  }

  /** Lists only living peers, or dead ones would circulate for ever. */
  #servers(link: EnrpLink, askerId: number): ServerInformation[] {
    const isAskerHere = machineAt(this.#core, link.channel) === 'here';
    const servers: ServerInformation[] = [];
    let roomBytes = elementBytesPerMessage;
    for (const { id, state, transport: known } of this.#core.enrp.peers.all()) {
      const transport = isAskerHere ? known : known && withoutLoopback(known);
      if (id === askerId || state !== 'active' || transport === undefined) continue;
      roomBytes -= serverHeaderBytes + transportBytes(transport);
      if (roomBytes < 0) break; // there are no further pages; the asker hears about the rest from others
      servers.push({ registrarId: id, transport });
    }
    return servers;
  }
}
