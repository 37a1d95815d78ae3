import { CauseCode, idText } from '@rserpool/wire';
import type { PoolElementParameter, PoolHandle } from '@rserpool/wire';
import type { Element } from '../handlespace/element.ts';
import type { Rejection } from '../handlespace/admission.ts';
import type { Acceptance } from '../handlespace/handlespace.ts';
import { isUnfit } from '../handlespace/pool.ts';
import { elementBytes } from './message-size.ts';
import type { RegistrarCore } from './registrar-core.ts';
import type { RemovalReason } from './registrar-event.ts';
import { workInSlices } from './sliced-work.ts';
import { isWithdrawal } from './withdrawals.ts';

const inconsistencies: readonly number[] = [
  CauseCode.inconsistentPolicy,
  CauseCode.inconsistentTransportType,
  CauseCode.inconsistentDataControl,
];

/**
 * All changes of the handlespace go through here, so that peers, subscribers, the monitor and the observer learn about
 * every change. For the observer and the statistics an element leaves when it becomes unfit.
 */
export class ElementChanges {
  readonly #core: RegistrarCore;

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  /**
   * Adds an element, or replaces its attributes including its home registrar. Does not tell the peers. A refusal
   * changes nothing.
   */
  store(poolHandle: PoolHandle, parameter: PoolElementParameter, distanceMs: number): Acceptance | Rejection {
    const { handlespace, settings } = this.#core;
    const { maxElementBytes } = settings.limits;
    if (elementBytes(parameter) > maxElementBytes) {
      const text = `server ${idText(parameter.elementId)}: expected at most ${maxElementBytes} bytes, got ${elementBytes(parameter)}`;
      return { ok: false, cause: { code: CauseCode.lackOfResources, data: new Uint8Array() }, text };
    }
    const before = handlespace.find(poolHandle, parameter.elementId);
    const fromId = before === undefined || isUnfit(before) ? undefined : before.homeRegistrarId;
    const isOfPeer = parameter.homeRegistrarId !== this.#core.id;
    const result = handlespace.register(poolHandle, parameter, { distanceMs, isOfPeer });
    if (!result.ok) {
      const pool = handlespace.pool(poolHandle);
      if (pool?.size !== 0 || isUnfit(parameter) || !inconsistencies.includes(result.cause.code))
        return result;
      // A server that works may give the pool another policy or transport while the old ones are sick or leaving.
      for (const element of [...pool.elements()]) this.remove(element, 'unlisted');
      return this.store(poolHandle, parameter, distanceMs);
    }
    this.#core.asap.subscriptions.poolChanged(poolHandle);
    if (fromId === undefined) return result;
    if (!isUnfit(parameter)) this.#reportHome(result.element, fromId);
    else if (parameter.homeRegistrarId === this.#core.id) this.#reportRemoval(result.element, 'deregistered');
    else this.#reportRemoval(result.element, 'removed-by-home');
    return result;
  }

  /** Makes another registrar, or this one, the element's home. Does not tell the peers. */
  setHome(element: Element, registrarId: number): void {
    const fromId = element.homeRegistrarId;
    this.#core.handlespace.setOwner(element, registrarId);
    if (!isUnfit(element)) this.#reportHome(element, fromId);
  }

  /** Sets the distance from this registrar to an element. Does not tell the peers. */
  setDistance(element: Element, distanceMs: number): void {
    if (distanceMs === element.distanceMs) return;
    this.#core.handlespace.setDistance(element, distanceMs);
    this.#core.asap.subscriptions.poolChanged(element.pool.handle);
  }

  /** Makes this registrar the element's home, and tells the peers. */
  claim(element: Element): void {
    this.setHome(element, this.#core.id);
    this.#core.enrp.updates.add(element);
  }

  /** Tells the peers about an own element. */
  announce(element: Element): void {
    this.#core.enrp.updates.add(element);
  }

  /**
   * Removes an element. Tells the peers if it is an own one.
   * @param isLost the element may still be serving, out of its registrar's reach
   */
  remove(element: Element, reason: RemovalReason, isLost = !isWithdrawal(reason)): void {
    this.#core.handlespace.remove(element);
    this.left(element, reason, isLost);
  }

  /**
   * Removes a peer's elements that are still marked (RFC 5353 section 3.6.3), a slice at a time.
   * @param onDone called with the number of removed elements when all are gone, perhaps inside this call; never called
   * if the registrar stops
   */
  sweep(registrarId: number, onDone: (removed: number) => void): void {
    const { handlespace, host, settings } = this.#core;
    const sweep = handlespace.sweep(registrarId);
    let count = 0;
    workInSlices(host, () => {
      if (this.#core.phase === 'stopped') return false;
      const { removed, more } = sweep.next(settings.limits.elementsPerSlice);
      for (const element of removed) this.left(element, 'unlisted');
      count += removed.length;
      if (!more) onDone(count);
      return more;
    });
  }

  /** An element has just left the handlespace. */
  left(element: Element, reason: RemovalReason, isLost = !isWithdrawal(reason)): void {
    if (element.homeRegistrarId === this.#core.id) this.#core.enrp.updates.delete(element, isLost);
    this.#core.withdrawals.elementLeft(element, isLost);
    this.#core.asap.subscriptions.poolChanged(element.pool.handle);
    this.#core.asap.elementLeft(element, reason);
    if (!isUnfit(element)) this.#reportRemoval(element, reason);
  }

  #reportRemoval({ pool, elementId, homeRegistrarId }: Element, reason: RemovalReason): void {
    const { settings, statistics } = this.#core;
    statistics.elementsRemoved++;
    settings.onEvent({ type: 'removed', poolHandle: pool.handle, elementId, homeRegistrarId, reason });
  }

  #reportHome(element: Element, fromId: number): void {
    const toId = element.homeRegistrarId;
    if (fromId === toId) return;
    const { pool, elementId } = element;
    this.#core.settings.onEvent({ type: 'home-changed', poolHandle: pool.handle, elementId, fromId, toId });
  }
}
