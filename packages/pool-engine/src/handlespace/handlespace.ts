import type { LabelSelector, Policy, PoolElementParameter, PoolHandle, Profile } from '@rserpool/wire';
import { failuresOf } from '../policies/guarded-policy.ts';
import { reportedDistanceMs, withDistance } from '../policies/policy-values.ts';
import type { PolicyDefinition } from '../policies/policy-definition.ts';
import type { PolicyRegistry } from '../policies/policy-registry.ts';
import type { Host } from '../port/host.ts';
import { DeadlineQueue } from '../timer/deadline-queue.ts';
import {
  checkConsistency,
  checkElement,
  checkNewPool,
  checkRoom,
  rejectFailure,
  rejectPolicy,
} from './admission.ts';
import type { HandlespaceLimits, Rejection } from './admission.ts';
import { internetChecksum } from './checksum.ts';
import { ElementRecord, elementParameter, userView } from './element.ts';
import type { Element } from './element.ts';
import { HandleTable } from './handle-table.ts';
import type { LabelledSelection } from './labelled-order.ts';
import { OwnerRecord, Sweep } from './owner.ts';
import { PoolRecord, isInService } from './pool.ts';
import type { Pool } from './pool.ts';

const anyLabels: LabelSelector = { required: {}, preferred: {} };

export interface HandlespaceOptions {
  readonly host: Host;
  readonly limits: HandlespaceLimits;
  readonly policies: PolicyRegistry;
  /** A registration has expired. The element is already removed. */
  readonly onExpired: (element: Element) => void;
  /**
   * How many elements of a selection count as used. Default: as in RFC 5356; 1 behaves like RSPLIB. See {@link
   * PolicyOrder.select}.
   */
  readonly increments?: number;
}

/** A registration that was accepted. `created` is true if the element was not registered before. */
export interface Acceptance {
  readonly ok: true;
  readonly element: Element;
  readonly created: boolean;
}

/** The result of a registration. */
export type RegisterResult = Acceptance | Rejection;

/**
 * The handlespace: pools by handle, their elements by identifier and in the order of the pool's policy, each
 * registrar's elements with their checksum, and the expiry of registrations. A registrar keeps the whole operation
 * scope in it, and a pool user keeps the pools that it has resolved.
 *
 * Methods that take an element ignore elements that are not registered here.
 */
export class Handlespace {
  readonly #host: Host;
  readonly #limits: HandlespaceLimits;
  readonly #policies: PolicyRegistry;
  readonly #increments: number | undefined;
  readonly #poolsByHandle = new Map<PoolHandle, PoolRecord>();
  readonly #ownersById = new Map<number, OwnerRecord>(); // only registrars that own elements
  readonly #deadlines: DeadlineQueue<ElementRecord>;

  constructor(options: HandlespaceOptions) {
    this.#host = options.host;
    this.#limits = options.limits;
    this.#policies = options.policies;
    this.#increments = options.increments;
    this.#deadlines = new DeadlineQueue(options.host, (element: ElementRecord) => {
      this.remove(element);
      options.onExpired(element);
    });
  }

  /** Without the pools that have only unfit elements. */
  get poolCount(): number {
    if (![...this.owners()].some((registrarId) => this.ownsUnfit(registrarId)))
      return this.#poolsByHandle.size;
    return [...this.pools()].filter(({ size }) => size > 0).length;
  }

  /** Without the unfit elements. */
  get elementCount(): number {
    let count = 0;
    for (const registrarId of this.owners()) count += this.ownedCount(registrarId);
    return count;
  }

  /**
   * Registers an element and creates its pool if necessary, or replaces the attributes of a registered element: owner,
   * life (which starts again), transports, policy and distance (RFC 5352 section 3.1). The default distance is that in
   * the policy, or 0. A rejected registration changes nothing, except that a failure of a custom policy renews the element's life.
   * @param options.isOfPeer a peer has accepted the element, so a failure of a custom policy does not reject it: all registrars must have
   * the same elements
   */
  register(
    poolHandle: PoolHandle,
    parameter: PoolElementParameter,
    options?: { readonly distanceMs?: number; readonly isOfPeer?: boolean },
  ): RegisterResult {
    const distanceMs = options?.distanceMs ?? reportedDistanceMs(parameter.policy);
    const pool = this.#poolsByHandle.get(poolHandle);
    const existing = pool?.find(parameter.elementId);
    const policy = this.#definition(parameter.policy, pool);
    const rejection = this.#check(poolHandle, pool, parameter, policy, existing === undefined);
    if (rejection !== undefined) return rejection;
    if (policy === undefined) return rejectPolicy(poolHandle, parameter);
    // An element that leaves service must be able to, whatever the policy does.
    const mayFail = parameter.policy.name === 'other' && options?.isOfPeer !== true && isInService(parameter);
    const failures = failuresOf(policy);
    if (!policy.accepts(parameter.policy)) {
      if (failuresOf(policy) === failures) return rejectPolicy(poolHandle, parameter);
      if (mayFail) return rejectFailure(poolHandle, parameter, policy.name);
    }
    const before =
      mayFail && existing ? ([elementParameter(existing), existing.distanceMs] as const) : undefined;
    const element =
      existing === undefined
        ? this.#add(pool ?? this.#createPool(poolHandle, policy, parameter), parameter, distanceMs)
        : this.#replace(existing, parameter, distanceMs);
    if (!mayFail || failuresOf(policy) === failures)
      return { ok: true, element, created: existing === undefined };
    if (before === undefined) this.remove(element);
    else this.#replace(element, ...before);
    return rejectFailure(poolHandle, parameter, policy.name);
  }

  /** Removes an element, and its pool if it was the last element. */
  remove(element: Element): void {
    const record = this.#registered(element);
    if (record === undefined) return;
    const pool = record.pool;
    pool.remove(record);
    if (pool.listedCount === 0) this.#poolsByHandle.delete(pool.handle);
    this.#disown(record);
    this.#deadlines.remove(record);
  }

  find(poolHandle: PoolHandle, elementId: number): Element | undefined {
    return this.#poolsByHandle.get(poolHandle)?.find(elementId);
  }

  pool(poolHandle: PoolHandle): Pool | undefined {
    return this.#poolsByHandle.get(poolHandle);
  }

  /** All pools, the oldest first. The handlespace may change during the iteration. */
  pools(): Iterable<Pool> {
    return this.#poolsByHandle.values();
  }

  /**
   * At most `items` serving elements of a pool, the policy's first choice first. Empty if the pool is unknown or has no usable
   * element.
   */
  select(poolHandle: PoolHandle, items: number): readonly Element[] {
    return this.#selectedFrom(poolHandle)?.order.select(items, this.#increments) ?? [];
  }

  /** Like {@link select}, among the elements that a selector wants. Undefined if the pool is unknown. */
  selectLabelled(
    poolHandle: PoolHandle,
    items: number,
    selector: LabelSelector,
  ): LabelledSelection | undefined {
    return this.#selectedFrom(poolHandle)
      ?.orderFor(selector, 'serving', this.#host)
      .select(items, this.#increments);
  }

  /** Like {@link selectLabelled}, among the slow elements. Undefined if the pool has none. */
  selectSlow(poolHandle: PoolHandle, items: number, selector = anyLabels): LabelledSelection | undefined {
    const pool = this.#poolsByHandle.get(poolHandle);
    if (pool === undefined || pool.count('slow') === 0) return undefined;
    return pool.orderFor(selector, 'slow', this.#host).select(items, this.#increments);
  }

  /** Makes a registrar the owner of an element, as a takeover does. The element becomes the last one of that registrar. */
  setOwner(element: Element, registrarId: number): void {
    const record = this.#registered(element);
    if (record === undefined || record.homeRegistrarId === registrarId) return;
    this.#disown(record);
    this.#own(record, registrarId);
  }

  /** Sets the measured distance to an element. */
  setDistance(element: Element, distanceMs: number): void {
    const record = this.#registered(element);
    if (record === undefined) return;
    record.distanceMs = distanceMs;
    record.userView = undefined;
    record.pool.update(record, record.description);
  }

  /** Sets the delay between an element and its home registrar, which peers get in its policy. Selections do not use it. */
  setReportedDelay(element: Element, delayMs: number): void {
    const record = this.#registered(element);
    if (record !== undefined) record.policy = withDistance(record.policy, delayMs);
  }

  /** The elements of a registrar, in the order in which it got them. The handlespace may change during the iteration. */
  ownedBy(registrarId: number): Iterable<Element> {
    return this.#ownersById.get(registrarId) ?? [];
  }

  /** Without the unfit elements. */
  ownedCount(registrarId: number): number {
    const { size = 0, unfitCount = 0 } = this.#ownersById.get(registrarId) ?? {};
    return size - unfitCount;
  }

  /** Whether a registrar owns an element in any state. */
  isOwner(registrarId: number): boolean {
    return this.#ownersById.has(registrarId);
  }

  ownsUnfit(registrarId: number): boolean {
    return (this.#ownersById.get(registrarId)?.unfitCount ?? 0) > 0;
  }

  /** The registrars that own elements. */
  owners(): Iterable<number> {
    return this.#ownersById.keys();
  }

  /**
   * The PE checksum of a registrar's elements (RFC 5353 section 3.6.2); 0xffff if it has none.
   * @param profile 'rsplib' leaves out elements that RSPLIB's registrars cannot store
   * @param withDrained false for a peer that gets no drained elements
   */
  checksum(registrarId: number, profile: Profile = 'rfc', withDrained = profile === 'rfc'): number {
    return this.#ownersById.get(registrarId)?.checksum(profile, withDrained) ?? internetChecksum(0);
  }

  /** A checksum of a registrar's elements that are out of service, with their states; undefined if it has none. */
  stateChecksum(registrarId: number): number | undefined {
    return this.#ownersById.get(registrarId)?.stateChecksum;
  }

  /**
   * Marks all elements of a registrar before its handle table is loaded again (RFC 5353 section 3.6.3). Takes constant
   * time.
   */
  mark(registrarId: number): void {
    const owner = this.#ownersById.get(registrarId);
    if (owner !== undefined) owner.generation++;
  }

  /** Removes, in parts, a registrar's elements that have not been registered again since they were marked. */
  sweep(registrarId: number): Sweep {
    const owner = this.#ownersById.get(registrarId);
    return new Sweep(owner ?? [], owner?.generation ?? 0, (element) => this.remove(element));
  }

  /** Reads all elements, or those of one registrar, in pages. */
  table(ownerId?: number): HandleTable {
    if (ownerId === undefined) {
      return new HandleTable(
        elementsOf(this.#poolsByHandle.values()),
        (element) => element.owner !== undefined,
      );
    }
    const owned: Iterable<ElementRecord> = this.#ownersById.get(ownerId) ?? [];
    return new HandleTable(owned[Symbol.iterator](), (element) => element.owner?.registrarId === ownerId);
  }

  /** An element as a message parameter, even if it is no longer registered. */
  toParameter(element: Element): PoolElementParameter {
    if (!(element instanceof ElementRecord))
      throw new TypeError('toParameter: expected an element of a handlespace');
    return elementParameter(element);
  }

  /** An element as pool users see it, without its ASAP transport. Returns the same object until the element changes. */
  toUserView(element: Element): PoolElementParameter {
    if (!(element instanceof ElementRecord))
      throw new TypeError('toUserView: expected an element of a handlespace');
    return userView(element);
  }

  /** Stops the timer. No element expires afterwards. */
  close(): void {
    this.#deadlines.close();
  }

  #selectedFrom(poolHandle: PoolHandle): PoolRecord | undefined {
    const pool = this.#poolsByHandle.get(poolHandle);
    if (pool !== undefined) pool.selectionCount++;
    return pool;
  }

  #add(pool: PoolRecord, parameter: PoolElementParameter, distanceMs: number): ElementRecord {
    const element = new ElementRecord(pool, pool.takeSlot(), parameter);
    element.assign(parameter, distanceMs, this.#host.nowMs());
    pool.add(element);
    this.#own(element, parameter.homeRegistrarId);
    this.#deadlines.schedule(element);
    return element;
  }

  #replace(element: ElementRecord, parameter: PoolElementParameter, distanceMs: number): ElementRecord {
    element.assign(parameter, distanceMs, this.#host.nowMs());
    if (element.homeRegistrarId !== parameter.homeRegistrarId) {
      this.#disown(element);
      this.#own(element, parameter.homeRegistrarId);
    } else if (element.owner !== undefined) element.generation = element.owner.generation;
    element.owner?.count(element, -1);
    element.pool.update(element, parameter.description);
    element.owner?.count(element, 1);
    this.#deadlines.schedule(element);
    return element;
  }

  /** Why the element does not fit its pool or the limits. */
  #check(
    poolHandle: PoolHandle,
    pool: PoolRecord | undefined,
    parameter: PoolElementParameter,
    policy: PolicyDefinition | undefined,
    isNew: boolean,
  ): Rejection | undefined {
    return (
      (pool === undefined
        ? checkNewPool(poolHandle, parameter, this.#poolsByHandle.size, this.#limits)
        : (checkConsistency(pool, parameter, policy) ??
          (isNew ? checkRoom(poolHandle, parameter, pool.listedCount, this.#limits) : undefined))) ??
      checkElement(poolHandle, parameter, this.#limits)
    );
  }

  #createPool(poolHandle: PoolHandle, policy: PolicyDefinition, founder: PoolElementParameter): PoolRecord {
    const created = new PoolRecord(poolHandle, policy, policy.createOrder(this.#host), founder, this);
    this.#poolsByHandle.set(poolHandle, created);
    return created;
  }

  /** The definition of a policy, usually that of the pool. */
  #definition(policy: Policy, pool: PoolRecord | undefined): PolicyDefinition | undefined {
    return policy.name === pool?.policy.name ? pool.policy : this.#policies.findGuarded(policy, this.#host);
  }

  #own(element: ElementRecord, registrarId: number): void {
    element.homeRegistrarId = registrarId;
    element.userView = undefined;
    let owner = this.#ownersById.get(registrarId);
    if (owner === undefined) {
      owner = new OwnerRecord(registrarId);
      this.#ownersById.set(registrarId, owner);
    }
    owner.add(element);
  }

  #disown(element: ElementRecord): void {
    const owner = element.owner;
    if (owner === undefined) return;
    owner.remove(element);
    if (owner.size === 0) this.#ownersById.delete(owner.registrarId);
  }

  /** The record of an element, if it is registered here. */
  #registered(element: Element): ElementRecord | undefined {
    if (!(element instanceof ElementRecord) || element.owner === undefined) return undefined;
    return element.pool.handlespace === this ? element : undefined;
  }
}

function* elementsOf(pools: Iterable<PoolRecord>): Generator<ElementRecord> {
  for (const pool of pools) yield* pool.elements();
}
