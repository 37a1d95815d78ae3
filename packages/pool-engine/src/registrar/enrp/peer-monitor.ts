import type { RegistrarCore } from '../registrar-core.ts';
import type { Peer } from './peer.ts';

/**
 * Detects dead peers (RFC 5353 section 3.4.3). A peer that was silent for MAX-TIME-LAST-HEARD, or that lost its last
 * association, is asked for its presence. It is dead if it does not answer within MAX-TIME-NO-RESPONSE. The question is
 * repeated during that time, because setting up the association may need several attempts.
 */
export class PeerMonitor {
  readonly #core: RegistrarCore;

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  /** The peer is active. Waits until it falls silent; there is no need to call this for every message. */
  watch(peer: Peer): void {
    const { host, settings } = this.#core;
    const silentAtMs = peer.lastHeardMs + settings.timers.maxTimeLastHeardMs;
    peer.alarm.set(Math.max(0, silentAtMs - host.nowMs()), () => {
      if (peer.lastHeardMs + settings.timers.maxTimeLastHeardMs <= host.nowMs()) this.suspect(peer);
      else this.watch(peer);
    });
  }

  /** Something is wrong with the peer, so asks whether it is alive. */
  suspect(peer: Peer): void {
    peer.state = 'suspect';
    this.#ask(peer, this.#core.host.nowMs() + this.#core.settings.timers.maxTimeNoResponseMs);
  }

  #ask(peer: Peer, deadlineMs: number): void {
    const { host, settings } = this.#core;
    const remainingMs = deadlineMs - host.nowMs();
    if (remainingMs <= 0) {
      this.#core.enrp.takeovers.peerDead(peer);
      return;
    }
    this.#core.enrp.presences.ask(peer);
    peer.alarm.set(Math.min(remainingMs, settings.timers.reconnectMinMs), () => this.#ask(peer, deadlineMs));
  }
}
