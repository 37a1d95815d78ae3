import type { PoolHandle } from '@rserpool/wire';
import type { Element } from '../handlespace/element.ts';
import type { Handlespace } from '../handlespace/handlespace.ts';
import type { Host } from '../port/host.ts';
import type { RemovalReason } from './registrar-event.ts';

/** Longer than a registrar that has missed a deregistration goes on listing the element, with the default timers. */
const rememberedMs = 30_000;
const maxRemembered = 100_000;
/** Of elements that were lost, so many can still deregister. */
const maxLost = 4_096;
/** An answer names at most this many elements. */
const maxNamed = 500;

interface Withdrawal {
  readonly poolHandle: PoolHandle;
  readonly elementId: number;
  readonly untilMs: number;
}

/** Whether an element that was removed for this reason must not be used, even by a client that can still reach it. */
export function isWithdrawal(reason: RemovalReason): boolean {
  return reason === 'deregistered' || reason === 'denied' || reason === 'removed-by-home';
}

/**
 * Remembers the elements that have left their pools on purpose. Clients need that to tell them from elements that a registrar has only
 * lost contact with, which they may use as a last resort.
 */
export class Withdrawals {
  readonly #host: Host;
  readonly #handlespace: Handlespace;
  /** The oldest first. */
  readonly #all = new Set<Withdrawal>();
  readonly #byPool = new Map<PoolHandle, Map<number, Withdrawal>>();
  /** The identifier and the pool of each element that was lost, the oldest first. */
  readonly #lost = new Set<string>();

  constructor(host: Host, handlespace: Handlespace) {
    this.#host = host;
    this.#handlespace = handlespace;
  }

  elementLeft({ pool: { handle: poolHandle }, elementId }: Element, isLost: boolean): void {
    const earlier = this.#byPool.get(poolHandle)?.get(elementId);
    if (earlier !== undefined) this.#forget(earlier);
    const name = nameOf(poolHandle, elementId);
    this.#lost.delete(name);
    if (!isLost) this.#add(poolHandle, elementId);
    else if (this.#lost.add(name).size > maxLost) this.#lost.delete(this.#lost.values().next().value ?? '');
  }

  /** A stalled process can deregister after it was lost. Other unknown elements are ignored, since anybody can make them up. */
  unknownElementDeregistered(poolHandle: PoolHandle, elementId: number): void {
    if (this.#lost.delete(nameOf(poolHandle, elementId))) this.#add(poolHandle, elementId);
  }

  /**
   * Identifiers of a pool's elements that are out of service, or have left on purpose.
   * @returns undefined if they are too many for an answer
   */
  of(poolHandle: PoolHandle): readonly number[] | undefined {
    this.#forgetOld();
    const elementIds: number[] = [];
    for (const { elementId } of this.#handlespace.pool(poolHandle)?.outOfService ?? [])
      if (elementIds.push(elementId) > maxNamed) return undefined;
    for (const elementId of this.#byPool.get(poolHandle)?.keys() ?? []) {
      const hasReturned = this.#handlespace.find(poolHandle, elementId) !== undefined;
      if (!hasReturned && elementIds.push(elementId) > maxNamed) return undefined;
    }
    return elementIds;
  }

  #add(poolHandle: PoolHandle, elementId: number): void {
    const withdrawal = { poolHandle, elementId, untilMs: this.#host.nowMs() + rememberedMs };
    const ofPool = this.#byPool.get(poolHandle) ?? new Map<number, Withdrawal>();
    this.#byPool.set(poolHandle, ofPool.set(elementId, withdrawal));
    this.#all.add(withdrawal);
    this.#forgetOld();
  }

  #forgetOld(): void {
    for (const oldest of this.#all) {
      if (this.#all.size <= maxRemembered && oldest.untilMs > this.#host.nowMs()) return;
      this.#forget(oldest);
    }
  }

  #forget(withdrawal: Withdrawal): void {
    const ofPool = this.#byPool.get(withdrawal.poolHandle);
    this.#all.delete(withdrawal);
    ofPool?.delete(withdrawal.elementId);
    if (ofPool?.size === 0) this.#byPool.delete(withdrawal.poolHandle);
  }
}

function nameOf(poolHandle: PoolHandle, elementId: number): string {
  return `${elementId} ${poolHandle}`;
}
