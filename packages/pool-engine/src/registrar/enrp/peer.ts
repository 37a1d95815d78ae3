import type { MessageTransport } from '@rserpool/wire';
import type { DownReason } from '../../port/channel.ts';
import { Alarm } from '../alarm.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { EnrpLink } from './enrp-links.ts';

/**
 * - `active`: heard recently;
 * - `suspect`: silent or without an association; it was asked for its presence and has not answered yet;
 * - `target`: dead, and this registrar is trying to take it over;
 * - `inactive`: another registrar is taking it over (RFC 5353 section 3.5.1), so it is not monitored.
 */
export type PeerState = 'active' | 'suspect' | 'target' | 'inactive';

/**
 * Why a peer is no longer heard:
 *
 * - `doubtful`: it has probably stopped or was killed, but a firewall can give the same signs;
 * - `silent`: its host is down or cut off.
 */
export type Absence = 'doubtful' | 'silent';

/** An entry of the peer list (RFC 5353 section 3.4). */
export class Peer {
  readonly id: number;
  state: PeerState = 'active';
  /** peer_last_heard (RFC 5353 section 4.1), host time. */
  lastHeardMs: number;
  /** The peer's ENRP endpoint; undefined until the peer reports it. */
  transport: MessageTransport | undefined;
  /** Where pool elements and users reach the peer; empty if it does not say. */
  asapTransports: readonly MessageTransport[] = [];
  /** The peer runs RSPLIB. It gets no updates about pools that it cannot store. */
  isRsplib = false;
  /** The peer runs RSPLIB or another implementation. It would select a drained element, so it must not have one. */
  skipsDescriptions = false;
  /** The peer's associations, the oldest first. */
  readonly links: EnrpLink[] = [];
  /** Its current state never needs more than one timer. */
  readonly alarm: Alarm;
  /** The next attempt to connect must wait until then. */
  connectNotBeforeMs = -Infinity;
  /** The delay to the peer that its elements' distances were last calculated with; undefined until it is measured. */
  delayMs: number | undefined;
  readonly #core: RegistrarCore;
  /** What the ends of associations have shown since the peer was last heard. */
  #absence: Absence = 'silent';

  constructor(core: RegistrarCore, id: number) {
    this.#core = core;
    this.id = id;
    this.lastHeardMs = core.host.nowMs();
    this.alarm = new Alarm(core.host);
  }

  heard(): void {
    this.lastHeardMs = this.#core.host.nowMs();
    this.#absence = 'silent';
  }

  linkEnded({ channel, denial, isBound }: EnrpLink, reason: DownReason): void {
    const hasEndedIt = isBound && denial === undefined && (reason === 'closed' || reason === 'aborted');
    if (hasEndedIt || channel.wasRefused === true) this.#absence = 'doubtful';
  }

  get absence(): Absence {
    return this.links.some(({ channel }) => channel.wasRefused === true) ? 'doubtful' : this.#absence;
  }

  /**
   * The association to send on. If there are several, both sides choose the same one, which keeps the messages in
   * order: the newest one that the registrar with the higher identifier opened. An association without any message for
   * MAX-TIME-LAST-HEARD may be half-open and is used only as a last resort. One that is still being set up is better
   * than none.
   */
  get link(): EnrpLink | undefined {
    if (this.links.length < 2) return this.links[0];
    const silentSinceMs = this.#core.host.nowMs() - this.#core.settings.timers.maxTimeLastHeardMs;
    const isOpenedHere = this.#core.id > this.id;
    const rank = (link: EnrpLink): number =>
      (link.isUp ? 4 : 0) +
      (link.heardAtMs > silentSinceMs ? 2 : 0) +
      ((link.openedTo !== undefined) === isOpenedHere ? 1 : 0);
    return this.links.reduce((best, link) => (rank(link) >= rank(best) ? link : best));
  }
}
