import type { EnrpMessage, MessageTransport, Presence } from '@rserpool/wire';
import { reachableTransport } from '../../port/addresses.ts';
import { Alarm, jittered } from '../alarm.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { EnrpLink } from './enrp-links.ts';
import type { Peer } from './peer.ts';

/**
 * Sends ENRP_PRESENCE: the heartbeat to all peers (RFC 5353 section 3.4.2), questions whether a registrar is alive, and
 * answers to them. Each message has the checksum of this registrar's own elements and its server information.
 */
export class Presences {
  readonly #core: RegistrarCore;
  readonly #heartbeat: Alarm;

  constructor(core: RegistrarCore) {
    this.#core = core;
    this.#heartbeat = new Alarm(core.host);
  }

  /** Starts the heartbeat. */
  start(): void {
    this.announce();
    this.#core.enrp.isolation.report();
    const { heartbeatCycleMs } = this.#core.settings.timers;
    this.#heartbeat.set(jittered(this.#core.host, heartbeatCycleMs, 0.125), () => this.start());
  }

  stop(): void {
    this.#heartbeat.cancel();
  }

  /** Announces this registrar by multicast, and to each known peer, since peers may not hear multicast. */
  announce(): void {
    this.#core.host.announceEnrp(this.#message(0, false));
    for (const peer of this.#core.enrp.peers.all()) this.sendTo(peer, false);
  }

  /** Asks all registrars on the ENRP server channel to answer. */
  solicit(): void {
    this.#core.host.announceEnrp(this.#message(0, true));
  }

  /** Asks a peer to answer. Opens an association if there is none. */
  ask(peer: Peer): void {
    this.sendTo(peer, true);
  }

  /** Sends a presence on an association with the peer. */
  sendTo(peer: Peer, replyRequired: boolean): void {
    const protocol = peer.link?.channel.remote.protocol ?? peer.transport?.protocol;
    this.#core.enrp.peers.send(
      peer,
      this.#message(peer.id, replyRequired, protocol, peer.link?.channel.local),
    );
  }

  /** Asks the registrar on an association to answer. Its identifier may still be unknown. */
  askOn(link: EnrpLink): void {
    this.#sendOn(link, true);
  }

  /** Answers a presence with the R flag on the same association. */
  answer(link: EnrpLink): void {
    this.#sendOn(link, false);
  }

  #sendOn(link: EnrpLink, replyRequired: boolean): void {
    const { remote, local } = link.channel;
    link.send(this.#message(link.peerId ?? 0, replyRequired, remote.protocol, local));
  }

  /**
   * @param protocol of the association: the server information names the endpoint with this protocol
   * @param local this side of the association, if it is up
   */
  #message(
    receiverId: number,
    replyRequired: boolean,
    protocol?: MessageTransport['protocol'],
    local?: MessageTransport,
  ): Presence & EnrpMessage {
    const { handlespace, host, id, settings } = this.#core;
    const { enrpTransports } = settings;
    const peer = this.#core.enrp.peers.get(receiverId);
    const stateChecksum = handlespace.stateChecksum(id);
    const endpoint = enrpTransports.find((transport) => transport.protocol === protocol) ?? enrpTransports[0];
    return {
      type: 'presence',
      senderId: id,
      receiverId,
      replyRequired,
      checksum: handlespace.checksum(
        id,
        peer?.isRsplib === true ? 'rsplib' : 'rfc',
        peer?.skipsDescriptions !== true,
      ),
      ...(stateChecksum !== undefined && { stateChecksum }),
      ...(protocol !== undefined && { asapTransports: settings.asapTransports }),
      ...this.#core.named,
      server: {
        registrarId: id,
        transport: reachableTransport(endpoint, local, host),
      },
    };
  }
}
