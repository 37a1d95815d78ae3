import type { HandleResolution, PoolHandle } from '@rserpool/wire';
import { policyFailureIn } from '../../policies/failure-cause.ts';
import { Alarm } from '../alarm.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import { firstOf } from '../sliced-work.ts';
import type { AsapLink } from './asap-link.ts';
import { resolutionResponse } from './resolution-response.ts';
import { sendAnswer } from './whole-lists.ts';

/** One request for dynamic updates. */
export interface Subscription {
  readonly link: AsapLink;
  readonly poolHandle: PoolHandle;
  /** Each update answers it anew. */
  request: HandleResolution;
}

/** Number of updates to send before other work gets a turn. */
const updatesPerSlice = 200;
/** Long lists end a slice sooner: after this many elements in all. */
const elementsPerSlice = 25_600;

/**
 * Dynamic updates of handle resolutions (S and A bits, RFC 5352 sections 2.2.5 and 2.2.6). Changes are collected for an
 * interval, so a busy pool costs each subscriber at most one response per interval. A subscription ends with its
 * association or with its pool, which a last, negative response reports.
 */
export class Subscriptions {
  readonly #core: RegistrarCore;
  readonly #byPool = new Map<PoolHandle, Set<Subscription>>();
  readonly #changed = new Set<PoolHandle>();
  readonly #due = new Set<Subscription>();
  /** Subscriptions whose next update waits until the client has read the last ones, or until the pool's policy works again. */
  readonly #behind = new Set<Subscription>();
  readonly #alarm: Alarm;

  constructor(core: RegistrarCore) {
    this.#core = core;
    this.#alarm = new Alarm(core.host);
  }

  /** @returns false if the association has reached its limit */
  add(link: AsapLink, request: HandleResolution): boolean {
    const { poolHandle } = request;
    const known = link.subscriptions.get(poolHandle);
    if (known !== undefined) {
      known.request = request;
      return true;
    }
    if (link.subscriptions.size >= this.#core.settings.limits.subscriptionsPerChannel) return false;
    const subscription = { link, poolHandle, request };
    link.subscriptions.set(poolHandle, subscription);
    const ofPool = this.#byPool.get(poolHandle) ?? new Set();
    this.#byPool.set(poolHandle, ofPool.add(subscription));
    return true;
  }

  poolChanged(poolHandle: PoolHandle): void {
    if (!this.#byPool.has(poolHandle)) return;
    this.#changed.add(poolHandle);
    if (!this.#alarm.isSet) this.#collectLater();
  }

  linkDown(link: AsapLink): void {
    for (const subscription of [...link.subscriptions.values()]) this.#remove(subscription);
  }

  close(): void {
    this.#alarm.cancel();
  }

  #collectLater(): void {
    this.#alarm.set(this.#core.settings.timers.subscriptionIntervalMs, () => this.#collect());
  }

  #collect(): void {
    for (const poolHandle of this.#changed) {
      for (const subscription of this.#byPool.get(poolHandle) ?? []) this.#due.add(subscription);
    }
    this.#changed.clear();
    for (const subscription of this.#behind) this.#due.add(subscription);
    this.#behind.clear();
    this.#update();
  }

  #update(): void {
    let elementCount = 0;
    for (const subscription of firstOf(this.#due, updatesPerSlice)) {
      this.#due.delete(subscription);
      if (this.#core.isBehind(subscription.link.channel)) this.#behind.add(subscription);
      else elementCount += this.#send(subscription);
      if (elementCount >= elementsPerSlice) break;
    }
    if (this.#due.size > 0) this.#alarm.set(0, () => this.#update());
    else if (this.#changed.size + this.#behind.size > 0) this.#collectLater();
  }

  /** @returns how many elements were sent */
  #send(subscription: Subscription): number {
    const { link, request } = subscription;
    const response = resolutionResponse(this.#core, link, request);
    if (policyFailureIn(response.causes) !== undefined) {
      this.#behind.add(subscription);
      return 0;
    }
    this.#core.statistics.dynamicUpdates++;
    if (response.causes.length === 0) {
      sendAnswer(link, { ...response, subscribed: true });
    } else {
      this.#remove(subscription);
      link.send(response);
    }
    return response.elements.length;
  }

  #remove(subscription: Subscription): void {
    const { link, poolHandle } = subscription;
    const ofPool = this.#byPool.get(poolHandle);
    link.subscriptions.delete(poolHandle);
    this.#due.delete(subscription);
    this.#behind.delete(subscription);
    ofPool?.delete(subscription);
    if (ofPool?.size === 0) this.#byPool.delete(poolHandle);
  }
}
