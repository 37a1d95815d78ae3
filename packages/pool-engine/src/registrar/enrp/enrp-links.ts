import type { EnrpMessage, IpAddress, MessageTransport } from '@rserpool/wire';
import type { Channel, ChannelAcceptor, ChannelHandler } from '../../port/channel.ts';
import { SharedPlaces } from '../../structures/shared-places.ts';
import type { RegistrarCore } from '../registrar-core.ts';

/** One ENRP association. Two registrars that connect to each other at the same time have two of them and can use either. */
export class EnrpLink {
  readonly channel: Channel<EnrpMessage>;
  /** The address that the association counts for in {@link SharedPlaces}: the peer's first one when it was new. */
  readonly address: IpAddress;
  /**
   * Until then, a requested handle table may still be arriving, or be open at the peer. Its pages have no number, so
   * another request would get the rest of it, and elements missing there would be taken for removed.
   */
  tableBusyUntilMs = -Infinity;
  /** A page of the peer's handle table was requested, and has not arrived. */
  awaitsTable = false;
  /** Where this registrar connected to; undefined if the peer opened the association. */
  readonly openedTo: MessageTransport | undefined;
  /** Accepted associations are up from the start. */
  isUp: boolean;
  /** When the last message arrived, or the association came up. */
  heardAtMs: number;
  /**
   * The peer's identifier: on an opened association the expected one, and once `isBound` that of the first message's
   * sender.
   */
  peerId: number | undefined;
  /** The transport that the peer has reported on this association. */
  peerTransport: MessageTransport | undefined;
  /** This registrar opened it to a configured peer. */
  isConfigured = false;
  /** The other side is there, but there was a denial, or it ended the association without sending anything. */
  isRefused = false;
  /** Why one side does not accept the other: TLS, access rules or the operation scope. */
  denial: string | undefined;
  /** A message has arrived. From then on, messages with another sender's identifier are refused. */
  isBound = false;
  /** The other side has sent a message to this registrar's identifier. Announcements name no receiver. */
  knowsOwnId = false;
  /** The other side has sent a presence, which is the only message that names its operation scope. */
  hasSentPresence = false;
  /** A peer with wrong identifiers gets only one error message. */
  hasReportedError = false;

  constructor(channel: Channel<EnrpMessage>, nowMs: number, openedTo?: MessageTransport) {
    this.channel = channel;
    this.address = channel.remote.addresses[0] ?? '';
    this.heardAtMs = nowMs;
    this.openedTo = openedTo;
    this.isUp = openedTo === undefined;
  }

  send(message: EnrpMessage): void {
    this.channel.send(message);
  }
}

/** All ENRP associations. */
export class EnrpLinks {
  readonly #core: RegistrarCore;
  readonly #links = new Set<EnrpLink>();
  /** For all associations except those to configured peers, which always have room. */
  readonly #places: SharedPlaces;

  constructor(core: RegistrarCore) {
    this.#core = core;
    const { limits, peers } = core.settings;
    this.#places = new SharedPlaces(limits.enrpChannels - peers.length, 'associations');
  }

  readonly accept: ChannelAcceptor<EnrpMessage, EnrpMessage> = (channel) => {
    const { host, phase, statistics } = this.#core;
    const link = new EnrpLink(channel, host.nowMs());
    const text = phase === 'stopped' ? 'the registrar has stopped' : this.#places.refusalOf(link.address);
    if (text === undefined) {
      this.#add(link);
    } else {
      statistics.channelsRefused++;
      host.log('warn', 'association refused', { text, peer: channel.remote });
      channel.abort();
    }
    return this.#handler(() => link);
  };

  /** Opens an association; undefined if the limit is reached. Messages can be sent at once and wait until it is up. */
  open(transport: MessageTransport): EnrpLink | undefined {
    const { phase, settings } = this.#core;
    if (phase === 'stopped' || this.#links.size >= settings.limits.enrpChannels) return undefined;
    const channel = this.#core.host.connectEnrp(
      transport,
      this.#handler(() => link),
    );
    const link: EnrpLink = new EnrpLink(channel, this.#core.host.nowMs(), transport);
    this.#add(link);
    return link;
  }

  all(): Iterable<EnrpLink> {
    return this.#links;
  }

  closeAll(): void {
    for (const link of this.#links) link.channel.close();
  }

  #add(link: EnrpLink): void {
    this.#links.add(link);
    this.#places.take(link.address);
  }

  #handler(link: () => EnrpLink): ChannelHandler<EnrpMessage> {
    return {
      onUp: () => {
        if (!this.#core.enrp.gate.admitsCalled(link())) return;
        link().isUp = true;
        link().heardAtMs = this.#core.host.nowMs();
        this.#core.enrp.mentorHunt.linkFound(link());
      },
      onMessage: (message) => {
        if (this.#links.has(link()) && this.#core.phase !== 'stopped')
          this.#core.enrp.service.receive(link(), message);
      },
      onDown: (reason) => {
        link().denial ??= link().channel.denial ?? link().channel.tlsFailure; // a peer without TLS counts too
        link().isRefused = link().denial !== undefined || (link().isUp && !link().isBound);
        link().isUp = false;
        if (!this.#links.delete(link())) return;
        this.#places.giveBack(link().address);
        this.#core.enrp.linkDown(link(), reason);
      },
    };
  }
}
