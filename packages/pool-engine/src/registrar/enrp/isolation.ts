import type { RegistrarCore } from '../registrar-core.ts';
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

  /** Logs the beginning and the end of an isolation. */
  report(): void {
    const { isIsolated } = this;
    if (isIsolated === this.#isReported) return;
    this.#isReported = isIsolated;
    if (isIsolated) {
      this.#core.host.log('warn', 'no peer can be reached', {
        text: 'this registrar is isolated from all its peers, and lists only the servers that reach it; check the other registrars, the firewall and the certificates',
      });
    } else this.#core.host.log('info', 'a peer can be reached again');
  }
}
