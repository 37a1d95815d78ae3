import { defaultRegistrarLimits } from '@rserpool/pool-engine';
import { maxWholePoolElements } from '@rserpool/wire';
import type { RegistrarEvent } from '@rserpool/pool-engine';
import type { AsapMessage, EnrpMessage, HandleResolutionResponse, MessageTransport } from '@rserpool/wire';
import type { ProcessChange, ProcessEvent, WorldProcess } from '@rserpool/virtual-network';
import { Invariant } from './invariant.ts';
import { elementKey } from './views.ts';

/**
 * A resolution lists only elements that are in its registrar's handlespace at that moment, none twice, and none that this
 * registrar has removed and heard nothing of since: no registration, no acknowledgement, no peer that lists it.
 */
export class NoKnownDeadElementGiven extends Invariant {
  readonly name = 'no-known-dead-element-given';
  /** By process: the elements that it has removed, and the reasons. */
  readonly #removed = new Map<WorldProcess, Map<string, string>>();

  override onEvent(by: WorldProcess, event: ProcessEvent): void {
    if (event.type === 'removed') this.#removedOf(by).set(keyOf(event), event.reason);
    // Its registration may have come before, and waited until the association that had registered it was asked.
    else if (event.type === 'registered' && 'again' in event) this.#removed.get(by)?.delete(keyOf(event));
  }

  override onAsapReceived(by: WorldProcess, _from: MessageTransport, message: AsapMessage): void {
    const removed = this.#removed.get(by);
    if (removed === undefined) return;
    if (message.type === 'registration')
      removed.delete(elementKey(message.poolHandle, message.element.elementId));
    else if (message.type === 'endpoint-keep-alive-ack') {
      removed.delete(elementKey(message.poolHandle, message.elementId));
    }
  }

  override onEnrpReceived(by: WorldProcess, _from: MessageTransport, message: EnrpMessage): void {
    const removed = this.#removed.get(by);
    if (removed === undefined) return;
    if (message.type === 'handle-update' && message.action === 'add') {
      removed.delete(elementKey(message.poolHandle, message.element.elementId));
    } else if (message.type === 'handle-table-response') {
      for (const { poolHandle, elements } of message.pools) {
        for (const { elementId } of elements) removed.delete(elementKey(poolHandle, elementId));
      }
    }
  }

  override onAsapSent(by: WorldProcess, _to: MessageTransport, message: AsapMessage): void {
    if (message.type !== 'handle-resolution-response') return;
    const process = this.world.process(by.name);
    if (process?.kind !== 'registrar') return;
    const { poolHandle } = message;
    const given = new Set<number>();
    for (const { elementId, homeRegistrarId } of message.elements) {
      const key = elementKey(poolHandle, elementId);
      const element = process.engine.handlespace.find(poolHandle, elementId);
      if (element?.homeRegistrarId !== homeRegistrarId)
        this.violated(`${by.name} gave ${key}, which it does not have`);
      if (given.has(elementId)) this.violated(`${by.name} gave ${key} twice`);
      given.add(elementId);
      const reason = this.#removed.get(by)?.get(key);
      if (reason !== undefined) {
        this.violated(`${by.name} gave ${key}, which it removed (${reason}) and has not heard of since`);
      }
    }
  }

  #removedOf(process: WorldProcess): Map<string, string> {
    let removed = this.#removed.get(process);
    if (removed === undefined) {
      removed = new Map();
      this.#removed.set(process, removed);
    }
    return removed;
  }
}

function keyOf(event: RegistrarEvent & { readonly type: 'removed' | 'registered' }): string {
  return elementKey(event.poolHandle, event.elementId);
}

/** No resolution and no page of a handle table has more elements than the registrar's limits allow. */
export class MessagesWithinLimits extends Invariant {
  readonly name = 'messages-within-limits';
  /** Elements in the earlier parts of the answer that is being sent. */
  #continuedCount = 0;

  override onAsapSent(by: WorldProcess, _to: MessageTransport, message: AsapMessage): void {
    if (message.type !== 'handle-resolution-response') return;
    const count = this.#continuedCount + message.elements.length;
    this.#continuedCount = message.extent === 'continued' ? count : 0;
    this.#within(by, 'resolutionItems', count, message.extent && maxWholePoolElements);
  }

  override onEnrpSent(by: WorldProcess, _to: MessageTransport, message: EnrpMessage): void {
    if (message.type !== 'handle-table-response') return;
    const elements = message.pools.reduce((sum, pool) => sum + pool.elements.length, 0);
    this.#within(by, 'elementsPerTablePage', elements);
  }

  #within(
    by: WorldProcess,
    limit: 'resolutionItems' | 'elementsPerTablePage',
    count: number,
    byDefault = defaultRegistrarLimits[limit],
  ): void {
    const registrar = this.world.process(by.name);
    if (registrar?.kind !== 'registrar') return;
    const allowed = registrar.options.limits?.[limit] ?? byDefault;
    if (count > allowed) this.violated(`${by.name} sent ${count} elements, ${limit} is ${allowed}`);
  }
}

/** A resolution response as a user got it. */
interface Listing {
  /** When the next one came. */
  untilMs: number;
  readonly elementIds: ReadonlySet<number>;
  /** When the user last found a registrar, or heard from a silent one, since this answer. */
  newContactMs: number;
}

/**
 * A user connects only to elements that the last answer for their pool listed when it chose them. An answer that it may not have
 * waited for any more (it has another home registrar since, or has given the request up) may be the last one or not. What a
 * young registrar omits of an earlier one's answer stays possible.
 */
export class SelectedWasListed extends Invariant {
  readonly name = 'selected-was-listed';
  /** By user and pool: the last answers, the oldest first. */
  readonly #listings = new Map<WorldProcess, Map<string, Listing[]>>();
  /** By user: pools that it has asked for and got no answer. */
  readonly #asked = new WeakMap<WorldProcess, Set<string>>();
  /** By user: those of these pools that it has asked for again. */
  readonly #askedAgain = new WeakMap<WorldProcess, Set<string>>();
  readonly #suspendedMs = new WeakMap<WorldProcess, number>();

  /** While a user hangs, so does its attempt to connect. */
  override onProcess(process: WorldProcess, change: ProcessChange): void {
    if (change === 'suspended') this.#suspendedMs.set(process, this.world.clock.nowMs);
    if (change !== 'resumed') return;
    const hungMs = this.world.clock.nowMs - (this.#suspendedMs.get(process) ?? this.world.clock.nowMs);
    for (const listings of this.#listings.get(process)?.values() ?? [])
      for (const listing of listings) listing.untilMs += hungMs;
  }

  override onAsapSent(by: WorldProcess, _to: MessageTransport, message: AsapMessage): void {
    if (message.type !== 'handle-resolution') return;
    const asked = this.#asked.get(by) ?? new Set();
    if (asked.has(message.poolHandle))
      this.#askedAgain.set(by, (this.#askedAgain.get(by) ?? new Set<string>()).add(message.poolHandle));
    this.#asked.set(by, asked.add(message.poolHandle));
  }

  override onAsapReceived(by: WorldProcess, from: MessageTransport, message: AsapMessage): void {
    if (message.type !== 'handle-resolution-response') return;
    const askedAgain = this.#askedAgain.get(by);
    if (askedAgain !== undefined && askedAgain.size > 0) this.#onNewContact(by);
    askedAgain?.delete(message.poolHandle);
    const isWaitedFor = this.#isWaitedFor(by, from, message);
    const elementIds = new Set(message.elements.map(({ elementId }) => elementId));
    if (message.causes.length > 0 && elementIds.size === 0) return; // a stale cache is better than nothing
    let ofUser = this.#listings.get(by);
    if (ofUser === undefined) this.#listings.set(by, (ofUser = new Map<string, Listing[]>()));
    const nowMs = this.world.clock.nowMs;
    const earlier = (ofUser.get(message.poolHandle) ?? []).filter(
      ({ untilMs }) => untilMs > nowMs - longestAttemptMs,
    );
    for (const listing of isWaitedFor ? [...earlier] : []) {
      const omitted = new Set([...listing.elementIds].filter((id) => !elementIds.has(id)));
      const isYoung = nowMs - listing.newContactMs < youngRegistrarMs;
      if (isYoung && listing.untilMs === Infinity && omitted.size > 0)
        earlier.push({ ...listing, elementIds: omitted });
      listing.untilMs = Math.min(listing.untilMs, nowMs);
    }
    earlier.push({ untilMs: Infinity, elementIds, newContactMs: -Infinity });
    ofUser.set(message.poolHandle, earlier);
  }

  #onNewContact(user: WorldProcess): void {
    for (const listings of this.#listings.get(user)?.values() ?? [])
      for (const listing of listings) listing.newContactMs = this.world.clock.nowMs;
  }

  /** Whether the user is sure to accept the answer. */
  #isWaitedFor(by: WorldProcess, from: MessageTransport, message: HandleResolutionResponse): boolean {
    const wasAsked = this.#asked.get(by)?.delete(message.poolHandle) === true;
    const user = this.world.process(by.name);
    if (user?.kind !== 'user') return false;
    const { home, outstandingRequests } = user.engine.state;
    const isFromHome = home?.addresses.some((address) => from.addresses.includes(address)) === true;
    return isFromHome && (message.subscribed || (wasAsked && outstandingRequests > 0));
  }

  override onEvent(by: WorldProcess, event: ProcessEvent): void {
    if (event.type === 'home-found') this.#onNewContact(by);
    if (event.type !== 'session-opened' && event.type !== 'resumed') return;
    const user = this.world.process(by.name);
    if (user?.kind !== 'user') return;
    const pool = user.poolOf(event.session);
    const earliestMs = this.world.clock.nowMs - longestAttemptMs;
    const listings = (this.#listings.get(by)?.get(pool) ?? []).filter(({ untilMs }) => untilMs >= earliestMs);
    if (!listings.some(({ elementIds }) => elementIds.has(event.elementId))) {
      this.violated(`${by.name} connected to ${pool}/${event.elementId}, which no answer listed lately`);
    }
  }
}

/** An attempt to connect begins with the choice, and may take this long: the default of `connectTimeoutMs`, by a slow clock. */
const longestAttemptMs = 5_500;
/** 90 s by a slow clock. */
const youngRegistrarMs = 99_000;
