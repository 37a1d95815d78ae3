import type { AsapMessage, MessageTransport } from '@rserpool/wire';
import type { ChannelAcceptor, ChannelHandler } from '../../port/channel.ts';
import { transportKey } from '../../port/addresses.ts';
import { SharedPlaces } from '../../structures/shared-places.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import { AsapLink } from './asap-link.ts';

/** All ASAP associations: those that clients opened, and those that this registrar opened to elements. */
export class AsapLinks {
  readonly #core: RegistrarCore;
  readonly #accepted = new Set<AsapLink>();
  readonly #places: SharedPlaces;
  /** By transport; shared by all elements behind it. */
  readonly #opened = new Map<string, AsapLink>();
  /** Searching all associations is expensive, so an unsuccessful search is not repeated before this time. */
  #noRoomUntilMs = -Infinity;

  constructor(core: RegistrarCore) {
    this.#core = core;
    this.#places = new SharedPlaces(core.settings.limits.asapChannels, 'associations');
  }

  readonly accept: ChannelAcceptor<AsapMessage, AsapMessage> = (channel) => {
    const { host, phase, statistics } = this.#core;
    const link = new AsapLink(this.#core, channel);
    if (this.#places.refusalOf(link.address) !== undefined) this.#makeRoom();
    const text = phase === 'stopped' ? 'the registrar has stopped' : this.#places.refusalOf(link.address);
    if (text !== undefined) {
      statistics.channelsRefused++;
      host.log('warn', 'association refused', { text, peer: channel.remote });
      channel.abort();
      return inertHandler;
    }
    this.#accepted.add(link);
    this.#places.take(link.address);
    return this.#handler(() => link);
  };

  /** The association to an element's ASAP transport. Opens one if necessary. */
  open(transport: MessageTransport): AsapLink {
    const key = transportKey(transport);
    const known = this.#opened.get(key);
    if (known !== undefined) return known;
    const channel = this.#core.host.connectAsap(
      transport,
      this.#handler(() => link),
    );
    const link: AsapLink = new AsapLink(this.#core, channel, transport);
    this.#opened.set(key, link);
    return link;
  }

  /** Closes an association that this registrar opened, if no element uses it any more. */
  closeIdle(link: AsapLink): void {
    if (link.openedTo === undefined || link.elements.size > 0 || link.inquiries.size > 0) return;
    this.#forget(link);
    link.channel.close();
  }

  all(): AsapLink[] {
    return [...this.#accepted, ...this.#opened.values()];
  }

  /**
   * Closes the oldest idle associations of the address that has the most of them, up to a hundredth of all places. Idle
   * ones serve neither an element nor a subscriber.
   */
  #makeRoom(): void {
    const { host, settings, statistics } = this.#core;
    if (host.nowMs() < this.#noRoomUntilMs) return;
    const idleByAddress = new Map<string, AsapLink[]>();
    let most: AsapLink[] = [];
    for (const link of this.#accepted) {
      if (link.elements.size + link.subscriptions.size > 0) continue;
      const idle = idleByAddress.get(link.address) ?? [];
      if (idle.length === 0) idleByAddress.set(link.address, idle);
      idle.push(link);
      if (idle.length > most.length) most = idle;
    }
    if (most.length === 0) this.#noRoomUntilMs = host.nowMs() + 1_000;
    for (const link of most.slice(0, Math.ceil(settings.limits.asapChannels / 100))) {
      statistics.channelsRefused++;
      this.#release(link);
      link.channel.abort();
    }
  }

  #release(link: AsapLink): void {
    if (this.#accepted.delete(link)) this.#places.giveBack(link.address);
  }

  #handler(link: () => AsapLink): ChannelHandler<AsapMessage> {
    return {
      onUp: () => undefined,
      onMessage: (message) => this.#core.asap.receive(link(), message),
      onDown: () => this.#down(link()),
    };
  }

  #down(link: AsapLink): void {
    link.up = false;
    this.#release(link);
    this.#forget(link);
    this.#core.asap.linkDown(link);
  }

  #forget(link: AsapLink): void {
    if (link.openedTo === undefined) return;
    const key = transportKey(link.openedTo);
    if (this.#opened.get(key) === link) this.#opened.delete(key);
  }
}

const inertHandler: ChannelHandler<AsapMessage> = {
  onUp: () => undefined,
  onMessage: () => undefined,
  onDown: () => undefined,
};
