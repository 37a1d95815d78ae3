import type { SessionElement } from '../session/element-connection.ts';
import type { FailoverCompleted, FailoverReason } from '../session/session-handler.ts';
import { sessionDefaults } from '../session/session-options.ts';
import type { SessionEngineOptions } from '../session/session-options.ts';
import { CallSession } from './call-session.ts';
import type { SavedSession } from './call-session.ts';
import { KeyRenewal } from './key-renewal.ts';
import type { CallObserver, CallOrder, PendingCall } from './pending-call.ts';
import { ServerLink } from './server-link.ts';
import type { SoleSession } from './server-link.ts';
import { suspicious } from './server-search.ts';

export interface CallClientOptions extends Pick<
  SessionEngineOptions,
  'host' | 'poolHandle' | 'selector' | 'connectElement' | 'profile' | 'connectTimeoutMs'
> {
  /** A server that has calls to answer and sends nothing for this time is replaced. */
  readonly silenceTimeoutMs: number;
  /** A session stays at its server until it is closed. Default: an idle one is released. */
  readonly holdsIdleSessions?: boolean;
  /** A session, or a call without one, continues at another server. */
  readonly onFailover?: ((event: FailoverCompleted) => void) | undefined;
}

/** How long a server is avoided that has closed or refused its connection: until the pool user's cache no longer lists it. */
const avoidLeftServerMs = 2_000;
const nobody: ReadonlySet<number> = new Set();

/** The client of a pool that serves calls. It has one connection to each server that it uses, however many sessions there are. */
export class CallClient {
  readonly options: CallClientOptions;
  /** With the number of a call it makes the call's key. */
  readonly name: string;
  readonly renewal = new KeyRenewal(this);
  /** Sessions with calls and without a server. */
  readonly searching = new Set<CallSession>();
  /** Those that take sessions, by the identifier of their server. */
  readonly usable = new Map<number, ServerLink>();
  /** As the newest connection has listed them. */
  methods: readonly string[] | undefined;
  /** All that are not down. */
  readonly #links = new Set<ServerLink>();
  readonly #leaving = new Set<ServerLink>();
  /** Until when, by the identifier of the server. */
  readonly #avoided = new Map<number, number>();
  #lastId = 0;
  #onClosed: (() => void) | undefined;

  constructor(options: CallClientOptions) {
    this.options = options;
    this.name = Array.from({ length: 4 }, () =>
      options.host.randomUint32().toString(16).padStart(8, '0'),
    ).join('');
  }

  get isClosed(): boolean {
    return this.#onClosed !== undefined;
  }

  /** A new session, or one that was saved. It needs no server until its first call. */
  session(from?: SavedSession): CallSession {
    return new CallSession(this, true, from);
  }

  /** A call without a session, to the server that the pool's policy selects. */
  call(order: CallOrder, observer: CallObserver): PendingCall {
    return new CallSession(this, false).call(order, observer);
  }

  /** Calls without an answer fail. To be called once. @param onClosed all connections are down */
  close(onClosed: () => void): void {
    this.#onClosed = onClosed;
    this.renewal.stop();
    for (const session of this.searching) session.close();
    for (const link of this.#links) {
      for (const session of link.sessions.values()) session.close();
      link.close();
    }
    if (this.#links.size === 0) onClosed();
  }

  /** For calls, and for sessions at a server. */
  nextId(): number {
    return ++this.#lastId;
  }

  /** Servers not to select. */
  excluded(tried: readonly number[], avoidsFailed: boolean): ReadonlySet<number> {
    if (tried.length === 0 && this.#avoided.size === 0) return nobody;
    const nowMs = this.options.host.nowMs();
    for (const [elementId, untilMs] of this.#avoided) if (untilMs <= nowMs) this.#avoided.delete(elementId);
    return new Set(avoidsFailed ? [...tried, ...this.#avoided.keys()] : tried);
  }

  linkTo(element: SessionElement): ServerLink {
    const link = this.usable.get(element.elementId) ?? this.connect(element);
    this.usable.set(element.elementId, link);
    return link;
  }

  connect(element: SessionElement, sole?: SoleSession): ServerLink {
    const link = new ServerLink(this, element, sole);
    this.#links.add(link);
    return link;
  }

  onLinkReady(link: ServerLink): void {
    if (!link.isShared) return;
    this.methods = link.welcome?.methods;
    this.#avoided.delete(link.element.elementId);
    this.renewal.onServer(link);
  }

  onLinkLeft(link: ServerLink, reason: FailoverReason): void {
    if (this.isClosed) return;
    const { host, selector, poolHandle } = this.options;
    const { elementId } = link.element;
    const hasFailed = suspicious.has(reason) && link.denial === undefined;
    if (hasFailed) selector.reportFailure(poolHandle, elementId);
    if (hasFailed || link.isShared)
      this.#avoided.set(
        elementId,
        host.nowMs() + (hasFailed ? sessionDefaults.avoidFailedElementMs : avoidLeftServerMs),
      );
    if (!link.isShared) return;
    host.log('info', 'failover', { elementId, reason, calls: link.calls.size });
    this.usable.delete(elementId);
    this.#leaving.add(link);
    this.renewal.onServerLeft();
    this.closeLeftLinks();
  }

  /** A server that leaves waits for this, so a rolling restart does not overtake the renewal of cookies. */
  closeLeftLinks(): void {
    if (this.renewal.isBusy) return;
    for (const link of this.#leaving) if (link.sessions.size === 0) link.close();
  }

  onLinkDown(link: ServerLink): void {
    this.#links.delete(link);
    // Sessions that were busy there have the key of that server.
    if (this.#leaving.delete(link) && !this.renewal.isBusy) this.renewal.onServerLeft();
    if (this.#links.size === 0) this.#onClosed?.();
  }
}
