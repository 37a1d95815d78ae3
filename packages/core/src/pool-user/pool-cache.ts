import type {
  HandleResolutionResponse,
  IpAddress,
  LabelSelector,
  Policy,
  PoolElementParameter,
  PoolHandle,
} from '@rserpool/wire';
import type { Element } from '../handlespace/element.ts';
import { Handlespace } from '../handlespace/handlespace.ts';
import { addressesOf } from '../port/addresses.ts';
import type { Host } from '../port/host.ts';
import type { Failures } from './failure-reports.ts';
import type { PoolUserSettings } from './pool-user-options.ts';

interface CachedPool {
  readonly resolvedAtMs: number;
  /** The registrar sends every change of the pool (A bit, RFC 5352 section 2.2.6). */
  subscribed: boolean;
  /** See {@link PoolCache.leftovers}. The first one is tried next. */
  readonly leftovers: Map<number, Leftover>;
  /** With weighted round robin, the first selection follows the answer: only the registrar keeps the round of all users. */
  unusedAnswer?:
    { readonly elements: readonly PoolElementParameter[]; readonly beginsRound: boolean } | undefined;
}

interface Leftover {
  readonly element: PoolElementParameter;
  readonly isUnreachable: boolean;
}

/** An element to try next. */
export interface Pick {
  readonly element: PoolElementParameter;
  /** Other elements at its address have failed, so a registrar may know a better one. */
  readonly isDoubtful: boolean;
}

/** The cache accepts any pool handle: a registrar has checked it. */
const maxPoolHandleBytes = 65_535;
/** The cache accepts any number of addresses: a registrar has checked them. */
const maxAddressesPerElement = 65_535;
/** Only an element with less than about a thousandth of the pool's weight can be further away. */
const maxSkippedTurns = 1_000;

/**
 * The answers of registrars (RFC 5352 section 3.3, C1 to C4). They are kept in a handlespace, so that the same policies
 * select elements as at a registrar. An answer rebuilds its pool in the order of that answer. RFC 5356 wants round
 * robin to start with the first element (sections 4.1.3 and 4.2.3), and the other policies to use the values in the
 * answer (sections 4.3.3, 4.4.3, 4.5.3, 5.1.3, 5.2.3, 5.3.3 and 5.4.3).
 */
export class PoolCache {
  readonly #host: Host;
  readonly #settings: PoolUserSettings;
  readonly #handlespace: Handlespace;
  /** The preferred labels, if there are any. Registrars have seen to the required ones. */
  readonly #preference: LabelSelector | undefined;
  /** The pool that was resolved longest ago comes first. */
  readonly #pools = new Map<PoolHandle, CachedPool>();

  constructor(host: Host, settings: PoolUserSettings) {
    this.#host = host;
    this.#settings = settings;
    const { preferred = {} } = settings.selector ?? {};
    if (Object.keys(preferred).length > 0) this.#preference = { required: {}, preferred };
    const { maxCachedPools: maxPools, maxElementsPerPool, policies } = settings;
    this.#handlespace = new Handlespace({
      host,
      policies,
      limits: { maxPools, maxElementsPerPool, maxPoolHandleBytes, maxAddressesPerElement },
      increments: 1, // the user takes one of the selected elements
      onExpired: (element) => this.#setAside(element, false),
    });
  }

  get poolCount(): number {
    return this.#pools.size;
  }

  /** Whether the pool was resolved, even if the result is stale. */
  has(poolHandle: PoolHandle): boolean {
    return this.#pools.has(poolHandle);
  }

  isSubscribed(poolHandle: PoolHandle): boolean {
    return this.#pools.get(poolHandle)?.subscribed === true;
  }

  /** @param connected whether the registrar that sends the changes of subscribed pools is still connected */
  isFresh(poolHandle: PoolHandle, connected: boolean): boolean {
    const pool = this.#pools.get(poolHandle);
    if (pool === undefined) return false;
    return (
      (pool.subscribed && connected) || this.#host.nowMs() - pool.resolvedAtMs < this.#settings.staleCacheMs
    );
  }

  /** Stores a positive answer to a request. */
  resolved(response: HandleResolutionResponse): void {
    const { poolHandle } = response;
    const isWeighted = response.policy?.name === 'weighted-round-robin';
    // Further selections are the user's own. A round that began anew with each answer would never get to the small weights.
    const keepsTurn = isWeighted && this.#hasSameElements(response);
    if (keepsTurn) this.#pools.delete(poolHandle);
    else this.forget(poolHandle);
    for (const [oldest] of this.#pools) {
      if (this.#pools.size < this.#settings.maxCachedPools) break;
      this.forget(oldest);
    }
    this.#register(response);
    this.#pools.set(poolHandle, {
      resolvedAtMs: this.#host.nowMs(),
      subscribed: response.subscribed,
      leftovers: new Map(),
      unusedAnswer: isWeighted ? { elements: response.elements, beginsRound: !keepsTurn } : undefined,
    });
  }

  #hasSameElements({ poolHandle, elements, policy }: HandleResolutionResponse): boolean {
    const pool = this.#handlespace.pool(poolHandle);
    return (
      pool?.size === elements.length &&
      pool.policyName === policy?.name &&
      elements.every(({ elementId }) => this.#handlespace.find(poolHandle, elementId) !== undefined)
    );
  }

  /** Applies a change of a subscribed pool. Elements that stay keep their turn. */
  changed(response: HandleResolutionResponse): void {
    const { poolHandle } = response;
    const pool = this.#handlespace.pool(poolHandle);
    const policy = this.#settings.policies.find(this.#overallPolicy(response));
    if (pool?.policyName !== policy?.name) {
      this.resolved(response);
      return;
    }
    const staying = new Set(response.elements.map(({ elementId }) => elementId));
    for (const { elementId } of [...(pool?.elements() ?? [])]) {
      if (!staying.has(elementId)) this.remove(poolHandle, elementId);
    }
    this.#register(response);
    this.#pools.set(poolHandle, {
      resolvedAtMs: this.#host.nowMs(),
      subscribed: response.subscribed,
      leftovers: new Map(),
    });
  }

  /** All elements of a pool in the order of its policy, even if they are stale. */
  select(poolHandle: PoolHandle): readonly PoolElementParameter[] {
    return this.#inOrder(poolHandle, this.#size(poolHandle)).map((element) =>
      this.#handlespace.toParameter(element),
    );
  }

  /**
   * One element by the pool's policy, even if it is stale.
   * @param failures elements at these addresses are selected only when there are no others, and elements that failed
   * themselves only after those
   */
  pick(poolHandle: PoolHandle, exclude: ReadonlySet<number>, failures: Failures): Pick | undefined {
    const { elements, addresses } = failures;
    const possible = this.#inOrder(
      poolHandle,
      addresses.size > 0 ? this.#size(poolHandle) : exclude.size + elements.size + 1,
    ).filter(({ elementId }) => !exclude.has(elementId));
    const isDoubtful = ({ userTransport }: Element): boolean =>
      addressesOf(userTransport).some((address) => addresses.has(address));
    const untried = possible.filter(({ elementId }) => !elements.has(elementId));
    const element = untried.find((each) => !isDoubtful(each)) ?? untried[0] ?? possible[0];
    return element && { element: this.#handlespace.toParameter(element), isDoubtful: isDoubtful(element) };
  }

  /**
   * Elements that have left the cache since the pool was resolved, because their registrations expired or they were
   * unreachable. They may still work, and are better than nothing while no registrar answers. They take turns, and
   * unreachable ones come only when there are no others.
   */
  leftovers(poolHandle: PoolHandle, exclude: ReadonlySet<number>): readonly PoolElementParameter[] {
    const leftovers = this.#pools.get(poolHandle)?.leftovers ?? new Map<number, Leftover>();
    const all = [...leftovers.values()].filter(({ element }) => !exclude.has(element.elementId));
    const reachable = all.filter(({ isUnreachable }) => !isUnreachable);
    const known = reachable.length > 0 ? reachable : all;
    const [next] = known;
    if (next !== undefined && leftovers.delete(next.element.elementId))
      leftovers.set(next.element.elementId, next);
    return known.map(({ element }) => element);
  }

  /** The addresses where users reach an element; empty for an unknown element. */
  addressesOf(poolHandle: PoolHandle, elementId: number): readonly IpAddress[] {
    const element = this.#handlespace.find(poolHandle, elementId);
    return element === undefined ? [] : addressesOf(element.userTransport);
  }

  /** The element is unreachable or has left the pool. */
  remove(poolHandle: PoolHandle, elementId: number): void {
    const element = this.#handlespace.find(poolHandle, elementId);
    const leftovers = this.#pools.get(poolHandle)?.leftovers;
    const leftover = leftovers?.get(elementId);
    if (element !== undefined) {
      this.#setAside(element, true);
      this.#handlespace.remove(element);
    } else if (leftover !== undefined) leftovers?.set(elementId, { ...leftover, isUnreachable: true });
  }

  #inOrder(poolHandle: PoolHandle, items: number): readonly Element[] {
    const pool = this.#pools.get(poolHandle);
    if (pool?.unusedAnswer === undefined) return this.#takeTurn(poolHandle, items);
    const { elements, beginsRound } = pool.unusedAnswer;
    pool.unusedAnswer = undefined;
    const listed = elements.flatMap(({ elementId }) => this.#handlespace.find(poolHandle, elementId) ?? []);
    // The user's own round goes on from there, or the second choice of all new users would be the same.
    for (let turns = 0; beginsRound && turns < maxSkippedTurns; turns++)
      if (this.#takeTurn(poolHandle, 1)[0] === listed[0]) break;
    return listed.slice(0, items);
  }

  #takeTurn(poolHandle: PoolHandle, items: number): readonly Element[] {
    const selector = this.#preference;
    if (selector === undefined) return this.#handlespace.select(poolHandle, items);
    return this.#handlespace.selectLabelled(poolHandle, items, selector)?.elements ?? [];
  }

  #size(poolHandle: PoolHandle): number {
    return this.#handlespace.pool(poolHandle)?.size ?? 0;
  }

  #setAside(element: Element, isUnreachable: boolean): void {
    const { elementId, pool } = element;
    const parameter = this.#handlespace.toParameter(element);
    this.#pools.get(pool.handle)?.leftovers.set(elementId, { element: parameter, isUnreachable });
  }

  /** The pool that was resolved last, if any. */
  newest(): readonly PoolHandle[] {
    return [...this.#pools.keys()].slice(-1);
  }

  /**
   * A new registrar does not know about subscriptions.
   * @returns the pools that were subscribed
   */
  endSubscriptions(): PoolHandle[] {
    const subscribed = [...this.#pools].filter(([, pool]) => pool.subscribed);
    for (const [, pool] of subscribed) pool.subscribed = false;
    return subscribed.map(([poolHandle]) => poolHandle);
  }

  /** The pool no longer exists. */
  forget(poolHandle: PoolHandle): void {
    this.#pools.delete(poolHandle);
    for (const element of [...(this.#handlespace.pool(poolHandle)?.elements() ?? [])]) {
      this.#handlespace.remove(element);
    }
  }

  close(): void {
    this.#handlespace.close();
  }

  /**
   * The pool's policy (RFC 5352 section 2.2.6). The default is Round Robin; the elements' own policies do not count.
   * Unknown policies also become Round Robin, which keeps the registrar's order.
   */
  #overallPolicy({ policy }: HandleResolutionResponse): Policy {
    return policy !== undefined && this.#settings.policies.find(policy) !== undefined
      ? policy
      : { name: 'round-robin' };
  }

  #register(response: HandleResolutionResponse): void {
    const overall = this.#overallPolicy(response);
    for (const element of response.elements) {
      const policy = isSameType(element.policy, overall) ? element.policy : overall;
      const result = this.#handlespace.register(response.poolHandle, { ...element, policy });
      if (!result.ok) this.#host.log('debug', 'resolved element not cached', { reason: result.text });
    }
  }
}

function isSameType(left: Policy, right: Policy): boolean {
  return left.name === 'other'
    ? right.name === 'other' && left.type === right.type
    : left.name === right.name;
}
