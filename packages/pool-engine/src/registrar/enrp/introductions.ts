import type { MessageTransport } from '@rserpool/wire';
import { sortPlaces } from '../../names/looked-up-name.ts';
import type { LookedUpName } from '../../names/looked-up-name.ts';
import { isOwnEndpoint, sameEndpoint, transportKey } from '../../port/addresses.ts';
import { Alarm, jittered } from '../alarm.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { EnrpLink } from './enrp-links.ts';

/** How long a configured peer has to accept TCP before SCTP is tried too. A firewall that drops TCP gives no earlier sign. */
const tcpHeadStartMs = 500;

/** A configured peer. This registrar keeps connecting to its place, whoever answers there. */
interface StaticPeer {
  readonly transport: MessageTransport;
  /** The same place over SCTP, if that is tried when `transport` does not answer. A peer that is known there counts as reached. */
  readonly fallback: MessageTransport | undefined;
  /** The configured name that led to this place, if any. */
  readonly name: LookedUpName | undefined;
  readonly alarm: Alarm;
  link: EnrpLink | undefined;
  pauseMs: number;
  /** Why the last association ended without an answer, if the peer had accepted it. */
  refusal: string | undefined;
  /** The place turned out to be this registrar itself: all registrars may share one list of peers. */
  isSelf: boolean;
}

/**
 * First contacts with registrars: configured ones, those heard on the ENRP server channel, and those in a peer's list.
 * Each is asked for its presence and becomes a peer when it answers. So dead registrars do not circulate in lists for
 * ever.
 */
export class Introductions {
  readonly #core: RegistrarCore;
  #static: readonly StaticPeer[] = [];
  readonly #names: readonly LookedUpName[];
  readonly #lookupAlarm: Alarm;
  /** Contacts without an answer so far, by transport. */
  readonly #pending = new Map<string, EnrpLink>();
  /**
   * When and why each announced registrar last denied this one, by transport. Only those that were there first are entered, so that a stranger
   * who comes later cannot make this one unready.
   */
  readonly #denials = new Map<string, { readonly atMs: number; readonly text: string }>();

  constructor(core: RegistrarCore) {
    this.#core = core;
    this.#lookupAlarm = new Alarm(core.host);
    const { transports, names } = sortPlaces(core.host, core.settings.peers);
    this.#names = names;
    for (const transport of transports) this.#add(transport, undefined);
  }

  /** Whether configured peers are being looked up or connected to. */
  get isConnecting(): boolean {
    return (
      this.#names.some(({ isPending }) => isPending) ||
      this.#static.some((contact) => this.#linksTo(contact).some(({ isUp }) => !isUp))
    );
  }

  /** Whether the configuration names any registrar but this one. */
  get expectsPeers(): boolean {
    return (
      this.#static.some(({ isSelf }) => !isSelf) ||
      this.#names.some(({ transports }) => transports.length === 0)
    );
  }

  /** Why a peer that is there and this registrar do not accept each other, for example because of a key or a scope. */
  get refusal(): string | undefined {
    const sinceMs = this.#core.host.nowMs() - this.#core.settings.timers.maxTimeLastHeardMs;
    return (
      [...this.#denials.values()].find(({ atMs }) => atMs > sinceMs)?.text ??
      this.#static.find(({ refusal, isSelf }) => refusal !== undefined && !isSelf)?.refusal
    );
  }

  start(): void {
    for (const peer of this.#static) this.#connect(peer);
    this.#lookUpLostNames();
  }

  stop(): void {
    this.#lookupAlarm.cancel();
    for (const { alarm } of this.#static) alarm.cancel();
  }

  /** Contacts the registrar that is said to be at `transport`, unless it is known or already being asked. */
  introduce(transport: MessageTransport): void {
    const key = transportKey(transport);
    if (this.#isKnown(transport) || this.#pending.has(key) || this.#isStatic(transport)) return;
    if (this.#pending.size >= this.#core.settings.limits.peers) return;
    const link = this.#core.enrp.links.open(transport);
    if (link === undefined) return;
    this.#pending.set(key, link);
    this.#core.enrp.presences.askOn(link);
    this.#core.host.setTimer(this.#core.settings.timers.maxTimeNoResponseMs, () => {
      if (this.#pending.get(key) !== link) return;
      this.#pending.delete(key);
      link.channel.abort();
    });
  }

  /** A registrar has answered on an association. */
  answered(link: EnrpLink): void {
    if (link.openedTo === undefined) return;
    this.#forget(link);
    const contact = this.#static.find((peer) => peer.link === link);
    if (contact === undefined) return;
    contact.pauseMs = this.#core.settings.timers.reconnectMinMs;
    contact.refusal = undefined;
  }

  /** This registrar has reached itself. */
  answeredBySelf(link: EnrpLink): void {
    const contact = this.#static.find((peer) => peer.link === link);
    if (contact !== undefined) contact.isSelf = true;
    link.channel.abort();
  }

  linkDown(link: EnrpLink): void {
    if (link.openedTo === undefined) return;
    this.#forget(link);
    const contact = this.#static.find((peer) => peer.link === link);
    const text =
      link.denial ??
      'the peer closed the connection; check its address: is this its port for other registrars (ENRP)?';
    if (link.denial !== undefined || (link.isRefused && contact !== undefined))
      this.#core.host.log('warn', 'refused by a peer', { text, peer: link.openedTo });
    if (contact === undefined) {
      const key = transportKey(link.openedTo);
      const wasFirst = this.#core.phase === 'initializing' || this.#denials.has(key);
      if (link.denial !== undefined && wasFirst)
        this.#denials.set(key, { atMs: this.#core.host.nowMs(), text });
      return;
    }
    contact.link = undefined;
    contact.refusal = link.isRefused ? text : undefined;
    if (contact.isSelf) return;
    if (!link.isBound && !link.isRefused) this.#tryFallback(contact);
    this.#connectLater(contact);
  }

  /** A peer is gone. If it had a configured place, its successor may appear there. */
  peerDropped(transport: MessageTransport | undefined): void {
    for (const contact of this.#static) {
      if (contact.link !== undefined || contact.isSelf || transport === undefined) continue;
      if (placesOf(contact).some((place) => sameEndpoint(place, transport))) this.#connectLater(contact);
    }
  }

  #add(transport: MessageTransport, name: LookedUpName | undefined): StaticPeer | undefined {
    const { host, settings } = this.#core;
    if (isOwnEndpoint(this.#core.settings.enrpTransports, transport, this.#core.host)) return undefined;
    const pauseMs = settings.timers.reconnectMinMs;
    const hasFallback = settings.triesPeersOverSctp && transport.protocol === 'tcp';
    const contact: StaticPeer = {
      transport,
      fallback: hasFallback ? { ...transport, protocol: 'sctp' } : undefined,
      name,
      alarm: new Alarm(host),
      link: undefined,
      pauseMs,
      refusal: undefined,
      isSelf: false,
    };
    this.#static = [...this.#static, contact];
    return contact;
  }

  /** Looks up names that currently lead to no peer, since no reconnection would do it. */
  #lookUpLostNames(): void {
    for (const name of this.#names)
      if (!this.#static.some((contact) => contact.name === name)) this.#lookUp(name);
    if (this.#names.length > 0)
      this.#lookupAlarm.set(this.#core.settings.timers.reconnectMaxMs, () => this.#lookUpLostNames());
  }

  #lookUp(name: LookedUpName): void {
    name.lookUp(() => {
      if (this.#core.phase === 'stopped') return;
      const leadsTo = (transport: MessageTransport): boolean =>
        name.transports.some((found) => sameEndpoint(found, transport));
      const left = this.#static.filter(
        (contact) => contact.name === name && contact.link?.isUp !== true && !leadsTo(contact.transport),
      );
      this.#static = this.#static.filter((contact) => !left.includes(contact));
      for (const { alarm, link } of left) {
        alarm.cancel();
        link?.channel.abort();
      }
      for (const transport of name.transports) {
        if (this.#static.some((contact) => sameEndpoint(contact.transport, transport))) continue;
        const contact = this.#add(transport, name);
        if (contact !== undefined) this.#connect(contact, false);
      }
      this.#core.enrp.mentorHunt.namesLookedUp();
    });
  }

  /** @param looksUp false right after a lookup, or a name whose answers vary would be looked up without a pause */
  #connect(contact: StaticPeer, looksUp = true): void {
    const { timers } = this.#core.settings;
    if (placesOf(contact).some((place) => this.#isKnown(place))) {
      contact.pauseMs = timers.reconnectMinMs;
      contact.refusal = undefined;
      contact.alarm.set(timers.reconnectMaxMs, () => this.#connect(contact));
      return;
    }
    if (looksUp && contact.name !== undefined) this.#lookUp(contact.name); // the peer may have moved
    contact.link = this.#core.enrp.links.open(contact.transport);
    if (contact.link === undefined) this.#connectLater(contact);
    else {
      contact.link.isConfigured = true;
      this.#core.enrp.presences.askOn(contact.link);
      if (contact.fallback !== undefined)
        contact.alarm.set(tcpHeadStartMs, () => contact.link?.isUp === false && this.#tryFallback(contact));
    }
  }

  #tryFallback({ fallback }: StaticPeer): void {
    if (fallback === undefined) return;
    this.introduce(fallback);
    const link = this.#pending.get(transportKey(fallback));
    if (link !== undefined) link.isConfigured = true;
  }

  /** The associations that this registrar has opened to a configured peer, except a fallback that has answered. */
  #linksTo({ link, fallback }: StaticPeer): EnrpLink[] {
    return [link, fallback && this.#pending.get(transportKey(fallback))].filter((one) => one !== undefined);
  }

  #connectLater(contact: StaticPeer): void {
    const { host, settings } = this.#core;
    contact.alarm.set(jittered(host, contact.pauseMs, 0.25), () => this.#connect(contact));
    contact.pauseMs = Math.min(2 * contact.pauseMs, settings.timers.reconnectMaxMs);
  }

  /** Whether a configured peer is connected or being connected to at this transport. */
  #isStatic(transport: MessageTransport): boolean {
    return this.#static.some((peer) => peer.link !== undefined && sameEndpoint(peer.transport, transport));
  }

  #isKnown(transport: MessageTransport): boolean {
    if (isOwnEndpoint(this.#core.settings.enrpTransports, transport, this.#core.host)) return true;
    for (const peer of this.#core.enrp.peers.all()) {
      if (peer.transport !== undefined && sameEndpoint(peer.transport, transport)) return true;
    }
    return false;
  }

  #forget(link: EnrpLink): void {
    const key = link.openedTo === undefined ? '' : transportKey(link.openedTo);
    if (this.#pending.get(key) === link) this.#pending.delete(key);
  }
}

function placesOf({ transport, fallback }: StaticPeer): MessageTransport[] {
  return fallback === undefined ? [transport] : [transport, fallback];
}
