import { CauseCode } from '@rserpool/wire';
import type {
  AsapMessage,
  HandleResolutionResponse,
  MessageTransport,
  PoolHandle,
  ServerAnnounce,
} from '@rserpool/wire';
import { denialIn } from '../access/denial.ts';
import { standardPolicies } from '../policies/standard-policies.ts';
import type { Channel } from '../port/channel.ts';
import type { Host, Timer } from '../port/host.ts';
import { RegistrarHunt } from '../registrar-hunt/registrar-hunt.ts';
import type { RegistrarUserHost } from '../registrar-hunt/registrar-hunt-options.ts';
import type { ElementSelector, Selection } from '../session/element-selector.ts';
import { FailureReports } from './failure-reports.ts';
import { PoolCache } from './pool-cache.ts';
import type { Pick } from './pool-cache.ts';
import type { PoolUserEvent, PoolUserEngineOptions, PoolUserSettings } from './pool-user-options.ts';
import { poolUserDefaults } from './pool-user-options.ts';
import { ResolutionRequests, failedResolution } from './resolution-requests.ts';
import type { Resolution } from './resolution-requests.ts';
import { ignoresRequiredLabels, withPreferredLabels } from './selected-labels.ts';

/** A snapshot of a pool user. */
export interface PoolUserState {
  /** 'hunting' while it looks for a registrar. */
  readonly phase: 'new' | 'hunting' | 'connected' | 'stopped';
  /** The registrar that it uses. */
  readonly home: MessageTransport | undefined;
  /** Resolutions that registrars have not answered yet. */
  readonly outstandingRequests: number;
  /** Number of pools in the cache. */
  readonly cachedPools: number;
}

const nothingToCancel: Timer = { cancel: () => undefined };
const none: ReadonlySet<number> = new Set();

/**
 * The ASAP side of a pool user (RFC 5352 sections 3 and 4). It resolves pool handles at a registrar, selects elements
 * by the pools' policies, and reports unreachable elements.
 */
export class PoolUserEngine implements ElementSelector {
  readonly #host: Host;
  readonly #settings: PoolUserSettings;
  readonly #hunt: RegistrarHunt;
  readonly #requests: ResolutionRequests;
  readonly #cache: PoolCache;
  readonly #reports: FailureReports;
  readonly #observe: (event: PoolUserEvent) => void;
  #phase: 'new' | 'running' | 'stopped' = 'new';
  /** Since when requests have been unanswered or no registrar was there; undefined if the last request was answered. */
  #silentSinceMs: number | undefined;

  /** @param observe may call the engine */
  constructor(
    host: RegistrarUserHost,
    options: PoolUserEngineOptions,
    observe: (event: PoolUserEvent) => void,
  ) {
    this.#host = host;
    this.#settings = { ...poolUserDefaults, ...options, policies: options.policies ?? standardPolicies() };
    this.#observe = observe;
    this.#hunt = new RegistrarHunt(host, this.#settings, {
      onHome: (channel) => this.#onHome(channel),
      onLost: () => {
        this.#silentSinceMs ??= host.nowMs();
        this.#observe({ type: 'home-lost' });
      },
      onMessage: (message) => this.#onMessage(message),
    });
    this.#requests = new ResolutionRequests(host, this.#settings, this.#hunt);
    this.#cache = new PoolCache(host, this.#settings);
    this.#reports = new FailureReports(host, this.#hunt, this.#settings.maxFailureReports);
  }

  get state(): PoolUserState {
    const home = this.#hunt.home?.remote;
    const running = home === undefined ? 'hunting' : 'connected';
    return {
      phase: this.#phase === 'running' ? running : this.#phase,
      home,
      outstandingRequests: this.#requests.size,
      cachedPools: this.#cache.poolCount,
    };
  }

  /** Starts to look for a registrar. To be called once. */
  start(): void {
    if (this.#phase !== 'new') return;
    this.#phase = 'running';
    this.#hunt.start();
  }

  /** Pending resolutions fail with 'stopped'. */
  stop(): void {
    if (this.#phase === 'stopped') return;
    this.#phase = 'stopped';
    this.#hunt.stop();
    this.#cache.close();
    this.#requests.stop();
  }

  /**
   * Resolves a pool handle (RFC 5352 section 3.3). Uses the cache if it is fresh, or if no registrar answers.
   * @param onResult called once unless cancelled, perhaps inside this call
   */
  resolve(poolHandle: PoolHandle, onResult: (resolution: Resolution) => void): Timer {
    if (this.#phase === 'stopped') {
      onResult(failedResolution('stopped'));
      return nothingToCancel;
    }
    const elements = this.#isFresh(poolHandle) ? this.#cache.select(poolHandle) : [];
    if (elements.length === 0)
      return this.#askOrUseCache(
        (onAnswer) => this.#requests.ask(poolHandle, this.#settings.items, onAnswer),
        () => this.#cachedElements(poolHandle),
        onResult,
      );
    onResult({ ok: true, elements });
    return nothingToCancel;
  }

  /**
   * Selects one element by the pool's policy. Asks a registrar if the cache is stale or has no suitable element. If no
   * registrar answers, a stale cache is better than nothing.
   * @param onResult called once unless cancelled, perhaps inside this call
   * @param options.exclude identifiers of elements not to select
   */
  select(
    poolHandle: PoolHandle,
    onResult: (selection: Selection) => void,
    options: { readonly exclude: ReadonlySet<number> } = { exclude: none },
  ): Timer {
    const cached = this.#isFresh(poolHandle) ? this.#pick(poolHandle, options.exclude) : undefined;
    if (cached?.isDoubtful !== false && this.#phase !== 'stopped') {
      return this.#askOrUseCache(
        (onAnswer) => this.#askForOne(poolHandle, onAnswer, options.exclude),
        () => this.#cachedElement(poolHandle, options.exclude),
        onResult,
      );
    }
    onResult(
      cached === undefined ? { ok: false, reason: 'no-registrar' } : { ok: true, element: cached.element },
    );
    return nothingToCancel;
  }

  /**
   * Resolves a pool that is not in the cache (RFC 5352 section 3.9, BC1). An existing entry stays: a registrar knows
   * more than a business card.
   */
  prepare(poolHandle: PoolHandle): void {
    if (this.#phase === 'stopped' || this.#cache.has(poolHandle)) return;
    this.#requests.ask(poolHandle, this.#settings.items, () => undefined);
  }

  /**
   * Removes an unreachable element from the cache and reports it (RFC 5352 section 3.5). Call it for every failure to
   * reach an element from `select` or `resolve`. Further calls have no effect until a registrar lists the element
   * again.
   */
  reportFailure(poolHandle: PoolHandle, elementId: number): void {
    const addresses = this.#cache.addressesOf(poolHandle, elementId);
    this.#cache.remove(poolHandle, elementId);
    if (this.#phase !== 'stopped') this.#reports.report(poolHandle, elementId, addresses);
  }

  /** A registrar's multicast announcement was received. */
  serverAnnounced(message: ServerAnnounce, source: MessageTransport): void {
    this.#hunt.serverAnnounced(message, source);
  }

  #isFresh(poolHandle: PoolHandle): boolean {
    return this.#cache.isFresh(poolHandle, this.#hunt.home !== undefined);
  }

  /**
   * Asks a registrar. If none answers in time, uses the last known elements. A pool that was never resolved has to wait
   * for the answer.
   */
  #askOrUseCache<T>(
    ask: (onAnswer: (result: T) => void) => Timer,
    recall: () => T | undefined,
    onResult: (result: T) => void,
  ): Timer {
    const nowMs = this.#host.nowMs();
    this.#silentSinceMs ??= nowMs;
    const leftMs = Math.max(0, this.#silentSinceMs + this.#settings.staleFallbackMs - nowMs);
    let asking = nothingToCancel;
    const patience = this.#host.setTimer(leftMs, () => {
      const known = recall();
      if (known === undefined) return;
      asking.cancel();
      onResult(known);
    });
    asking = ask((result) => {
      patience.cancel();
      onResult(result);
    });
    return {
      cancel: () => {
        patience.cancel();
        asking.cancel();
      },
    };
  }

  #cachedElements(poolHandle: PoolHandle): Resolution | undefined {
    const cached = this.#cache.select(poolHandle);
    const elements = cached.length > 0 ? cached : this.#cache.leftovers(poolHandle, none);
    return elements.length > 0 ? { ok: true, elements } : undefined;
  }

  #cachedElement(poolHandle: PoolHandle, exclude: ReadonlySet<number>): Selection | undefined {
    const element = this.#pick(poolHandle, exclude)?.element ?? this.#cache.leftovers(poolHandle, exclude)[0];
    return element && { ok: true, element };
  }

  #pick(poolHandle: PoolHandle, exclude: ReadonlySet<number>): Pick | undefined {
    return this.#cache.pick(poolHandle, exclude, this.#reports.failures(poolHandle));
  }

  #askForOne(
    poolHandle: PoolHandle,
    onResult: (selection: Selection) => void,
    exclude: ReadonlySet<number>,
  ): Timer {
    let waiting = nothingToCancel;
    const ask = (items: number | undefined): void => {
      waiting = this.#requests.ask(poolHandle, items, (resolution) => {
        const found = this.#pick(poolHandle, exclude);
        const wantsMore = found?.isDoubtful ?? exclude.size > 0;
        if (resolution.ok && items !== Infinity && wantsMore)
          ask(Infinity); // the pool may have more elements than the last answer listed
        else if (found !== undefined) onResult({ ok: true, element: found.element });
        else onResult({ ok: false, reason: resolution.ok ? 'no-element' : selectionFailure(resolution) });
      });
    };
    ask(this.#settings.items);
    return { cancel: () => waiting.cancel() };
  }

  #onHome(channel: Channel<AsapMessage>): void {
    this.#silentSinceMs = undefined;
    this.#requests.onHome();
    this.#reports.onHome();
    // RFC 5352 section 2.2.5: registrars do not share subscriptions.
    const pools = this.#cache.endSubscriptions();
    // The registrar tells only clients that ask for it where the other registrars are. An idle user may need that next.
    if (pools.length === 0 && this.#requests.size === 0) pools.push(...this.#cache.newest());
    for (const poolHandle of pools) this.#requests.ask(poolHandle, this.#settings.items, () => undefined);
    this.#observe({ type: 'home-found', registrar: channel.remote });
  }

  #onMessage(message: AsapMessage): void {
    this.#silentSinceMs = undefined;
    if (message.type === 'handle-resolution-response') this.#onResponse(message);
    else if (message.type === 'error') this.#observe({ type: 'error-message', causes: message.causes });
    else this.#host.log('debug', 'message ignored', { type: message.type, reason: 'not for a pool user' });
  }

  /**
   * Whether a response without a request belongs here: either a subscribed pool has changed, or an answer came after
   * its request had timed out. In that case the home registrar sends further changes, and its answer is newer than the
   * cache.
   */
  #isExpectedUpdate({ poolHandle, subscribed }: HandleResolutionResponse): boolean {
    if (this.#cache.isSubscribed(poolHandle)) return true;
    return subscribed && this.#settings.subscribe && this.#cache.has(poolHandle);
  }

  #onResponse(received: HandleResolutionResponse): void {
    const { selector } = this.#settings;
    const response = selector === undefined ? received : withPreferredLabels(received, selector);
    if (selector !== undefined && ignoresRequiredLabels(response, selector)) {
      const text = 'labels are required, so another registrar is needed';
      this.#host.log('warn', 'the registrar knows no labels', { text, registrar: this.#hunt.home?.remote });
      this.#hunt.seekAnother();
      return;
    }
    const { poolHandle } = response;
    const waiters = this.#requests.take(poolHandle);
    if (waiters === undefined && !this.#isExpectedUpdate(response)) {
      this.#host.log('debug', 'message ignored', { type: response.type, reason: 'not asked for' });
      return;
    }
    const resolution = resolutionOf(response);
    if (!resolution.ok && resolution.reason === 'rejected') {
      const denial = denialIn(resolution.causes);
      if (denial !== undefined) this.#cache.forget(poolHandle);
      this.#host.log('warn', 'handle resolution rejected', {
        ...(denial !== undefined && { text: denial }),
        codes: resolution.causes.map(({ code }) => code),
      });
      this.#hunt.seekAnother();
    } else {
      this.#hunt.homeServed();
      if (!resolution.ok) this.#cache.forget(poolHandle);
      else if (waiters === undefined) this.#cache.changed(response);
      else this.#cache.resolved(response);
    }
    for (const { elementId } of response.elements) this.#reports.listed(poolHandle, elementId);
    for (const waiter of waiters ?? []) waiter(resolution);
    if (waiters === undefined) this.#observe({ type: 'pool-changed', poolHandle });
  }
}

function resolutionOf({ elements, causes, preferredCount }: HandleResolutionResponse): Resolution {
  if (causes.some(({ code }) => code === CauseCode.unknownPoolHandle)) {
    // With a count the pool exists, but no element has the required labels.
    return { ok: false, reason: preferredCount === undefined ? 'unknown-pool' : 'no-element', causes };
  }
  if (causes.length > 0) return { ok: false, reason: 'rejected', causes };
  // RFC 5352 section 2.2.6 requires at least one element, so an empty pool counts as none.
  return elements.length === 0 ? failedResolution('no-element') : { ok: true, elements };
}

function selectionFailure({ reason }: Resolution & { ok: false }): (Selection & { ok: false })['reason'] {
  return reason === 'unknown-pool' || reason === 'no-element' ? reason : 'no-registrar';
}
