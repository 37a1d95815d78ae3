import { idText } from '@rserpool/wire';
import type { PoolElementParameter, PoolEntry, PoolHandle } from '@rserpool/wire';
import { oneWayDelayMs, peerElementDistanceMs } from '../distance.ts';
import { LogLimit } from '../log-limit.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import { workInSlices } from '../sliced-work.ts';
import type { Peer } from './peer.ts';
import type { Standing } from '../asap/element-monitor.ts';

/** A peer claims an element that this registrar owns. */
export interface Claim {
  readonly claimantId: number;
  /**
   * `update`: the peer has just taken the element, because it registered or answered there. `table`: an entry in the
   * peer's handle table, which may be older than this registrar's last update.
   */
  readonly kind: 'update' | 'table';
}

/**
 * `yield`: the claimant becomes the owner; `insist`: tell all peers that the element is here, and call the element;
 * `wait`: do nothing.
 */
export type ClaimVerdict = 'yield' | 'insist' | 'wait';

/**
 * Decides which of two registrars keeps an element after a partition, or when the element has moved. The RFCs leave
 * this open. Both registrars decide on their own and must come to the same result:
 *
 * - A registrar that announces an element by an update becomes its owner, so elements can move freely (RFC 5353 section
 *   3.3.1, rule 3). Only if both registered the element at about the same time, so that their updates may have crossed,
 *   the higher identifier keeps it.
 * - No registrar gives up an element that it can reach because of a table alone. If both can reach it, the registrar
 *   with the higher identifier insists by an update, and the other one then yields. If neither can reach it, the lower
 *   identifier yields.
 *
 * A registrar can reach an element if its standing is confirmed. If not, it is still searching for the element, and
 * will soon confirm or remove it.
 */
export function judgeClaim(
  claim: Claim,
  ownId: number,
  standing: Standing,
  nowMs: number,
  crossingClaimsMs: number,
): ClaimVerdict {
  const isHigher = ownId > claim.claimantId;
  if (claim.kind === 'update') {
    const mayHaveCrossed = nowMs - standing.registeredAtMs < crossingClaimsMs;
    return standing.confirmed && mayHaveCrossed && isHigher ? 'insist' : 'yield';
  }
  if (standing.confirmed) return isHigher ? 'insist' : 'wait';
  return isHigher ? 'wait' : 'yield';
}

/** Pools whose refused elements are logged in a minute. */
const maxLoggedRefusals = 10;

/** Stores what peers report about elements, and decides who owns an element when two registrars claim it. */
export class PeerElements {
  readonly #core: RegistrarCore;
  /** Each audit meets a refused element again. */
  readonly #refusalLog: LogLimit;

  constructor(core: RegistrarCore) {
    this.#core = core;
    this.#refusalLog = new LogLimit(core.host, maxLoggedRefusals);
  }

  /** `peer` claims to own an element. */
  claimed(
    peer: Peer,
    poolHandle: PoolHandle,
    parameter: PoolElementParameter,
    kind: 'update' | 'table',
  ): void {
    const { host, handlespace, id, settings } = this.#core;
    const element = handlespace.find(poolHandle, parameter.elementId);
    if (element?.homeRegistrarId !== id) {
      this.store(poolHandle, parameter);
      return;
    }
    const standing = this.#core.asap.monitor.standing(element);
    const { crossingClaimsMs } = settings.timers;
    const verdict = judgeClaim({ claimantId: peer.id, kind }, id, standing, host.nowMs(), crossingClaimsMs);
    if (verdict === 'yield') {
      const ownRecord = { ...handlespace.toParameter(element), policy: element.policy };
      if (this.store(poolHandle, parameter)) this.#core.asap.monitor.released(element, ownRecord);
    } else if (verdict === 'insist') {
      this.#core.changes.announce(element);
      this.#core.asap.monitor.recall(element);
    } else this.#core.asap.monitor.contested(element);
  }

  /** Handles a page of the peer's handle table. Entries that the peer does not own are ignored. */
  claimedByTable(peer: Peer, pools: readonly PoolEntry[]): void {
    for (const { poolHandle, elements } of pools) {
      for (const parameter of elements) {
        if (parameter.homeRegistrarId === peer.id) this.claimed(peer, poolHandle, parameter, 'table');
      }
    }
  }

  /** Updates the distances of the peer's elements when the delay to the peer has changed by at least half a step. */
  delayMeasured(peer: Peer): void {
    const { changes, handlespace, host, settings } = this.#core;
    const delayMs = oneWayDelayMs(peer.link?.channel);
    if (delayMs === undefined) return;
    if (Math.abs(delayMs - (peer.delayMs ?? Infinity)) < settings.distanceStepMs / 2) return;
    peer.delayMs = delayMs;
    const elements = [...handlespace.ownedBy(peer.id)].filter(({ policy }) => 'distanceMs' in policy);
    workInSlices(host, () => {
      for (const element of elements.splice(-settings.limits.elementsPerSlice)) {
        if (element.homeRegistrarId !== peer.id) continue;
        changes.setDistance(element, peerElementDistanceMs(element.policy, delayMs, settings.distanceStepMs));
      }
      return elements.length > 0;
    });
  }

  /**
   * Adds or updates an element.
   * @returns false if the handlespace refused it and is unchanged
   */
  store(poolHandle: PoolHandle, parameter: PoolElementParameter): boolean {
    const home = this.#core.enrp.peers.get(parameter.homeRegistrarId);
    const isOwn = parameter.homeRegistrarId === this.#core.id; // a mentor lists what this registrar had before its restart
    const delayMs = isOwn ? 0 : (oneWayDelayMs(home?.link?.channel) ?? home?.delayMs);
    const distanceMs = peerElementDistanceMs(parameter.policy, delayMs, this.#core.settings.distanceStepMs);
    const result = this.#core.changes.store(poolHandle, parameter, distanceMs);
    if (result.ok) return true;
    this.#core.statistics.elementsRefused++;
    if (this.#refusalLog.admits(poolHandle)) {
      const text = `${result.text}; this registrar does not list a server that its peer ${idText(parameter.homeRegistrarId)} has accepted`;
      this.#core.host.log('warn', 'element of a peer refused', { text });
    }
    return false;
  }
}
