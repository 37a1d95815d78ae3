import type { IpAddress } from '@rserpool/wire';
import { largePacketsLostText } from '../../port/association.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { EnrpLink } from './enrp-links.ts';
import type { Peer } from './peer.ts';

/**
 * Tells operators when this registrar should have peers, but has none. It keeps serving, since it cannot know whether
 * its peers are dead or cut off. In the second case it knows only some of the servers.
 */
export class Isolation {
  readonly #core: RegistrarCore;
  #hasLostPeer = false;
  /** Configured peers have until then to answer for the first time. */
  #startEndsAtMs = Infinity;
  #isReported = false;
  /** Addresses of peers whose last TCP connection with a request for a handle table fell silent before the answer. */
  readonly #stalledAddresses = new Set<IpAddress>();

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  get isIsolated(): boolean {
    const { enrp, host, phase } = this.#core;
    if (phase !== 'serving') return false;
    for (const peer of enrp.peers.all()) if (!enrp.peers.isVisitor(peer)) return false;
    return this.#hasLostPeer || (enrp.introductions.expectsPeers && host.nowMs() >= this.#startEndsAtMs);
  }

  /** Initialization is over. */
  start(): void {
    this.#startEndsAtMs = this.#core.host.nowMs() + this.#core.settings.timers.initializationLimitMs;
  }

  peerDropped(peer: Peer): void {
    this.#hasLostPeer ||= !this.#core.enrp.peers.isVisitor(peer);
    this.report();
  }

  /**
   * A handle table is the only large message between registrars. A peer may die just when it is asked for one. But if it answers again on
   * a new connection, and falls silent at the same point, the path loses large packets (RFC 2923 section 2.1).
   */
  linkLost({ address, awaitsTable, channel, heardAtMs }: EnrpLink): void {
    const { host, settings } = this.#core;
    const wasSilent = host.nowMs() - heardAtMs >= settings.timers.maxTimeNoResponseMs;
    if (!awaitsTable || !wasSilent || channel.remote.protocol !== 'tcp') return;
    if (this.#stalledAddresses.has(address))
      host.log('warn', 'large messages stall', { text: largePacketsLostText, peer: channel.remote });
    this.#stalledAddresses.add(address);
  }

  tableArrived({ address }: EnrpLink): void {
    this.#stalledAddresses.delete(address);
  }

  /** Logs the beginning and the end of an isolation. */
  report(): void {
    const { isIsolated } = this;
    if (isIsolated === this.#isReported) return;
    this.#isReported = isIsolated;
    if (isIsolated) {
      this.#core.host.log('warn', 'no peer can be reached', {
        text: 'this registrar is isolated from all its peers, and lists only the servers that reach it; check the other registrars, and the network between them',
      });
    } else this.#core.host.log('info', 'a peer can be reached again');
  }
}
