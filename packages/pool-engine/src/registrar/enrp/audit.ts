import type { HandleTableResponse, Presence } from '@rserpool/wire';
import { Alarm } from '../alarm.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { EnrpLink } from './enrp-links.ts';
import type { Peer } from './peer.ts';
import { tableRequested } from './handle-table.ts';

/** After a resynchronisation that did not help, the next one waits for at most this many heartbeats. */
const maxPauseHeartbeats = 4;

/** The audit of one peer. */
interface PeerAudit {
  /** Messages may have been lost, so load the elements whatever the checksum says. */
  isDue: boolean;
  /** The checksum in the peer's last presence did not match. */
  hasMismatched: boolean;
  pauseHeartbeats: number;
  notBeforeMs: number;
  /** During a resynchronisation: the association on which the pages arrive. */
  link: EnrpLink | undefined;
  /** All pages have arrived, and elements that they did not list are being removed. */
  isSweeping: boolean;
  readonly alarm: Alarm;
}

/**
 * Compares this registrar's copy of each peer's elements with the checksum in the peer's presences, and loads the
 * elements again if it differs (RFC 5353 sections 3.6.1 and 3.6.3).
 *
 * A single mismatch may be caused by an update that is still on its way on another association, so only the second one
 * in a row counts. A new peer, and a peer that has lost an association, is resynchronised at once, because the checksum
 * does not cover all attributes.
 */
export class Audit {
  readonly #core: RegistrarCore;
  readonly #audits = new Map<Peer, PeerAudit>();

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  /** Updates of the peer may have been lost. */
  requireResynchronisation(peer: Peer): void {
    this.#auditOf(peer).isDue = true;
  }

  /** A presence has reported the checksum of the peer's elements. */
  presence(peer: Peer, link: EnrpLink, { checksum, stateChecksum }: Presence): void {
    if (this.#core.phase !== 'serving' || checksum === undefined) return;
    const audit = this.#auditOf(peer);
    if (audit.link !== undefined || audit.isSweeping) return;
    const { handlespace } = this.#core;
    const statesFit = stateChecksum === handlespace.stateChecksum(peer.id);
    const fits = statesFit && checksum === handlespace.checksum(peer.id);
    const mustLoad = audit.isDue || (!fits && audit.hasMismatched);
    audit.hasMismatched = !fits;
    const earliestMs = Math.max(audit.notBeforeMs, link.tableBusyUntilMs);
    if (mustLoad && this.#core.host.nowMs() >= earliestMs) this.#begin(peer, audit, link);
    else if (fits && !audit.isDue) audit.pauseHeartbeats = 0;
  }

  /** @returns false if no table was requested on this association */
  pageReceived(peer: Peer, link: EnrpLink, message: HandleTableResponse): boolean {
    const audit = this.#audits.get(peer);
    if (audit?.link !== link) return false;
    if (message.rejected) {
      this.#abandon(audit);
      return true;
    }
    this.#core.enrp.peerElements.claimedByTable(peer, message.pools);
    if (message.more) {
      this.#request(peer, audit, link);
      return true;
    }
    this.#end(audit);
    audit.isSweeping = true;
    this.#core.changes.sweep(peer.id, (removed) => {
      audit.isSweeping = false;
      audit.hasMismatched = false;
      this.#core.statistics.synchronisations++;
      this.#core.settings.onEvent({ type: 'resynchronised', registrarId: peer.id, removed });
    });
    return true;
  }

  linkDown(link: EnrpLink): void {
    for (const audit of this.#audits.values()) if (audit.link === link) this.#abandon(audit);
  }

  peerDropped(peer: Peer): void {
    this.#audits.get(peer)?.alarm.cancel();
    this.#audits.delete(peer);
  }

  close(): void {
    for (const { alarm } of this.#audits.values()) alarm.cancel();
  }

  #auditOf(peer: Peer): PeerAudit {
    let audit = this.#audits.get(peer);
    if (audit === undefined) {
      const alarm = new Alarm(this.#core.host);
      audit = {
        isDue: false,
        hasMismatched: true, // so that the first mismatch of a new peer counts
        pauseHeartbeats: 0,
        notBeforeMs: -Infinity,
        link: undefined,
        isSweeping: false,
        alarm,
      };
      this.#audits.set(peer, audit);
    }
    return audit;
  }

  #begin(peer: Peer, audit: PeerAudit, link: EnrpLink): void {
    const { handlespace, host, settings } = this.#core;
    audit.link = link;
    audit.isDue = false;
    audit.notBeforeMs = host.nowMs() + audit.pauseHeartbeats * settings.timers.heartbeatCycleMs;
    audit.pauseHeartbeats = Math.min(2 * audit.pauseHeartbeats + 1, maxPauseHeartbeats);
    handlespace.mark(peer.id);
    this.#request(peer, audit, link);
  }

  #request(peer: Peer, audit: PeerAudit, link: EnrpLink): void {
    audit.alarm.set(this.#core.settings.timers.maxTimeNoResponseMs, () => this.#abandon(audit));
    tableRequested(this.#core, link);
    link.send({
      type: 'handle-table-request',
      senderId: this.#core.id,
      receiverId: peer.id,
      ownChildrenOnly: true,
      wantsUnfit: true,
    });
  }

  /** The missing pages may have listed any element, so nothing is removed. The next presence starts a new attempt. */
  #abandon(audit: PeerAudit): void {
    this.#end(audit);
    audit.isDue = true;
  }

  #end(audit: PeerAudit): void {
    audit.link = undefined;
    audit.alarm.cancel();
  }
}
