import type { PoolElementParameter, PoolHandle } from '@rserpool/wire';
import type { Host, Timer } from '../port/host.ts';
import type { DownReason } from '../port/channel.ts';
import { backOffMs, withJitterMs } from '../timer/back-off.ts';
import { ElementConnection } from './element-connection.ts';
import type { ElementConnector } from './element-connection.ts';
import type { ElementSelector, SelectedElement, Selection, SelectionFailure } from './element-selector.ts';

/** All times in milliseconds. */
export interface ElementSearchOptions {
  readonly host: Host;
  readonly poolHandle: PoolHandle;
  readonly selector: ElementSelector;
  readonly connectElement: ElementConnector;
  /** Time to connect to one element. */
  readonly connectTimeoutMs: number;
  /** Pause when no element is left to try. It doubles from `min` to `max`, and is shortened at random by up to half. */
  readonly retryDelayMs: { readonly min: number; readonly max: number };
  /** Maximum duration of a search; Infinity for no limit. */
  readonly deadlineMs: number;
  /** How long an element that failed is avoided while there are others. */
  readonly avoidFailedElementMs: number;
}

export interface ElementSearchOwner {
  /** An element is connected, and its connection now belongs to the owner. The search pauses. */
  onFound(connection: ElementConnection): void;
  /** The deadline has passed. */
  onGivenUp(reason: SelectionFailure): void;
}

/**
 * Looks for an element that a session can connect to. In each round it tries every element that the pool user selects
 * once. When all of them have failed, it waits and starts again with none to avoid.
 *
 * The search is over only when the element proves useful ({@link ElementSearch.succeeded}). Elements that accept and
 * then reject the session are part of the same search. So a pool of such elements does not get more and more attempts,
 * and the deadline still applies.
 */
export class ElementSearch {
  readonly #options: ElementSearchOptions;
  readonly #owner: ElementSearchOwner;
  /** Time of the last failure by element identifier. */
  readonly #avoided = new Map<number, number>();
  #preferred: readonly PoolElementParameter[] = [];
  #roundsWithoutSuccess = 0;
  #beganAtMs: number | undefined;
  #lastFailure: SelectionFailure = 'no-element';
  /** What the search waits for; at most one of the next three is set. */
  #selection: Timer | undefined;
  #attempt: ElementConnection | undefined;
  #retryTimer: Timer | undefined;
  #attemptTimer: Timer | undefined;
  #deadlineTimer: Timer | undefined;

  constructor(options: ElementSearchOptions, owner: ElementSearchOwner) {
    this.#options = options;
    this.#owner = owner;
  }

  /** Starts, or continues after an element has turned out to be useless. */
  start(): void {
    const { host, deadlineMs } = this.#options;
    if (this.#beganAtMs === undefined) {
      this.#beganAtMs = host.nowMs();
      this.#forgetOldFailures();
    }
    if (deadlineMs !== Infinity) {
      const leftMs = Math.max(0, this.#beganAtMs + deadlineMs - host.nowMs());
      this.#deadlineTimer = host.setTimer(leftMs, () => {
        this.stop();
        this.#owner.onGivenUp(this.#lastFailure);
      });
    }
    this.#next();
  }

  /** Stops. No callbacks follow until the next start. */
  stop(): void {
    this.#settle();
    this.#deadlineTimer?.cancel();
  }

  /** The element is useful, so the next search starts afresh. */
  succeeded(): void {
    this.#roundsWithoutSuccess = 0;
    this.#beganAtMs = undefined;
  }

  /** Avoids this element for a while, unless there is no other. */
  avoid(elementId: number): void {
    this.#avoided.set(elementId, this.#options.host.nowMs());
  }

  /** Tries these elements first, in this order: those of a business card (RFC 5352 section 3.9, BC2). */
  prefer(elements: readonly PoolElementParameter[]): void {
    if (this.#options.selector.ignoresRecommendations !== true) this.#preferred = elements;
  }

  /** Identifiers of the elements to try first, in order. */
  get preferred(): readonly number[] {
    return this.#preferred.map(({ elementId }) => elementId);
  }

  #next(): void {
    const { poolHandle, selector } = this.#options;
    const exclude: ReadonlySet<number> = new Set(this.#avoided.keys());
    const preferred = this.#preferred.find(({ elementId }) => !exclude.has(elementId));
    if (preferred !== undefined) {
      this.#try(preferred);
      return;
    }
    this.#selection = selector.select(poolHandle, (result) => this.#selected(result, exclude), { exclude });
  }

  #selected(selection: Selection, exclude: ReadonlySet<number>): void {
    if (!selection.ok) this.#lastFailure = selection.reason;
    else if (exclude.has(selection.element.elementId)) this.#lastFailure = 'no-element';
    else {
      this.#try(selection.element);
      return;
    }
    this.#endRound();
  }

  #try({ elementId, userTransport }: SelectedElement): void {
    this.#lastFailure = 'no-element'; // until this one is connected
    const { host, connectElement, connectTimeoutMs } = this.#options;
    if (userTransport.protocol !== 'sctp' && userTransport.protocol !== 'tcp') {
      host.log('warn', 'element has no transport for sessions', {
        elementId,
        protocol: userTransport.protocol,
      });
      this.avoid(elementId);
      this.#retryTimer = host.setTimer(0, () => this.#next()); // not at once: a pool of such elements would nest calls without end
      return;
    }
    const connection = new ElementConnection({ elementId, transport: userTransport }, connectElement, {
      onUp: () => {
        this.#attempt = undefined;
        this.stop();
        this.#owner.onFound(connection);
      },
      onMessage: () => undefined, // there are none before it is up
      onWritable: () => undefined, // nothing has been sent yet
      onDown: (reason) => this.#attemptFailed(elementId, reason),
    });
    this.#attempt = connection;
    this.#attemptTimer = host.setTimer(connectTimeoutMs, () => {
      connection.discard();
      this.#attemptFailed(elementId, 'timeout');
    });
  }

  #attemptFailed(elementId: number, reason: DownReason | 'timeout'): void {
    const { host, poolHandle, selector } = this.#options;
    host.log('info', 'connecting to element failed', { elementId, reason });
    this.#attemptTimer?.cancel();
    this.#attempt = undefined;
    this.avoid(elementId);
    selector.reportFailure(poolHandle, elementId);
    this.#next();
  }

  #endRound(): void {
    const { host, retryDelayMs } = this.#options;
    const delayMs = withJitterMs(backOffMs(retryDelayMs, this.#roundsWithoutSuccess++), host);
    host.log('info', 'no element to connect to, waiting', { reason: this.#lastFailure, delayMs });
    this.#retryTimer = host.setTimer(delayMs, () => {
      this.#avoided.clear();
      this.#next();
    });
  }

  #forgetOldFailures(): void {
    const sinceMs = this.#options.host.nowMs() - this.#options.avoidFailedElementMs;
    for (const [elementId, failedAtMs] of this.#avoided) {
      if (failedAtMs <= sinceMs) this.#avoided.delete(elementId);
    }
  }

  #settle(): void {
    this.#selection?.cancel();
    this.#selection = undefined;
    this.#retryTimer?.cancel();
    this.#attemptTimer?.cancel();
    const attempt = this.#attempt;
    this.#attempt = undefined;
    attempt?.discard();
  }
}
