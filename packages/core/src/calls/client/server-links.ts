import type { SessionElement } from '../../session/element-connection.ts';
import type { SelectedElement } from '../../session/element-selector.ts';
import type { FailoverReason } from '../../session/session-handler.ts';
import { sessionDefaults } from '../../session/session-options.ts';
import type { CallClientOptions } from './client-options.ts';
import { ServerLink } from './server-link.ts';
import type { LinkOwner, SoleSession } from './server-link.ts';

/** How long a server is avoided that has closed or refused its connection: until the pool user's cache no longer lists it. */
const avoidLeftServerMs = 2_000;
const nobody: ReadonlySet<number> = new Set();

/** Reasons to leave a server that mean that it has failed, perhaps through a call. */
export const suspicious: ReadonlySet<FailoverReason> = new Set(['lost', 'aborted', 'silent']);

/** Hears of the links that sessions share. */
export interface LinksObserver {
  onReady(link: ServerLink): void;
  onLeft(): void;
  /** One that had left is down. */
  onGone(): void;
  /** While false, links to servers that leave stay open, and so those servers wait. */
  letsServersGo(): boolean;
}

/** A client's connections: one to each server that it uses, however many sessions there are. */
export class ServerLinks {
  readonly #options: CallClientOptions;
  readonly #observer: LinksObserver;
  /** With the number of a call it makes the call's key. */
  readonly #clientName: string;
  /** All that are not down. */
  readonly #all = new Set<ServerLink>();
  readonly #usable = new Map<number, ServerLink>();
  /** Shared ones that take no further sessions. No link is both here and in `#usable`. */
  readonly #leaving = new Set<ServerLink>();
  /** Until when, by the identifier of the server. */
  readonly #avoided = new Map<number, number>();
  #onClosed: (() => void) | undefined;

  readonly #ofShared: LinkOwner = {
    onReady: (link) => {
      this.#avoided.delete(link.element.elementId);
      this.#observer.onReady(link);
    },
    onLeft: (link, reason) => this.#onLeft(link, reason),
    onDetached: ({ leftFor }) => leftFor === undefined || this.closeLeft(),
    onDown: (link) => this.#onDown(link),
  };

  readonly #ofSole: LinkOwner = {
    onReady: () => undefined,
    onLeft: (link, reason) => this.#noteFailure(link, reason),
    onDetached: (link) => link.close(),
    onDown: (link) => this.#onDown(link),
  };

  constructor(options: CallClientOptions, observer: LinksObserver) {
    this.#options = options;
    this.#observer = observer;
    this.#clientName = Array.from({ length: 4 }, () =>
      options.host.randomUint32().toString(16).padStart(8, '0'),
    ).join('');
  }

  /** Those that take sessions, by the identifier of their server. */
  get usable(): ReadonlyMap<number, ServerLink> {
    return this.#usable;
  }

  get isClosed(): boolean {
    return this.#onClosed !== undefined;
  }

  /** Connects unless there is a link. @returns undefined for a server whose transport has no sessions */
  linkTo({ elementId, userTransport: transport }: SelectedElement): ServerLink | undefined {
    if (transport.protocol !== 'sctp' && transport.protocol !== 'tcp') return undefined;
    const link = this.#usable.get(elementId) ?? this.#connect(this.#ofShared, { elementId, transport });
    this.#usable.set(elementId, link);
    return link;
  }

  /** It closes when its session goes. */
  soleLinkTo(element: SessionElement, sole: SoleSession): ServerLink {
    return this.#connect(this.#ofSole, element, sole);
  }

  /** Servers not to select. */
  excluded(tried: readonly number[], avoidsFailed: boolean): ReadonlySet<number> {
    if (tried.length === 0 && this.#avoided.size === 0) return nobody;
    const nowMs = this.#options.host.nowMs();
    for (const [elementId, untilMs] of this.#avoided) if (untilMs <= nowMs) this.#avoided.delete(elementId);
    return new Set(avoidsFailed ? [...tried, ...this.#avoided.keys()] : tried);
  }

  /** Lets the servers go that leave and have none of this client's sessions. */
  closeLeft(): void {
    if (!this.#observer.letsServersGo()) return;
    for (const link of this.#leaving) if (link.sessions.size === 0) link.close();
  }

  /** Closes the sessions on them too. @param onClosed all are down */
  close(onClosed: () => void): void {
    this.#onClosed = onClosed;
    for (const link of this.#all) {
      for (const session of link.sessions.values()) session.close();
      link.close();
    }
    if (this.#all.size === 0) onClosed();
  }

  #connect(owner: LinkOwner, element: SessionElement, sole?: SoleSession): ServerLink {
    const link = new ServerLink(this.#options, this.#clientName, owner, element, sole);
    this.#all.add(link);
    return link;
  }

  #onLeft(link: ServerLink, reason: FailoverReason): void {
    if (this.isClosed) return;
    const { elementId } = link.element;
    if (!this.#noteFailure(link, reason)) this.#avoid(elementId, avoidLeftServerMs);
    this.#options.host.log('info', 'failover', { elementId, reason, calls: link.openCalls });
    this.#usable.delete(elementId);
    this.#leaving.add(link);
    this.#observer.onLeft();
    this.closeLeft();
  }

  /** @returns whether the server has failed */
  #noteFailure({ element: { elementId }, denial }: ServerLink, reason: FailoverReason): boolean {
    if (this.isClosed || !suspicious.has(reason) || denial !== undefined) return false;
    this.#options.selector.reportFailure(this.#options.poolHandle, elementId);
    this.#avoid(elementId, sessionDefaults.avoidFailedElementMs);
    return true;
  }

  #avoid(elementId: number, forMs: number): void {
    this.#avoided.set(elementId, this.#options.host.nowMs() + forMs);
  }

  #onDown(link: ServerLink): void {
    this.#all.delete(link);
    if (this.#leaving.delete(link)) this.#observer.onGone();
    if (this.#all.size === 0) this.#onClosed?.();
  }
}
