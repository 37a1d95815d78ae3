import { transportText } from '@rserpool/wire';
import type { PoolHandle } from '@rserpool/wire';
import type { Element } from '../handlespace/element.ts';
import type { Handlespace } from '../handlespace/handlespace.ts';
import type { Host } from '../port/host.ts';
import type { RemovalReason } from './registrar-event.ts';

/** Longer than a registrar that has missed a deregistration goes on listing the element, with the default timers. */
const rememberedMs = 30_000;
const maxRemembered = 100_000;
/** Lost elements are remembered for so many addresses, and so many for each. */
const maxLost = { addresses: 1_024, perAddress: 4 };
/** An answer names at most this many elements. */
const maxNamed = 500;

interface Withdrawal {
  readonly poolHandle: PoolHandle;
  readonly elementId: number;
  readonly untilMs: number;
}

interface LostElements {
  readonly poolHandle: PoolHandle;
  readonly elementIds: readonly number[];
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
  /** By their pool and address, the oldest first. A program keeps its address when the process that registers it restarts. */
  readonly #lost = new Map<string, LostElements>();

  constructor(host: Host, handlespace: Handlespace) {
    this.#host = host;
    this.#handlespace = handlespace;
  }

  elementLeft(element: Element, isLost: boolean): void {
    if (isLost) this.#addLost(element);
    else this.#add(element.pool.handle, element.elementId);
  }

  /** A stalled process can deregister after it was lost. Other unknown elements are ignored, since anybody can make them up. */
  unknownElementDeregistered(poolHandle: PoolHandle, elementId: number): void {
    for (const lost of this.#lost.values())
      if (lost.poolHandle === poolHandle && lost.elementIds.includes(elementId))
        this.#add(poolHandle, elementId);
  }

  /**
   * Identifiers of a pool's elements that are out of service, or have left on purpose, and of lost ones at an address that is out of service.
   * @returns undefined if they are too many for an answer
   */
  of(poolHandle: PoolHandle): readonly number[] | undefined {
    this.#forgetOld();
    const elementIds: number[] = [];
    const replacedIds: number[] = [];
    for (const element of this.#handlespace.pool(poolHandle)?.outOfService ?? []) {
      if (elementIds.push(element.elementId) > maxNamed) return undefined;
      replacedIds.push(...(this.#lost.get(addressOf(element))?.elementIds ?? []));
    }
    for (const goneIds of [replacedIds, this.#byPool.get(poolHandle)?.keys() ?? []])
      for (const elementId of goneIds) {
        const hasReturned = this.#handlespace.find(poolHandle, elementId) !== undefined;
        if (!hasReturned && elementIds.push(elementId) > maxNamed) return undefined;
      }
    return elementIds;
  }

  #addLost(element: Element): void {
    const poolHandle = element.pool.handle;
    const address = addressOf(element);
    const earlierIds = this.#lost.get(address)?.elementIds ?? [];
    const elementIds = [...new Set([...earlierIds, element.elementId])].slice(-maxLost.perAddress);
    this.#forgetEarlier(poolHandle, element.elementId);
    this.#lost.delete(address);
    this.#lost.set(address, { poolHandle, elementIds });
    if (this.#lost.size > maxLost.addresses) this.#lost.delete(this.#lost.keys().next().value ?? '');
  }

  #forgetEarlier(poolHandle: PoolHandle, elementId: number): void {
    const earlier = this.#byPool.get(poolHandle)?.get(elementId);
    if (earlier !== undefined) this.#forget(earlier);
  }

  #add(poolHandle: PoolHandle, elementId: number): void {
    this.#forgetEarlier(poolHandle, elementId);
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

function addressOf({ pool, userTransport }: Element): string {
  return `${transportText(userTransport)} ${pool.handle}`;
}
