import { defaultRegistrarLimits } from '@rserpool/pool-engine';
import type { RegistrarLimits } from '@rserpool/pool-engine';
import type { AsapMessage, MessageTransport, Policy } from '@rserpool/wire';
import type {
  PoolProcess,
  ProcessEvent,
  RegistrarProcess,
  UserProcess,
  WorldProcess,
} from '@rserpool/virtual-network';
import { Invariant } from './invariant.ts';
import { ListingLooks, elementKey } from './views.ts';

/**
 * The checksum that a registrar has for each owner is that of RFC 5353 section 3.6.2 over the elements that it lists for it, added
 * up anew from the wire form: pool handle, padded to 32 bits, and PE identifier. Looked at after each event in which the
 * handlespace was to change.
 */
export class ChecksumCoversElements extends Invariant {
  readonly name = 'checksum-covers-elements';
  readonly #handleWords = new Map<string, number>();
  readonly #sums = new Map<number, number>();
  readonly #looks = new ListingLooks();

  override afterRegistrarEvent(registrar: RegistrarProcess): void {
    if (this.#looks.isDue(registrar)) this.#look(registrar);
  }

  #look({ engine, name }: RegistrarProcess): void {
    const { handlespace, id } = engine;
    const sums = this.#sums;
    sums.clear();
    let ownerId = id;
    let sum = 0;
    for (const pool of handlespace.pools()) {
      const words = this.#wordsOf(pool.handle);
      for (const { elementId, homeRegistrarId } of pool.elements()) {
        if (homeRegistrarId !== ownerId) {
          sums.set(ownerId, sum);
          ownerId = homeRegistrarId;
          sum = sums.get(ownerId) ?? 0;
        }
        sum += words + (elementId >>> 16) + (elementId & 0xffff);
      }
    }
    sums.set(ownerId, sum);
    if (!sums.has(id)) sums.set(id, 0);
    for (const [registrarId, words] of sums) {
      const expected = 0xffff - folded(words);
      const found = handlespace.checksum(registrarId);
      if (found !== expected) {
        this.violated(`${name} has the checksum ${found} for owner ${registrarId}, expected ${expected}`);
      }
    }
  }

  #wordsOf(handle: string): number {
    let words = this.#handleWords.get(handle);
    if (words === undefined) {
      words = 0;
      for (let index = 0; index < handle.length; index++) {
        words += handle.charCodeAt(index) * (index % 2 === 0 ? 0x100 : 1);
      }
      this.#handleWords.set(handle, words);
    }
    return words;
  }
}

/** RFC 1071: carries are added to the low word. */
function folded(sum: number): number {
  let rest = sum;
  while (rest > 0xffff) rest = (rest % 0x10000) + Math.floor(rest / 0x10000);
  return rest;
}

/**
 * In a registrar's view every element has one owner: it is listed for the one that it names as its home, once, and for no other.
 * Looked at after each event in which the handlespace was to change.
 */
export class OneOwner extends Invariant {
  readonly name = 'one-owner';
  readonly #seen = new Set<unknown>();
  readonly #looks = new ListingLooks();

  override afterRegistrarEvent(registrar: RegistrarProcess): void {
    if (this.#looks.isDue(registrar)) this.#look(registrar);
  }

  #look(process: RegistrarProcess): void {
    const { handlespace } = process.engine;
    const seen = this.#seen;
    seen.clear();
    for (const ownerId of handlespace.owners()) {
      let owned = 0;
      for (const element of handlespace.ownedBy(ownerId)) {
        owned++;
        const { elementId, homeRegistrarId, pool } = element;
        if (seen.has(element)) this.violated(`${process.name} lists element ${elementId} for two owners`);
        seen.add(element);
        if (homeRegistrarId !== ownerId || handlespace.find(pool.handle, elementId) !== element) {
          this.violated(
            `${process.name} lists ${pool.handle}/${elementId} of ${homeRegistrarId} for ${ownerId}`,
          );
        }
      }
      if (owned !== handlespace.ownedCount(ownerId)) {
        this.violated(
          `${process.name} counts ${handlespace.ownedCount(ownerId)} of ${ownerId}, not ${owned}`,
        );
      }
    }
    let pooled = 0;
    for (const pool of handlespace.pools()) {
      pooled += pool.size;
      if (pool.size === 0) this.violated(`${process.name} keeps the pool ${pool.handle}, which is empty`);
    }
    if (seen.size !== handlespace.elementCount || pooled !== seen.size) {
      this.violated(
        `${process.name} counts ${handlespace.elementCount} elements, has ${pooled} in pools and ${seen.size} owned`,
      );
    }
  }
}

/** No table of a registrar or a user passes its limit. */
export class TablesWithinLimits extends Invariant {
  readonly name = 'tables-within-limits';
  readonly #limits = new WeakMap<RegistrarProcess, RegistrarLimits>();

  override afterRegistrarEvent(registrar: RegistrarProcess): void {
    const limits = this.#limitsOf(registrar);
    const { handlespace } = registrar.engine;
    this.#within(registrar, 'pools', handlespace.poolCount, limits.maxPools);
    for (const pool of handlespace.pools()) {
      this.#within(registrar, 'elements of a pool', pool.size, limits.maxElementsPerPool);
    }
  }

  override afterUserEvent(user: UserProcess): void {
    const { cachedPools, outstandingRequests } = user.engine.state;
    const { maxCachedPools = 1_024, maxOutstandingRequests = 1_024 } = user.options;
    this.#within(user, 'cached pools', cachedPools, maxCachedPools);
    this.#within(user, 'outstanding requests', outstandingRequests, maxOutstandingRequests);
  }

  /** Entries with an event of their own are checked only then. */
  override onEvent(by: WorldProcess, event: ProcessEvent): void {
    if (event.type !== 'peer-up') return;
    const process = this.world.process(by.name);
    if (process?.kind !== 'registrar') return;
    this.#within(process, 'peers', process.engine.peers().length, this.#limitsOf(process).peers);
  }

  #within(process: PoolProcess, what: string, size: number, limit: number): void {
    if (size > limit) this.violated(`${process.name} has ${size} ${what}, allowed are ${limit}`);
  }

  #limitsOf(process: RegistrarProcess): RegistrarLimits {
    let limits = this.#limits.get(process);
    if (limits === undefined) {
      limits = { ...defaultRegistrarLimits, ...process.options.limits };
      this.#limits.set(process, limits);
    }
    return limits;
  }
}

/** Clocks may be a per cent fast. */
const shortestLife = 0.98;

/** A registration does not expire before its life is over, counted from the last time that the element registered (RFC 5352 section 3.1). */
export class RegistrationsLast extends Invariant {
  readonly name = 'registrations-last';
  /** By registrar and element: the life that it last asked for. */
  readonly #lives = new Map<WorldProcess, Map<string, number>>();
  /** By registrar and element: not before does it expire. */
  readonly #ends = new Map<WorldProcess, Map<string, number>>();

  override onAsapReceived(by: WorldProcess, _from: MessageTransport, message: AsapMessage): void {
    if (message.type !== 'registration') return;
    const { elementId, registrationLifeMs } = message.element;
    tableOf(this.#lives, by).set(elementKey(message.poolHandle, elementId), registrationLifeMs);
  }

  override onEvent(by: WorldProcess, event: ProcessEvent): void {
    if (event.type === 'registered' && 'poolHandle' in event) {
      const key = elementKey(event.poolHandle, event.elementId);
      const lifeMs = tableOf(this.#lives, by).get(key) ?? 0;
      tableOf(this.#ends, by).set(key, this.world.clock.nowMs + shortestLife * lifeMs);
    } else if (event.type === 'removed') {
      const key = elementKey(event.poolHandle, event.elementId);
      const endMs = tableOf(this.#ends, by).get(key) ?? -Infinity;
      tableOf(this.#ends, by).delete(key);
      const process = this.world.process(by.name);
      if (process?.kind !== 'registrar' || event.homeRegistrarId !== process.engine.id) return; // another registrar's word
      const leftMs = endMs - this.world.clock.nowMs;
      if (event.reason === 'expired' && leftMs > 0) {
        this.violated(`${by.name} let ${key} expire ${leftMs.toFixed(0)} ms too early`);
      }
    }
  }
}

function tableOf(tables: Map<WorldProcess, Map<string, number>>, by: WorldProcess): Map<string, number> {
  const table = tables.get(by) ?? new Map<string, number>();
  if (table.size === 0) tables.set(by, table);
  return table;
}

/** A resolution gives elements as their registrar has them at that moment: transport, load, distance and life. */
export class GivenAsRegistered extends Invariant {
  readonly name = 'given-as-registered';

  override onAsapSent(by: WorldProcess, _to: MessageTransport, message: AsapMessage): void {
    if (message.type !== 'handle-resolution-response') return;
    const registrar = this.world.process(by.name);
    if (registrar?.kind !== 'registrar') return;
    const { handlespace } = registrar.engine;
    for (const given of message.elements) {
      const element = handlespace.find(message.poolHandle, given.elementId);
      if (element === undefined) continue; // the business of another invariant
      const isSame =
        given.registrationLifeMs === element.registrationLifeMs &&
        isAlike(given.userTransport, element.userTransport) &&
        isAlike(given.policy, withDistance(element.policy, element.distanceMs));
      if (!isSame) {
        this.violated(
          `${by.name} gave ${elementKey(message.poolHandle, given.elementId)} otherwise than it is registered`,
        );
      }
    }
  }
}

function isAlike(one: object, other: object): boolean {
  return one === other || JSON.stringify(one) === JSON.stringify(other);
}

/** Policies that regard distance tell users the one from their registrar. */
function withDistance(policy: Policy, distanceMs: number): Policy {
  return 'distanceMs' in policy ? { ...policy, distanceMs } : policy;
}
