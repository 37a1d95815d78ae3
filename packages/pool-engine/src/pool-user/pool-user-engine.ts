import { CauseCode } from '@rserpool/wire';
import type {
  AsapMessage,
  HandleResolutionResponse,
  MessageTransport,
  PoolHandle,
  ServerAnnounce,
  ServerState,
  Transport,
} from '@rserpool/wire';
import { denialIn } from '../access/denial.ts';
import { policyFailureIn } from '../policies/failure-cause.ts';
import { standardPolicies } from '../policies/standard-policies.ts';
import type { Channel } from '../port/channel.ts';
import type { Host, Timer } from '../port/host.ts';
import { RegistrarHunt } from '../registrar-hunt/registrar-hunt.ts';
import { unexplainedFailure } from '../session/search/element-failure.ts';
import type { ElementFailure, OpenConnection } from '../session/search/element-failure.ts';
import type {
  ElementSelector,
  OnListed,
  Ranking,
  SelectOptions,
  Selection,
} from '../session/search/element-selector.ts';
import { FailureReports } from './failure-reports.ts';
import { OtherRegistrars } from './other-registrars.ts';
import type { UnlistedElements } from './last-resorts.ts';
import type {
  PoolUserEvent,
  PoolUserEngineOptions,
  PoolUserHost,
  PoolUserSettings,
} from './pool-user-options.ts';
import { PoolLookups } from './pool-lookups.ts';
import type { ResolutionOptions } from './pool-lookups.ts';
import { poolUserDefaults } from './pool-user-options.ts';
import { PoolView } from './pool-view.ts';
import type { Contact, PoolMember } from './pool-view.ts';
import { ResolutionRequests, failedResolution } from './resolution-requests.ts';
import type { Resolution } from './resolution-requests.ts';
import { ignoresRequiredLabels, withPreferredLabels } from './selected-labels.ts';
import { AnswerParts } from './whole-lists.ts';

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

const none: ReadonlySet<number> = new Set();

/**
 * The ASAP side of a pool user (RFC 5352 sections 3 and 4). It resolves pool handles at a registrar, selects elements
 * by the pools' policies, and reports unreachable elements. {@link PoolLookups} decides whom to ask, and this class takes the answers.
 */
export class PoolUserEngine implements ElementSelector {
  readonly #host: Host;
  readonly #settings: PoolUserSettings;
  readonly #hunt: RegistrarHunt;
  readonly #requests: ResolutionRequests;
  /** The pool that was resolved longest ago comes first. */
  readonly #views = new Map<PoolHandle, PoolView>();
  readonly #others: OtherRegistrars;
  readonly #lookups: PoolLookups;
  readonly #reports: FailureReports;
  readonly #observe: (event: PoolUserEvent) => void;
  #phase: 'new' | 'running' | 'stopped' = 'new';
  /** Undefined until the next answer begins one. A registrar that hung may have dropped its elements, as if it had restarted. */
  #contact: Contact | undefined;
  #parts = new AnswerParts();

  /** @param observe may call the engine */
  constructor(host: PoolUserHost, options: PoolUserEngineOptions, observe: (event: PoolUserEvent) => void) {
    this.#host = host;
    this.#settings = { ...poolUserDefaults, ...options, policies: options.policies ?? standardPolicies() };
    this.#observe = observe;
    this.#hunt = new RegistrarHunt(host, this.#settings, {
      onHome: (channel) => this.#onHome(channel),
      onLost: () => {
        this.#lookups.onHomeLost();
        this.#observe({ type: 'home-lost' });
      },
      onMessage: (message) => this.#onMessage(message),
      testPool: () => this.#knownPools().at(-1),
    });
    this.#requests = new ResolutionRequests(host, this.#settings, this.#hunt, () => {
      this.#contact = undefined;
      this.#hunt.seekAnother();
    });
    this.#others = new OtherRegistrars(host, this.#settings, this.#hunt, (key, response) =>
      this.#onOtherResponse(key, response),
    );
    this.#lookups = new PoolLookups({
      host,
      settings: this.#settings,
      hunt: this.#hunt,
      requests: this.#requests,
      others: this.#others,
      views: this.#views,
    });
    this.#reports = new FailureReports(this.#hunt, this.#settings.maxFailureReports);
  }

  get state(): PoolUserState {
    const home = this.#hunt.home?.remote;
    const running = home === undefined ? 'hunting' : 'connected';
    return {
      phase: this.#phase === 'running' ? running : this.#phase,
      home,
      outstandingRequests: this.#requests.size,
      cachedPools: this.#knownPools().length,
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
    this.#lookups.stop();
    this.#hunt.stop();
    this.#requests.stop();
    this.#others.stop();
  }

  /**
   * Resolves a pool handle (RFC 5352 section 3.3). Uses the cache if it is fresh, if no registrar answers, or if a young
   * one knows no element.
   * @param onResult called once unless cancelled, perhaps inside this call
   */
  resolve(
    poolHandle: PoolHandle,
    onResult: (resolution: Resolution) => void,
    options: ResolutionOptions = {},
  ): Timer {
    return this.#lookups.resolve(poolHandle, 'selection', onResult, options);
  }

  /** Brings {@link members} up to date as {@link resolve} does, but takes no turn of the policy from the cache. */
  refresh(
    poolHandle: PoolHandle,
    onResult: (resolution: Resolution) => void,
    options: ResolutionOptions = {},
  ): Timer {
    return this.#lookups.resolve(poolHandle, 'membership', onResult, options);
  }

  listAll(poolHandle: PoolHandle, onResult: OnListed): Timer {
    return this.#lookups.listAll(poolHandle, onResult);
  }

  /**
   * All that is known of a pool, however old: in the order of the newest answer, then the unconfirmed elements. Those include the last
   * resorts while no listed element works.
   */
  members(poolHandle: PoolHandle, failing = none): readonly PoolMember[] {
    return this.#views.get(poolHandle)?.membersWithLastResorts(failing) ?? [];
  }

  unlisted(poolHandle: PoolHandle): UnlistedElements {
    return this.#views.get(poolHandle)?.unlisted ?? { named: [], lost: [] };
  }

  /** Stops keeping an element that the setting `keepsLost` has kept, until a registrar lists it again. */
  forgetLost(poolHandle: PoolHandle, elementId: number): void {
    this.#views.get(poolHandle)?.forgetLost(elementId);
  }

  rankingOf(poolHandle: PoolHandle): Ranking | undefined {
    return this.#views.get(poolHandle)?.ranking;
  }

  /** Whether the newest answer lists the whole pool; undefined if the registrar does not say. */
  hasWholeList(poolHandle: PoolHandle): boolean | undefined {
    return this.#views.get(poolHandle)?.coverage.isWhole;
  }

  /** See {@link PoolView.outOfService}. */
  outOfService(poolHandle: PoolHandle): ReadonlyMap<number, ServerState> {
    return this.#views.get(poolHandle)?.outOfService ?? new Map();
  }

  /**
   * Selects one element by the pool's policy. Asks a registrar if the cache is stale or has no suitable element. If no
   * registrar answers, a stale cache is better than nothing.
   * @param onResult called once unless cancelled, perhaps inside this call
   */
  select(
    poolHandle: PoolHandle,
    onResult: (selection: Selection) => void,
    options: SelectOptions = { exclude: none },
  ): Timer {
    return this.#lookups.select(poolHandle, onResult, options);
  }

  noteConnection(
    poolHandle: PoolHandle,
    elementId: number,
    transport?: Transport,
    connection: OpenConnection = {},
  ): (() => void) | undefined {
    return this.#views.get(poolHandle)?.noteConnection(elementId, transport, connection);
  }

  /**
   * Resolves a pool that is not in the cache (RFC 5352 section 3.9, BC1). An existing entry stays: a registrar knows
   * more than a business card.
   */
  prepare(poolHandle: PoolHandle): void {
    if (this.#phase === 'stopped' || this.members(poolHandle).length > 0) return;
    this.#requests.ask(poolHandle, this.#settings.items, () => undefined);
  }

  /**
   * Makes an unreachable element the last choice and reports it (RFC 5352 section 3.5). Call it for every failure to
   * reach an element from `select` or `resolve`. It is not reported again until a registrar has listed it again.
   */
  reportFailure(
    poolHandle: PoolHandle,
    elementId: number,
    failure: ElementFailure = unexplainedFailure,
  ): void {
    this.#viewOf(poolHandle).failed(elementId, failure);
    if (this.#phase !== 'stopped') this.#reports.report(poolHandle, elementId);
  }

  /** A registrar's multicast announcement was received. */
  serverAnnounced(message: ServerAnnounce, source: MessageTransport): void {
    this.#hunt.serverAnnounced(message, source);
  }

  #knownPools(): PoolHandle[] {
    return [...this.#views].flatMap(([poolHandle, { members }]) => (members.length > 0 ? poolHandle : []));
  }

  /** @returns whether it has an element that the home registrar lacks */
  #onOtherResponse(registrarKey: string, received: HandleResolutionResponse): boolean {
    const { selector, subscribe } = this.#settings;
    const { poolHandle } = received;
    const response = selector === undefined ? received : withPreferredLabels(received, selector);
    if (selector !== undefined && ignoresRequiredLabels(response, selector)) return false;
    const resolution = resolutionOf(response);
    if (!resolution.ok && (resolution.reason === 'rejected' || !this.#views.has(poolHandle))) return false;
    const view = this.#viewOf(poolHandle);
    const before = view.lastResorts(none).length;
    const isUseful = view.otherAnswered(registrarKey, response);
    if (subscribe && view.lastResorts(none).length !== before)
      this.#observe({ type: 'pool-changed', poolHandle });
    return isUseful;
  }

  #onHome(channel: Channel<AsapMessage>): void {
    channel.setIdleCheck?.(() => this.#requests.size === 0 && !this.#settings.subscribe);
    this.#lookups.onHomeHeard();
    this.#contact = { beganAtMs: this.#host.nowMs() };
    this.#parts = new AnswerParts();
    this.#requests.onHome();
    this.#reports.onHome();
    // RFC 5352 section 2.2.5: registrars do not share subscriptions.
    const pools = [...this.#views].flatMap(([poolHandle, view]) => (view.isSubscribed ? poolHandle : []));
    for (const view of this.#views.values()) view.isSubscribed = false;
    // The registrar tells only clients that ask for it where the other registrars are. An idle user may need that next.
    if (pools.length === 0 && this.#requests.size === 0) pools.push(...this.#knownPools().slice(-1));
    for (const poolHandle of pools) this.#requests.ask(poolHandle, this.#settings.items, () => undefined);
    this.#observe({ type: 'home-found', registrar: channel.remote });
  }

  #onMessage(message: AsapMessage): void {
    this.#lookups.onHomeHeard();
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
    const view = this.#views.get(poolHandle);
    if (view === undefined || view.members.length === 0) return false;
    return view.isSubscribed || (subscribed && this.#settings.subscribe);
  }

  #onResponse(part: HandleResolutionResponse): void {
    const received = this.#parts.join(part);
    if (received === undefined) return;
    const { selector } = this.#settings;
    const response = selector === undefined ? received : withPreferredLabels(received, selector);
    if (selector !== undefined && ignoresRequiredLabels(response, selector)) {
      const text =
        'this registrar does not support required labels, so the client looks for another one; upgrade the registrar, or remove requireLabels';
      this.#host.log('warn', 'the registrar knows no labels', { text, registrar: this.#hunt.home?.remote });
      this.#hunt.seekAnother();
      return;
    }
    const { poolHandle } = response;
    const items = this.#requests.itemsOf(poolHandle);
    const waiters = this.#requests.take(poolHandle);
    if (waiters === undefined && !this.#isExpectedUpdate(response)) {
      this.#host.log('debug', 'message ignored', { type: response.type, reason: 'not asked for' });
      return;
    }
    const resolution = resolutionOf(response);
    if (!resolution.ok && resolution.reason === 'rejected') {
      const denial = denialIn(resolution.causes);
      if (denial !== undefined) this.#views.delete(poolHandle);
      const text = denial ?? policyFailureIn(resolution.causes);
      this.#host.log('warn', 'handle resolution rejected', {
        ...(text !== undefined && { text }),
        codes: resolution.causes.map(({ code }) => code),
      });
      this.#hunt.seekAnother();
    } else {
      this.#hunt.homeServed();
      this.#take(response, waiters !== undefined, items);
    }
    for (const { elementId } of response.elements) this.#reports.listed(poolHandle, elementId);
    for (const waiter of waiters ?? []) waiter(resolution);
    if (resolution.ok || resolution.reason !== 'rejected') this.#lookups.onHomeAnswered(poolHandle);
    if (waiters === undefined) this.#observe({ type: 'pool-changed', poolHandle });
  }

  #take(response: HandleResolutionResponse, isAnswer: boolean, items: number | undefined): void {
    const { poolHandle, elements, outOfService, withdrawn = [] } = response;
    const isBlank = elements.length === 0 && withdrawn.length === 0 && outOfService === undefined;
    if (isBlank && !this.#views.has(poolHandle)) return;
    const view = this.#viewOf(poolHandle);
    view.update(response, (this.#contact ??= { beganAtMs: this.#host.nowMs() }), isAnswer, items);
    this.#views.delete(poolHandle);
    this.#views.set(poolHandle, view); // also an empty one, which remembers who has failed
  }

  #viewOf(poolHandle: PoolHandle): PoolView {
    const view = this.#views.get(poolHandle) ?? new PoolView(this.#host, this.#settings);
    this.#views.set(poolHandle, view);
    for (const oldest of this.#views.keys()) {
      if (this.#views.size <= this.#settings.maxCachedPools) break;
      this.#views.delete(oldest);
    }
    return view;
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
