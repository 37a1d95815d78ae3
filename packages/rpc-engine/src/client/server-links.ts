import type { FailoverReason, Ranking, SelectedElement, Timer } from '@rserpool/pool-engine';
import type { CallClientOptions } from './client-options.ts';
import { KeyAgreement } from './key-agreement.ts';
import { ServerLink } from './server-link.ts';
import type { LinkOwner } from './server-link.ts';

/** How long a server is avoided that has closed or refused its connection: until the pool user's cache no longer lists it. */
const avoidLeftServerMs = 2_000;
/** A failed server is tried again so early that the attempt ends while the pool user still avoids it. No call has to find out. */
const reconnectMs = 15_000;
/**
 * A client that has sent no call for this time closes its idle links. It is between the common periods of 30 and 60 s, so that a periodic caller
 * either always keeps its links, or saves their heartbeats for a while.
 */
const quietAfterMs = 45_000;
/** How often a quiet client looks again at the links that were busy or new. */
const quietReviewMs = 5_000;
const nobody: ReadonlySet<number> = new Set();

/** Reasons to leave a server that mean that it has failed, perhaps through a call. */
export const suspicious: ReadonlySet<FailoverReason> = new Set(['lost', 'aborted', 'silent']);

/** Hears of a client's links. */
export interface LinksObserver {
  onReady(link: ServerLink): void;
  onLeft(): void;
  /** One that had left or was retired is down. */
  onGone(): void;
  /** While false, links to servers that leave stay open, and so those servers wait. */
  letsServersGo(): boolean;
}

/**
 * A client's connections: one to each server that it uses, however many sessions there are.
 *
 * A client that has sent no call for {@link quietAfterMs} is quiet, and retires the links without sessions. Only the client closes, and only
 * such links, so no call can cross a close. While it sends any calls, it keeps all links, since each would soon be opened again.
 *
 * The last link stays open as the standby. Through it, the client hears of a key rotation in time to renew its idle sessions, and its server
 * remains a last resort. The next call still gets a new connection, so that it never waits for one that has just died.
 */
export class ServerLinks {
  readonly #options: CallClientOptions;
  readonly #observer: LinksObserver;
  readonly #keyAgreement: KeyAgreement;
  /** With the number of a call it makes the call's key. */
  readonly #clientName: string;
  /** All that are not down. */
  readonly #all = new Set<ServerLink>();
  readonly #usable = new Map<number, ServerLink>();
  /** Those that take no further sessions. No link is both here and in `#usable`. */
  readonly #leaving = new Set<ServerLink>();
  /** Retired and ready, and neither in `#usable` nor in `#leaving`. It is closed when another link is ready. */
  #standby: ServerLink | undefined;
  /** By the identifier of the server. */
  readonly #reconnections = new Map<number, Timer>();
  /** For each ready link in `#usable`, and the standby: tells the pool user that it has left. */
  readonly #notedConnections = new Map<ServerLink, () => void>();
  /** The business card of the last link that has ended with one. */
  #lastRecommended: ServerLink['recommended'] = [];
  #lastReadyAtMs = -Infinity;
  #lastCallAtMs = -Infinity;
  /** Runs while `#usable` has a link. */
  #quietTimer: Timer | undefined;
  #onClosed: (() => void) | undefined;

  readonly #owner: LinkOwner = {
    onReady: (link) => {
      const { elementId } = link.element;
      if (this.ranking?.avoided.has(elementId) === true) this.ranking.avoid(elementId, 0);
      this.#noteConnection(link);
      this.#keyAgreement.check(link, this.#usable.values());
      this.#observer.onReady(link);
      if (link.takesSessions) this.#closeStandby();
    },
    onCallSent: (nowMs) => (this.#lastCallAtMs = nowMs),
    onLeft: (link, reason) => this.#onLeft(link, reason),
    onDetached: ({ leftFor }) => leftFor === undefined || this.closeLeft(),
    onDown: (link) => this.#onDown(link),
    isRecommended: (elementId) => this.#isRecommended(elementId),
  };

  constructor(options: CallClientOptions, observer: LinksObserver) {
    this.#options = options;
    this.#observer = observer;
    this.#keyAgreement = new KeyAgreement(options.host);
    this.#clientName = Array.from({ length: 4 }, () =>
      options.host.randomUint32().toString(16).padStart(8, '0'),
    ).join('');
  }

  /** Those that take sessions, by the identifier of their server. */
  get usable(): ReadonlyMap<number, ServerLink> {
    return this.#usable;
  }

  /** The standby, and then the usable ones. */
  get open(): ServerLink[] {
    const usable = [...this.#usable.values()];
    return this.#standby === undefined ? usable : [this.#standby, ...usable];
  }

  get hasReady(): boolean {
    for (const link of this.#usable.values()) if (link.isReady) return true;
    return false;
  }

  get ranking(): Ranking | undefined {
    return this.#options.selector.rankingOf?.(this.#options.poolHandle);
  }

  /** When the last link left that had been ready. */
  get lastReadyAtMs(): number {
    return this.#lastReadyAtMs;
  }

  get isClosed(): boolean {
    return this.#onClosed !== undefined;
  }

  /** Connects unless there is a link. @returns undefined for a server whose transport has no sessions */
  linkTo({ elementId, userTransport: transport }: SelectedElement): ServerLink | undefined {
    if (transport.protocol !== 'sctp' && transport.protocol !== 'tcp') return undefined;
    const link =
      this.#usable.get(elementId) ??
      new ServerLink(this.#options, this.#clientName, this.#owner, { elementId, transport });
    this.#all.add(link);
    this.#usable.set(elementId, link);
    if (this.#quietTimer === undefined) this.#reviewIn(quietAfterMs);
    return link;
  }

  /** The link on which a session can return to its last server without a search. */
  linkBackTo(home: ServerLink): ServerLink | undefined {
    if (home.takesSessions) return home;
    const reopened = home.isRetired ? this.#usable.get(home.element.elementId) : undefined;
    return reopened?.isReady === true ? reopened : undefined;
  }

  /** Servers not to select. */
  excluded(tried: readonly number[], avoidsFailed: boolean): ReadonlySet<number> {
    const avoided = (avoidsFailed ? this.ranking?.avoided : undefined) ?? nobody;
    return tried.length === 0 ? avoided : new Set([...tried, ...avoided]);
  }

  /** Lets the servers go that leave and have none of this client's sessions. */
  closeLeft(): void {
    if (!this.#observer.letsServersGo()) return;
    for (const link of this.#leaving) if (link.sessions.size === 0) link.close();
  }

  /** Closes all that are open. None may have a session. */
  closeOpen(): void {
    this.#closeStandby();
    for (const link of this.open) link.close();
  }

  /** Closes the sessions on them too. @param onClosed all are down */
  close(onClosed: () => void): void {
    this.#onClosed = onClosed;
    this.#quietTimer?.cancel();
    for (const timer of this.#reconnections.values()) timer.cancel();
    for (const link of this.#all) {
      for (const session of link.sessions.values()) session.close();
      link.close();
    }
    if (this.#all.size === 0) onClosed();
  }

  get #untilQuietMs(): number {
    return this.#lastCallAtMs + quietAfterMs - this.#options.host.nowMs();
  }

  #reviewIn(delayMs: number): void {
    this.#quietTimer = this.#options.host.setTimer(delayMs, () => {
      this.#quietTimer = undefined;
      if (this.#untilQuietMs <= 0) this.#retireIdle();
      if (this.#usable.size > 0) this.#reviewIn(Math.max(quietReviewMs, this.#untilQuietMs));
    });
    this.#quietTimer.unref?.(); // the client inside a `handler` is never closed
  }

  /** A new link may be part of a search that has sent no call yet. One to an expired server could not be opened again. */
  #retireIdle(): void {
    const { host } = this.#options;
    const idle = [...this.#usable.values()].filter(
      (link) => link.isReady && link.sessions.size === 0 && link.ageMs >= quietAfterMs && !link.hasExpired,
    );
    if (idle.length === 0) return;
    host.log('debug', 'idle connections retired', { connections: idle.length });
    for (const link of idle) {
      link.retire();
      this.#usable.delete(link.element.elementId);
    }
    // At random, or one server would have the standbys of all clients.
    if (!this.hasReady) this.#standby ??= idle[host.randomUint32() % idle.length];
    for (const link of idle) if (link !== this.#standby) this.#closeRetired(link);
  }

  /** It has sessions only after a renewal of their cookies, or as the last link to an expired server. */
  #closeStandby(): void {
    if (this.#standby?.sessions.size !== 0) return;
    this.#closeRetired(this.#standby);
    this.#standby = undefined;
  }

  #closeRetired(link: ServerLink): void {
    this.#forgetConnection(link);
    this.#leaving.add(link);
    link.close();
  }

  /** A link is ready again after each further welcome of its server. */
  #noteConnection(link: ServerLink): void {
    if (link.leftFor !== undefined || this.#notedConnections.has(link)) return;
    const { selector, poolHandle } = this.#options;
    const { elementId, transport } = link.element;
    const onLeft = selector.noteConnection?.(poolHandle, elementId, transport, link.connection);
    if (onLeft !== undefined) this.#notedConnections.set(link, onLeft);
  }

  #forgetConnection(link: ServerLink): void {
    this.#notedConnections.get(link)?.();
    this.#notedConnections.delete(link);
  }

  #onLeft(link: ServerLink, reason: FailoverReason): void {
    this.#forgetConnection(link);
    if (this.isClosed) return;
    const { elementId } = link.element;
    if (!this.#noteFailure(link, reason)) this.ranking?.avoid(elementId, avoidLeftServerMs);
    if (link.welcome !== undefined) this.#lastReadyAtMs = this.#options.host.nowMs();
    this.#options.host.log('info', 'failover', { elementId, reason, calls: link.openCalls });
    if (link === this.#standby) this.#standby = undefined;
    else this.#usable.delete(elementId);
    this.#leaving.add(link);
    this.#observer.onLeft();
    this.closeLeft();
  }

  /** @returns whether the server has failed */
  #noteFailure(link: ServerLink, reason: FailoverReason): boolean {
    if (!suspicious.has(reason) || link.denial !== undefined) return false;
    const { elementId } = link.element;
    this.#options.selector.reportFailure(this.#options.poolHandle, elementId, link.failureFor(reason));
    this.#reconnections.get(elementId)?.cancel();
    this.#reconnections.set(
      elementId,
      this.#options.host.setTimer(reconnectMs, () => this.#reconnect(elementId)),
    );
    return true;
  }

  #reconnect(elementId: number): void {
    this.#reconnections.delete(elementId);
    if (this.#untilQuietMs <= 0) return;
    this.#options.selector.listAll?.(this.#options.poolHandle, (elements) => {
      const listed = elements.find((element) => element.elementId === elementId);
      if (listed !== undefined && !this.isClosed) this.linkTo(listed);
    });
  }

  #isRecommended(elementId: number): boolean {
    const cards = [this.#lastRecommended, ...Array.from(this.#all, ({ recommended }) => recommended)];
    return cards.some((card) => card.some((element) => element.elementId === elementId));
  }

  #onDown(link: ServerLink): void {
    if (link.recommended.length > 0) this.#lastRecommended = link.recommended;
    this.#all.delete(link);
    if (this.#leaving.delete(link)) this.#observer.onGone();
    if (this.#all.size === 0) this.#onClosed?.();
  }
}
