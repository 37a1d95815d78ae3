import type { BusinessCard, PoolElementParameter, PoolHandle } from '@rserpool/wire';
import type { Host, Timer } from '../../port/host.ts';
import { backOffMs, withJitterMs } from '../../timer/back-off.ts';
import { ConnectionAttempts } from './connection-attempts.ts';
import type { ElementConnection, ElementConnector } from './element-connection.ts';
import { failureOfConnection } from './element-failure.ts';
import type {
  ElementSelector,
  SelectedElement,
  Selection,
  SelectionFailure,
  SelectOptions,
} from './element-selector.ts';
import type { FailoverReason } from '../session-handler.ts';

/** Backups are tried for this long before the time for a search is over, but only in its second half. */
const backupLeadMs = 2_000;
/** The time between two backups, as for the addresses of a host in RFC 8305 section 5. */
const backupIntervalMs = 250;
/** The longest pause between rounds while an element is spared. The time for finding another one is short, so none may be missed. */
const maxSparingDelayMs = 1_000;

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
  /** How long the owner waits for the first element; Infinity for no limit. */
  readonly openTimeoutMs: number;
  /** How long an element that failed is avoided while there are others. */
  readonly avoidFailedElementMs: number;
}

export interface ElementSearchOwner {
  /** An element is connected, and its connection now belongs to the owner. The search pauses. */
  onFound(connection: ElementConnection): void;
  /** The deadline has passed, or all elements of the pool are incompatible. */
  onGivenUp(reason: SelectionFailure): void;
  /** An element that the search must not select, even if there is no other. */
  spared?(): number | undefined;
}

/**
 * Looks for an element that a session can connect to. In each round it tries every element that the pool user selects
 * once. When all of them have failed, it waits and starts again with none to avoid.
 *
 * It tries one element at a time, so that the policy's choice wins however slow it is, and no other element sees a session that it does
 * not get. Only when its time is nearly over, or an element's machine refuses the connection, does it also connect to the next choices, as
 * backups. The best of those wins when the earlier choices have failed or are refused, or the time is over.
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
  /** The avoided elements whose setting of commits is not the session's. */
  readonly #incompatible = new Set<number>();
  #preferred: readonly PoolElementParameter[] = [];
  #roundsWithoutSuccess = 0;
  #beganAtMs: number | undefined;
  #lastFailure: SelectionFailure = 'no-element';
  readonly #attempts: ConnectionAttempts;
  /** Limits only the search for the first element. */
  #openTimeoutMs: number;
  #selection: Timer | undefined;
  #retryTimer: Timer | undefined;
  #backupTimer: Timer | undefined;
  #deadlineTimer: Timer | undefined;

  constructor(options: ElementSearchOptions, owner: ElementSearchOwner) {
    this.#options = options;
    this.#owner = owner;
    this.#openTimeoutMs = options.openTimeoutMs;
    this.#attempts = new ConnectionAttempts(options, {
      onConnected: (connection) => {
        this.stop();
        this.#openTimeoutMs = Infinity;
        this.#incompatible.delete(connection.element.elementId);
        owner.onFound(connection);
      },
      onFailed: (elementId, reason, failure) => {
        options.host.log('info', 'connecting to element failed', { elementId, reason });
        this.avoid(elementId);
        options.selector.reportFailure(options.poolHandle, elementId, failure);
      },
      onDeclined: (elementId) => this.avoid(elementId),
      onAllRefused: () => this.#tryBackup(),
      onNoneLeft: () => this.#next(),
    });
  }

  /** Starts, or continues after an element has turned out to be useless. */
  start(): void {
    const elapsedMs = this.#startDeadline();
    const limitMs = this.#timeLimitMs;
    if (limitMs !== Infinity) {
      const backupsAfterMs = Math.max(limitMs - backupLeadMs, limitMs / 2);
      this.#tryBackupIn(Math.max(backupIntervalMs, backupsAfterMs - elapsedMs));
    }
    this.#next(0); // the first selection is never paced, since `unknown-pool` can end the session
  }

  /** Selects nothing until the next start, but counts that time towards the deadline. */
  pause(): void {
    this.#startDeadline();
  }

  /** Stops. No callbacks follow until the next start. */
  stop(): void {
    this.#selection?.cancel();
    this.#retryTimer?.cancel();
    this.#backupTimer?.cancel();
    this.#deadlineTimer?.cancel();
    this.#attempts.discardAll();
  }

  /** The session is over, so no connection of the search may remain. */
  end(): void {
    this.#attempts.settleOvertaken();
  }

  /** Stops waiting for silent elements, if a backup is connected. @returns whether one was */
  useBackup(): boolean {
    return this.#attempts.useBestConnected();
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

  /** The element cannot serve this kind of session. If a round finds only such elements, waiting would not help, so the search gives up. */
  markIncompatible(elementId: number): void {
    this.#incompatible.add(elementId);
  }

  /** Tells the pool user that the session uses this connection. @returns to be called when it has ended */
  noteConnection({ element, association }: ElementConnection): (() => void) | undefined {
    const { selector, poolHandle } = this.#options;
    return selector.noteConnection?.(poolHandle, element.elementId, element.transport, association);
  }

  /** Tells the pool user that an element has failed after it was found. */
  reportFailure(
    { element, association }: Pick<ElementConnection, 'element' | 'association'>,
    reason: FailoverReason,
  ): void {
    const { selector, poolHandle } = this.#options;
    const failure = failureOfConnection(association, reason);
    selector.reportFailure(poolHandle, element.elementId, failure);
  }

  /** Tries a card's elements first, in their order (RFC 5352 section 3.9, BC1 and BC2). @returns false for a card of another pool */
  followBusinessCard({ poolHandle, elements }: BusinessCard): boolean {
    const { host, selector } = this.#options;
    if (poolHandle !== this.#options.poolHandle) {
      host.log('warn', 'business card of another pool', { poolHandle });
      return false;
    }
    if (selector.ignoresRecommendations !== true) this.#preferred = elements;
    return true;
  }

  /** Identifiers of the elements to try first, in order. */
  get preferred(): readonly number[] {
    return this.#preferred.map(({ elementId }) => elementId);
  }

  get #timeLimitMs(): number {
    return Math.min(this.#options.deadlineMs, this.#openTimeoutMs);
  }

  /** Only at the end of a round, when the registrar has no further element. */
  get #isPoolIncompatible(): boolean {
    const tried = [...this.#avoided.keys()];
    const hasTriedAll = this.#lastFailure === 'no-element' && tried.length > 0;
    return hasTriedAll && tried.every((elementId) => this.#incompatible.has(elementId));
  }

  /** @returns how long the search has lasted */
  #startDeadline(): number {
    const { host, deadlineMs } = this.#options;
    if (this.#beganAtMs === undefined) {
      this.#beganAtMs = host.nowMs();
      this.#forgetOldFailures();
    }
    const elapsedMs = host.nowMs() - this.#beganAtMs;
    this.#deadlineTimer?.cancel();
    if (deadlineMs !== Infinity)
      this.#deadlineTimer = host.setTimer(Math.max(0, deadlineMs - elapsedMs), () => this.#deadlinePassed());
    return elapsedMs;
  }

  #excluded(others: readonly number[] = []): ReadonlySet<number> {
    const excluded = new Set([...this.#avoided.keys(), ...others]);
    const spared = this.#owner.spared?.();
    return spared === undefined ? excluded : excluded.add(spared);
  }

  #deadlinePassed(): void {
    if (this.useBackup()) return;
    this.stop();
    this.#owner.onGivenUp(this.#lastFailure);
  }

  #next(timeLimitMs = this.#timeLimitMs): void {
    const exclude = this.#excluded();
    const onEmptyPool = (reason: SelectionFailure): void => void (this.#lastFailure = reason);
    this.#select({ exclude, onEmptyPool, timeLimitMs }, (selection) => this.#selected(selection, exclude));
  }

  /** Replaces the selection of a backup, if one is pending. */
  #select(options: SelectOptions, onResult: (selection: Selection) => void): void {
    const { poolHandle, selector } = this.#options;
    this.#selection?.cancel();
    const preferred = this.#preferred.find(({ elementId }) => !options.exclude.has(elementId));
    if (preferred === undefined) this.#selection = selector.select(poolHandle, onResult, options);
    else onResult({ ok: true, element: preferred });
  }

  #tryBackupIn(delayMs: number): void {
    this.#backupTimer = this.#options.host.setTimer(delayMs, () => {
      this.#tryBackupIn(backupIntervalMs);
      if (this.#attempts.areAllSilentFor(backupIntervalMs / 2)) this.#tryBackup();
    });
  }

  #tryBackup(): void {
    const exclude = this.#excluded(this.#attempts.elementIds);
    this.#select({ exclude, isBackup: true, timeLimitMs: this.#timeLimitMs }, (selection) => {
      if (!selection.ok || exclude.has(selection.element.elementId)) return;
      const { elementId, userTransport: transport } = selection.element;
      if (transport.protocol === 'sctp' || transport.protocol === 'tcp')
        this.#attempts.add({ elementId, transport });
    });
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
    const { host } = this.#options;
    if (userTransport.protocol !== 'sctp' && userTransport.protocol !== 'tcp') {
      host.log('warn', 'element has no transport for sessions', {
        elementId,
        protocol: userTransport.protocol,
      });
      this.avoid(elementId);
      this.#retryTimer = host.setTimer(0, () => this.#next()); // not at once: a pool of such elements would nest calls without end
      return;
    }
    this.#attempts.add({ elementId, transport: userTransport });
  }

  #endRound(): void {
    if (this.#isPoolIncompatible) {
      this.stop();
      this.#owner.onGivenUp('no-element');
      return;
    }
    const { host, retryDelayMs } = this.#options;
    const limitMs = this.#owner.spared?.() === undefined ? Infinity : maxSparingDelayMs;
    const delayMs = withJitterMs(
      Math.min(limitMs, backOffMs(retryDelayMs, this.#roundsWithoutSuccess++)),
      host,
    );
    host.log('info', 'no element to connect to, waiting', { reason: this.#lastFailure, delayMs });
    this.#retryTimer = host.setTimer(delayMs, () => {
      this.#avoided.clear();
      this.#incompatible.clear();
      this.#next();
    });
  }

  #forgetOldFailures(): void {
    const sinceMs = this.#options.host.nowMs() - this.#options.avoidFailedElementMs;
    for (const [elementId, failedAtMs] of this.#avoided) {
      if (failedAtMs <= sinceMs) this.#avoided.delete(elementId);
    }
  }
}
