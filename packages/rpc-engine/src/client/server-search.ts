import { backOffMs, withJitterMs } from '@rserpool/pool-engine';
import type { FailoverReason, SelectedElement, Timer } from '@rserpool/pool-engine';
import { callFailures } from '../call-failures.ts';
import type { CallOrder } from './call-order.ts';
import type { ClientParts, Refusal, Searcher } from './client-parts.ts';
import { greetingMs } from './server-choice.ts';
import type { ServerLink } from './server-link.ts';
import { suspicious } from './server-links.ts';

/** Pause when no server is left to try. It doubles, and is shortened at random by up to half. Callers wait for seconds, not for minutes. */
const retryDelayMs = { min: 100, max: 1_000 };

const oldServer: Refusal = {
  code: callFailures.oldServer,
  text: 'the servers are too old for this client. Upgrade them.',
};

const { stateRefused } = callFailures;
const refusals = new Map<string, Refusal>([
  [
    'overloaded',
    {
      code: callFailures.overloaded,
      text: 'all servers that were tried are overloaded, or could not answer before the timeout. Retry with backoff, or add servers.',
    },
  ],
  [
    'expired',
    { code: callFailures.tokenExpired, text: 'the session token has expired. Start a new session.' },
  ],
  [
    'no-state',
    {
      code: callFailures.noState,
      text: 'these servers serve an object, so they keep no session state. Call them without a session token, or serve a class.',
    },
  ],
  [
    'unknown-key',
    {
      code: stateRefused,
      text: 'the session cannot be decrypted. Check for a key rotation, and compare RSERPOOL_KEY or the credentials of the servers: they have another key for its state',
    },
  ],
  [
    'forged',
    {
      code: stateRefused,
      text: 'the session state was altered, or belongs to another pool or state key. Start a new session.',
    },
  ],
  [
    'malformed',
    {
      code: stateRefused,
      text: "the session token is malformed. Pass the unchanged result of 'save()', or start a new session.",
    },
  ],
  [
    'unknown-version',
    {
      code: stateRefused,
      text: 'the session state was written by a newer release of rserpool. Upgrade the servers.',
    },
  ],
]);

/**
 * Looks for a server for a session, until one has answered. Each round tries every server once. If some of them refuse and none accepts, the
 * call fails, as it does when the budget for retries is spent. If there are none, it waits.
 */
export class ServerSearch {
  readonly #client: ClientParts;
  readonly #session: Searcher;
  #tried: number[] = [];
  #refusal: Refusal | undefined;
  #isFinal = false;
  #rounds = 0;
  /** For a selection, or for the next round. */
  #waiting: Timer | undefined;
  /** Runs while the session is attached to a link that has not greeted. */
  #review: Timer | undefined;
  /** Of the call that needs a server. */
  #method = '';
  #order: CallOrder | undefined;
  /** The time that this call had left when its search began. */
  #timeLimitMs = Infinity;
  /** The first round in which it may wait for a shared lookup. */
  #firstPacedRound = 0;
  #lastReason: FailoverReason | undefined;
  /** The server that had the session before. */
  #left: { readonly link: ServerLink; readonly reason: FailoverReason } | undefined;
  /** The session's last link, if the client has retired that, until the search has tried to return to its server. */
  #retiredHome: ServerLink | undefined;
  #startedAtMs: number | undefined;

  constructor(client: ClientParts, session: Searcher) {
    const { home: link } = session;
    this.#client = client;
    this.#session = session;
    client.retries.earn('search');
    if (link?.takesSessions === false) this.#left = { link, reason: link.leftFor ?? 'closed' };
    if (link?.isRetired === true) this.#retiredHome = link;
  }

  get isWaiting(): boolean {
    return this.#waiting !== undefined;
  }

  /** Once a server has refused the session: all that this round has tried. */
  get refusing(): readonly number[] {
    return this.#refusal === undefined ? [] : this.#tried;
  }

  get obstacle(): string | undefined {
    if (this.#lastReason === 'requested')
      return "the pool's servers do not understand calls. Start them with 'serve', or check the pool name";
    if (this.#lastReason !== 'rejected') return undefined;
    if (this.#isOverloaded) return 'the servers that were tried are overloaded';
    return "the servers reject this session. Check their 'maxSessions' and RSERPOOL_KEY: they are at capacity, or have another key for its state";
  }

  /** Goes on, unless it waits for something. */
  start(method: string, order: CallOrder): void {
    if (this.isWaiting) return;
    const client = this.#client;
    this.#method = method;
    if (order !== this.#order) {
      this.#order = order;
      this.#timeLimitMs = (order.deadlineMs ?? Infinity) - client.options.host.nowMs();
      this.#firstPacedRound = order.hasSignal === true ? this.#rounds + 1 : 0;
    }
    // Before a call waits, or fails for its state, servers that have failed get another chance.
    const exclude = this.#excluded(this.#isOverloaded || (this.#rounds === 0 && this.#refusal === undefined));
    if (this.#left !== undefined) this.#startedAtMs ??= client.options.host.nowMs();
    if (this.#retiredHome !== undefined) return this.#returnHome(this.#retiredHome, exclude);
    const card = this.#left?.link.isRetired === false ? this.#left.link.recommended : [];
    const recommended = card.find(({ elementId }) => !exclude.has(elementId));
    const preferred = recommended ?? (this.#left && client.renewal.takeSpare(exclude));
    if (this.#isFinal || (this.#isOverloaded && !client.retries.spend())) this.#endRound();
    else if (preferred !== undefined) this.#try(preferred, exclude);
    else {
      const selection = this.#select(exclude, (element) => {
        this.#wait(undefined);
        if (element === undefined) this.#tryExpired(exclude);
        else this.#try(this.#successorBeside(element, exclude) ?? element, exclude);
      });
      if (selection !== undefined) this.#wait(selection);
    }
  }

  stop(): void {
    this.#review?.cancel();
    this.#waiting?.cancel();
    this.#wait(undefined);
  }

  onLeft(link: ServerLink, reason: FailoverReason, hasWorked: boolean): void {
    this.#review?.cancel();
    // A server that an idle session has lost can be back by its next call, and may be the only one with its key.
    if (this.#session.openCalls > 0 || link.leftFor === undefined) this.#tried.push(link.element.elementId);
    this.#lastReason = reason;
    this.#retiredHome = undefined;
    if (link.denial !== undefined) this.#refusal ??= { code: 'access-denied', text: link.denial };
    if (link.isOutdated) this.#refusal ??= oldServer;
    if (hasWorked) this.#left = { link, reason };
  }

  /** This round does not try these servers. */
  skip(elementIds: readonly number[]): void {
    this.#tried = [...new Set([...this.#tried, ...elementIds])];
  }

  /** @param isToken anybody can make up one, and must not keep the whole pool busy with it */
  onRefusal(reason: string, isToken: boolean): void {
    if (reason === 'moved') return;
    this.#isFinal = isToken && ['expired', 'forged', 'malformed'].includes(reason);
    if (reason === 'overloaded' && !this.#isOverloaded) this.#client.retries.earn('refusal');
    // A server without room may have the key: the application must not take the state for lost.
    if (this.#isFinal || !this.#isOverloaded)
      this.#refusal = refusals.get(reason) ?? {
        code: callFailures.failed,
        text: `the server could not create the session state: ${reason}`,
      };
  }

  /** The call that was refused has ended. The next one may fare better. */
  forgetRefusal(): void {
    if (this.#refusal === undefined || this.#isFinal) return;
    this.#refusal = undefined;
    this.#tried = [];
  }

  onArrived({ element: to }: ServerLink, cookieEchoed: boolean): void {
    this.#review?.cancel();
    if (this.#left === undefined) return;
    const { host, onFailover } = this.#client.options;
    const { link, reason } = this.#left;
    const tookMs = host.nowMs() - (this.#startedAtMs ?? host.nowMs());
    this.#left = this.#startedAtMs = undefined;
    if (link.isRetired && link.element.elementId === to.elementId) return;
    onFailover?.({ from: link.element, to, reason, tookMs, cookieEchoed, undelivered: [], notResent: [] });
  }

  /** The last server may have gone with its machine, and others with it. */
  get #followsFailure(): boolean {
    const reason = this.#lastReason ?? this.#left?.reason;
    return reason !== undefined && suspicious.has(reason);
  }

  get #isOverloaded(): boolean {
    return this.#refusal?.code === callFailures.overloaded;
  }

  #excluded(avoidsDoubtful: boolean): ReadonlySet<number> {
    const { links, retries } = this.#client;
    const { spared } = this.#session;
    const barred = spared.length === 0 ? this.#tried : [...this.#tried, ...spared];
    const skipsOverdue = avoidsDoubtful && this.#followsFailure;
    // The last retries go to servers that may have room.
    const skipsFull = this.#isOverloaded && retries.isLow;
    if (!skipsOverdue && !skipsFull) return links.excluded(barred, avoidsDoubtful);
    const skipped = [...links.usable].flatMap(([elementId, { isOverdue, record }]) =>
      (skipsOverdue && isOverdue) || (skipsFull && record.isFull) ? elementId : [],
    );
    return links.excluded([...barred, ...skipped], avoidsDoubtful);
  }

  /** @returns undefined if the selection has ended already */
  #select(exclude: ReadonlySet<number>, onEnd: (element?: SelectedElement) => void): Timer | undefined {
    const { selector, poolHandle } = this.#client.options;
    // A refused call fails fast, and a ready link can serve a call although no registrar lists its server.
    const mayWait =
      this.#rounds >= this.#firstPacedRound && this.#refusal === undefined && !this.#client.links.hasReady;
    const asked = { isOver: false };
    const selection = selector.select(
      poolHandle,
      (selected) => {
        asked.isOver = true;
        onEnd(selected.ok && !exclude.has(selected.element.elementId) ? selected.element : undefined);
      },
      { exclude, timeLimitMs: mayWait ? this.#timeLimitMs : 0 },
    );
    return asked.isOver ? undefined : selection;
  }

  /**
   * Returns to the session's server, or else to one that it has recommended. The client has not watched them during its pause, so it takes only
   * one that a registrar still lists: a new client would not wait for any other.
   */
  #returnHome(home: ServerLink, exclude: ReadonlySet<number>): void {
    const { links, options } = this.#client;
    this.#retiredHome = undefined;
    const asked = { isOver: false };
    const listing = options.selector.listAll?.(options.poolHandle, (listed) => {
      asked.isOver = true;
      this.#wait(undefined);
      const [element] = [home.element, ...home.recommended].flatMap(({ elementId }) =>
        exclude.has(elementId) ? [] : listed.filter((other) => other.elementId === elementId),
      );
      const link = element && links.linkTo(element);
      if (link === undefined) this.#session.pump();
      else this.#settleOn(link, exclude);
    });
    if (!asked.isOver) this.#wait(listing);
  }

  /** The policy cannot tell equally busy servers apart by their sessions. */
  #successorBeside(
    { elementId }: SelectedElement,
    exclude: ReadonlySet<number>,
  ): SelectedElement | undefined {
    const { successor } = this.#session;
    if (successor === undefined || exclude.has(successor)) return undefined;
    return this.#client.links.ranking
      ?.equalsOf(elementId)
      .find(({ element }) => element.elementId === successor)?.element;
  }

  #try(element: SelectedElement, exclude: ReadonlySet<number>): void {
    const link = this.#client.links.linkTo(element);
    if (link !== undefined) return this.#propose(link, exclude);
    this.#tried.push(element.elementId);
    this.#session.pump();
  }

  #propose(proposed: ServerLink, exclude: ReadonlySet<number>): void {
    const { choice } = this.#client;
    const { home } = this.#session;
    const isHandover = this.#lastReason === 'closed' && home?.takesSessions === true;
    const giver = isHandover && !this.#session.spared.includes(home.element.elementId) ? home : undefined;
    this.#settleOn(choice.choose(proposed, this.#method, exclude, giver), exclude);
  }

  #settleOn(link: ServerLink, exclude: ReadonlySet<number>): void {
    if (!link.isReady) this.#scheduleReview(link, exclude);
    this.#session.onFound(link);
  }

  /** Reconsiders the link when it is slow to greet, or as soon as its server's machine refuses it. */
  #scheduleReview(link: ServerLink, exclude: ReadonlySet<number>): void {
    const review = (): void => this.#reconsider(link);
    const isLastChoice = exclude.has(link.element.elementId);
    const timer = this.#client.options.host.setTimer(
      link.isRefused && !isLastChoice ? 0 : greetingMs,
      review,
    );
    link.refusalListeners.add(review);
    this.#review = {
      cancel() {
        timer.cancel();
        link.refusalListeners.delete(review);
      },
    };
  }

  /**
   * Moves the session off a link that has not greeted, if another server is more promising. The link goes on connecting. If its server's machine has
   * refused it, or if it is overdue after a failure, the policy is asked again even if the program has named that server.
   */
  #reconsider(link: ServerLink): void {
    this.#review?.cancel();
    if (link.isReady) return;
    const refused = [...this.#client.links.usable].flatMap(([elementId, other]) =>
      other.isRefused ? elementId : [],
    );
    const exclude = new Set([...this.#excluded(true), ...refused]);
    if (!exclude.has(link.element.elementId)) return this.#propose(link, exclude);
    const selection = this.#select(exclude, (element) => {
      if (!link.isReady) this.#propose((element && this.#client.links.linkTo(element)) ?? link, exclude);
    });
    if (selection !== undefined) this.#review = selection;
  }

  /** Registrars offer no expired server, since nobody can connect to it. An open connection still works, and is better than none. */
  #tryExpired(exclude: ReadonlySet<number>): void {
    const links = this.#client.links.open.filter(
      (link) => link.hasExpired && !exclude.has(link.element.elementId),
    );
    const [link] = links.sort((one, other) => one.sessions.size - other.sessions.size);
    if (link === undefined) this.#endRound();
    else this.#session.onFound(link);
  }

  #endRound(): void {
    if (this.#refusal !== undefined) {
      this.#session.onRefused(this.#refusal);
      return;
    }
    const { host } = this.#client.options;
    const timer = host.setTimer(withJitterMs(backOffMs(retryDelayMs, this.#rounds++), host), () => {
      this.#tried = this.#rounds === 1 ? (this.#session.fullServers?.worse ?? []) : [];
      this.#wait(undefined);
      this.#session.pump();
    });
    this.#wait(timer);
  }

  #wait(timer: Timer | undefined): void {
    if (timer !== undefined || this.isWaiting) this.#client.setSearching(this.#session, timer !== undefined);
    this.#waiting = timer;
  }
}
