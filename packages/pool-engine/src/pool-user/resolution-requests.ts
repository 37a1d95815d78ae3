import type { ErrorCause, HandleResolution, PoolElementParameter, PoolHandle } from '@rserpool/wire';
import type { Host, Timer } from '../port/host.ts';
import type { RegistrarHunt } from '../registrar-hunt/registrar-hunt.ts';
import type { PoolUserSettings } from './pool-user-options.ts';
import type { SelectionFailure } from '../session/search/element-selector.ts';

/** Why a pool handle could not be resolved. */
export type ResolutionFailure =
  | SelectionFailure
  /** A registrar rejected the request for a reason other than an unknown pool; see the causes. */
  | 'rejected'
  /** {@link PoolUserEngineOptions.maxOutstandingRequests} is reached. */
  | 'too-many-requests'
  /** The pool user was stopped. */
  | 'stopped';

/** The result of a handle resolution. */
export type Resolution =
  | {
      readonly ok: true;
      /** In the order in which to try them. */
      readonly elements: readonly PoolElementParameter[];
    }
  | { readonly ok: false; readonly reason: ResolutionFailure; readonly causes: readonly ErrorCause[] };

/** A resolution that failed without an answer. */
export function failedResolution(reason: ResolutionFailure): Resolution {
  return { ok: false, reason, causes: [] };
}

/** The message that asks a registrar for a pool. */
export function resolutionRequest(
  { subscribe, scope, selector, withLabels, items: usualItems }: PoolUserSettings,
  poolHandle: PoolHandle,
  items: number | undefined,
): HandleResolution {
  // Spreads would cost more than encoding it.
  const request: { -readonly [Name in keyof HandleResolution]: HandleResolution[Name] } = {
    type: 'handle-resolution',
    poolHandle,
    subscribe,
    wantsRegistrars: true,
    wantsWithdrawn: true,
  };
  if (items !== undefined) request.items = items;
  if (usualItems === Infinity) request.wantsWholePool = true;
  if (scope !== undefined) request.scope = scope;
  if (selector !== undefined) request.selector = selector;
  if (withLabels === true) request.wantsLabels = true;
  return request;
}

type Waiter = (resolution: Resolution) => void;

interface Request {
  readonly poolHandle: PoolHandle;
  readonly items: number | undefined;
  readonly waiters: Set<Waiter>;
  retransmissions: number;
  timer: Timer;
}

/**
 * Handle resolutions that wait for an answer (RFC 5352 sections 3.3 and 3.7.2). Responses have no transaction
 * identifier, only the pool handle. So there is one request per pool, which all callers share.
 */
export class ResolutionRequests {
  readonly #host: Host;
  readonly #settings: PoolUserSettings;
  readonly #hunt: RegistrarHunt;
  readonly #onSilence: () => void;
  readonly #requests = new Map<PoolHandle, Request>();

  /** @param onSilence a request has not been answered in time */
  constructor(host: Host, settings: PoolUserSettings, hunt: RegistrarHunt, onSilence: () => void) {
    this.#host = host;
    this.#settings = settings;
    this.#hunt = hunt;
    this.#onSilence = onSilence;
  }

  get size(): number {
    return this.#requests.size;
  }

  /**
   * Sends a request or joins the pending one. Calls back once unless cancelled, and inside this call only for
   * 'too-many-requests'.
   */
  ask(poolHandle: PoolHandle, items: number | undefined, onResult: Waiter): Timer {
    // A new function, so that the same callback can wait twice.
    const waiter: Waiter = (resolution) => onResult(resolution);
    const request = this.#requests.get(poolHandle) ?? this.#open(poolHandle, items);
    if (request === undefined) waiter(failedResolution('too-many-requests'));
    else request.waiters.add(waiter);
    return { cancel: () => void request?.waiters.delete(waiter) };
  }

  /** Repeats all requests at the new home registrar (RFC 5352 section 3.7.1). Their deadlines stay. */
  onHome(): void {
    for (const request of this.#requests.values()) this.#send(request);
  }

  /** How many elements the pending request for a pool asks for, or else how many a subscription does. */
  itemsOf(poolHandle: PoolHandle): number | undefined {
    return (this.#requests.get(poolHandle) ?? this.#settings).items;
  }

  /**
   * Ends the request for a pool.
   * @returns its waiting callbacks; undefined if there was no request
   */
  take(poolHandle: PoolHandle): readonly Waiter[] | undefined {
    const request = this.#requests.get(poolHandle);
    if (request === undefined) return undefined;
    request.timer.cancel();
    this.#requests.delete(poolHandle);
    return [...request.waiters];
  }

  stop(): void {
    for (const poolHandle of [...this.#requests.keys()]) this.#fail(poolHandle, 'stopped');
  }

  #open(poolHandle: PoolHandle, items: number | undefined): Request | undefined {
    if (this.#requests.size >= this.#settings.maxOutstandingRequests) return undefined;
    const request = {
      poolHandle,
      items,
      waiters: new Set<Waiter>(),
      retransmissions: 0,
      timer: this.#startTimer(poolHandle),
    };
    this.#requests.set(poolHandle, request);
    this.#send(request);
    return request;
  }

  /** Without a home registrar nothing is sent, but T1 runs, so every request ends. */
  #send({ poolHandle, items }: Request): void {
    this.#hunt.home?.send(resolutionRequest(this.#settings, poolHandle, items));
  }

  #startTimer(poolHandle: PoolHandle): Timer {
    return this.#host.setTimer(this.#settings.requestTimeoutMs, () => this.#timedOut(poolHandle));
  }

  /** T1-ENRPrequest (RFC 5352 section 3.7.2). */
  #timedOut(poolHandle: PoolHandle): void {
    const request = this.#requests.get(poolHandle);
    if (request === undefined) return;
    this.#onSilence();
    if (request.retransmissions >= this.#settings.maxRequestRetransmissions) {
      this.#fail(poolHandle, 'no-registrar');
      return;
    }
    request.retransmissions++;
    request.timer = this.#startTimer(poolHandle);
    this.#send(request);
  }

  #fail(poolHandle: PoolHandle, reason: 'no-registrar' | 'stopped'): void {
    for (const waiter of this.take(poolHandle) ?? []) waiter(failedResolution(reason));
  }
}
