import { TransportError } from '@rserpool/pool-engine';
import type { FailoverReason } from '@rserpool/pool-engine';
import { runInContext } from '@rserpool/pool-engine/internal';
import { callFailures, failureOf, noAnswerText } from '../call-failures.ts';
import { noStreamRoom, sealMethod } from '../call-messages.ts';
import type { Answer, Away, Received } from '../call-messages.ts';
import type { CallObserver, CallOrder, CallOutcome } from './call-order.ts';
import { CallQuarantine } from './call-quarantine.ts';
import { CallQueue } from './call-queue.ts';
import { cannotFinish } from './client-failures.ts';
import type { ClientParts, Refusal } from './client-parts.ts';
import { FullServers } from './full-servers.ts';
import type { HeldJournal } from './held-journal.ts';
import { HeldState } from './held-state.ts';
import type { SavedSession } from './held-state.ts';
import { PendingCall } from './pending-call.ts';
import type { CallOwner } from './pending-call.ts';
import type { ServerLink } from './server-link.ts';
import { suspicious } from './server-links.ts';
import { ServerSearch } from './server-search.ts';
import { keysOfToken } from './token-keys.ts';
import type { TokenKeys } from './token-keys.ts';

/** Beyond this many sessions on a connection, one is released as soon as it is idle. */
const maxHeldSessions = 2_000;
/** So many calls after a session was saved or continued bring a new token along, and so long it counts as new. `save` then sends nothing. */
const tokenAlong = { calls: 8, forMs: 100 };
const nobody: readonly number[] = [];

/**
 * The client's state machine of a session, or of a single call without one.
 *
 *     detached → attached → open       it goes back to `detached` when it is idle or loses its server; any phase can end in `closed`
 *
 * - `detached`: no server knows of it. It is only its cookie, and looks for a server while it has calls.
 * - `attached`: it has chosen a link, and has sent nothing there.
 * - `open`: the server has got its cookie.
 *
 * Each call changes the state once or not at all, however many servers fail meanwhile:
 *
 * - An answer counts when the cookie of its state is here. When the session leaves a server, answers without their cookie are forgotten.
 * - Each server gets the last cookie, and then all calls that are still open, oldest first.
 * - A call that is cancelled ends when the server has said whether that was in time.
 * - It holds a journal while its cookie names an unfinished call. A call with steps that the application has given up stays unfinished.
 */
export class CallSession implements CallOwner {
  successor: number | undefined;
  fullServers: FullServers | undefined;
  readonly client: ClientParts;
  readonly #isSession: boolean;
  /** The id of a named session. */
  readonly #name: string | undefined;
  #phase: 'detached' | 'attached' | 'open' | 'closed' = 'detached';
  /** Defined exactly while it is `attached` or `open`. */
  #link: ServerLink | undefined;
  /** Its name on that link, which is never used again. */
  #number = 0;
  /** Where it was last, and goes again if it can. */
  #home: ServerLink | undefined;
  /** Lasts from the first selection until a server answers a call. */
  #search: ServerSearch | undefined;
  /** Undefined until one of its calls is a suspect. */
  #quarantine: CallQuarantine | undefined;

  /** Some are at the server only in the phase `open`. */
  readonly #calls = new CallQueue();
  readonly #state: HeldState;
  #sealedBy: string | undefined;
  /** When a whole cookie came that was sealed after the last call. */
  #freshAtMs: number | undefined;
  /** Undefined until it has a token. Keys are then made of the client's name and the call's number. */
  #keys: TokenKeys | undefined;
  /** The name of the history that belongs to `#state`. */
  #history: string | undefined;
  #wasIdle = false;
  /** Observers may make and cancel calls. While this is set, the loop in `pump` is running or about to, and will see that. */
  #isPumping = false;

  constructor(client: ClientParts, isSession: boolean, from?: SavedSession, name?: string) {
    this.client = client;
    this.#name = name;
    this.#isSession = isSession;
    this.#state = new HeldState(from);
    if (from !== undefined) this.#onToken(from);
  }

  /** Number of calls that have not ended. */
  get openCalls(): number {
    return this.#calls.all.length;
  }

  /** Grows with each change of the state. */
  get stateNumber(): number {
    return this.#state.number;
  }

  /** The fingerprint of its cookie's key; undefined before the first cookie and once it is closed. */
  get sealedBy(): string | undefined {
    return this.#sealedBy;
  }

  get cookie(): Uint8Array | undefined {
    return this.#state.cookie;
  }

  /** What another client needs to go on from its present state, apart from a journal. */
  get saved(): SavedSession | undefined {
    return this.#state.toSaved(this.#history);
  }

  /** The journal of the session's unfinished call. */
  get journal(): HeldJournal | undefined {
    return this.#state.journal;
  }

  get home(): ServerLink | undefined {
    return this.#home;
  }

  get spared(): readonly number[] {
    return this.#quarantine?.spared ?? nobody;
  }

  /** For how long, in all, its calls have waited for the quarantine of one of them. */
  get heldMs(): number {
    return this.#quarantine?.heldMs ?? 0;
  }

  /** What its calls wait for, unless that is a registrar or a connection. */
  get obstacle(): string | undefined {
    if (this.#quarantine?.obstacle !== undefined) return this.#quarantine.obstacle;
    if (this.#link?.isReady === true) return noAnswerText(this.#link);
    return this.#search?.obstacle;
  }

  /**
   * Calls take effect one after the other. The method 'save' saves the session, unless a server has one of that name.
   * Call it in the observer's context.
   * @param repeats an earlier try of the same call
   */
  call(order: CallOrder, observer: CallObserver, repeats?: PendingCall): PendingCall {
    const call = new PendingCall(this.client.nextId(), this, order, observer, repeats);
    call.journal ??= this.client.shelf.copyFor(order);
    this.#calls.add(call);
    this.#quarantine?.onAdded(call);
    this.#wasIdle = false;
    if (this.#phase === 'closed' || this.client.isClosed) call.fail(callFailures.closed);
    else if (call.attemptsLeft <= 0) call.giveUp();
    else this.pump(call);
    return call;
  }

  /** Has its cookie sealed again: by its server, or else by this one. */
  renew(link: ServerLink, onEnd: () => void): void {
    if (this.#phase === 'detached' && link.leftFor === undefined) this.#attach(link);
    this.call({ method: sealMethod }, { onEnd });
  }

  /** Calls without an answer fail. */
  close(): void {
    const wasPumping = this.#isPumping;
    this.#isPumping = true;
    for (const call of [...this.#calls.all]) {
      if (call.phase !== 'queued') this.#link?.send({ type: 'cancel', id: call.id });
      call.fail(callFailures.closed);
    }
    this.#endSearch();
    this.#detach('soon');
    this.#phase = 'closed';
    this.#sealedBy = undefined;
    this.#isPumping = wasPumping;
    for (const call of [...this.#calls.all]) call.fail(callFailures.closed); // observers have made them meanwhile
  }

  /**
   * Sends what may be sent, and looks for a server if there is none.
   * @param current the call whose context is already active. Not entering it again saves time for most calls.
   */
  pump(current?: PendingCall): void {
    if (this.#isPumping || this.#phase === 'closed') return;
    this.#isPumping = true;
    while (this.#advanceNext(current));
    if (this.#state.journal !== undefined) this.#calls.hurryCancelled();
    this.#isPumping = false;
    if (this.openCalls > 0) return;
    this.#endSearch();
    const isOneTooMany = (this.#link?.sessions.size ?? 0) > maxHeldSessions;
    if (!this.#isSession || this.#phase === 'attached' || isOneTooMany) this.#detach('soon');
  }

  exempt(call: PendingCall): void {
    this.#calls.exempt(call);
    this.pump();
  }

  shelve({ order, journal }: PendingCall): void {
    if (journal !== undefined && this.#state.whole === undefined) this.client.shelf.put(order, journal);
  }

  end(call: PendingCall, outcome: CallOutcome): void {
    if (call.phase === 'ended') return;
    if (call === this.#calls.all[0]) this.#search?.forgetRefusal();
    this.#calls.remove(call);
    this.#quarantine?.onLeaving(call);
    if (!call.mustNotFinish) this.shelve(call);
    else if (call.journal !== undefined) this.client.shelf.resize(call.order, call.journal);
    call.observer.onEnd(outcome);
    this.pump();
  }

  /** The search has found a server, perhaps in place of one that has not greeted. */
  onFound(link: ServerLink): void {
    this.#detach('no');
    this.#attach(link);
    this.pump();
  }

  /** No server takes the first call. The others get their own chance. */
  onRefused({ code, text }: Refusal): void {
    const [call] = this.#calls.all;
    this.#endSearch();
    call?.fail({ code, message: `${call.method || 'save'}: ${text}` });
  }

  onAnswer(answer: Received<Answer>): void {
    if (this.#state.admit(answer)) this.#take(answer);
    else if (answer.cookie !== undefined) this.onCookie(answer.cookie);
  }

  onCookie(cookie: Uint8Array): void {
    if (this.#state.journal && this.#state.early.some(({ head }) => this.#finishesTooLate(head))) {
      this.#startOver();
      return;
    }
    const answers = this.#state.install(cookie);
    this.#freshAtMs = undefined;
    if (this.#sealedBy === undefined) this.client.renewal.add(this);
    this.#sealedBy = this.#link?.welcome?.keys[0] ?? '';
    for (const answer of answers) this.#take(answer);
  }

  onAway({ reason, begun, to }: Away): void {
    this.successor = to;
    const isFull = reason === noStreamRoom;
    if (isFull && this.#link !== undefined)
      (this.fullServers ??= new FullServers()).add(this.#link.element.elementId, begun.length - 1);
    const hasBegun = ({ id }: PendingCall): boolean => begun.includes(id);
    this.#leave(reason === 'moved' ? 'closed' : 'rejected', hasBegun, isFull ? undefined : reason);
  }

  onLinkLost(reason: FailoverReason): void {
    const link = this.#link;
    if (link !== undefined && suspicious.has(reason))
      for (const call of this.#calls.sent) call.onServerFailed(link);
    this.#leave(reason, ({ phase }) => phase === 'streaming' || reason !== 'rejected');
  }

  onIdleTime(): void {
    if (this.openCalls > 0) return;
    if (this.#wasIdle) this.#detach('soon');
    this.#wasIdle = true;
  }

  #mayMeanOurSave(call: PendingCall): boolean {
    return call.method === 'save' && !call.isByName && this.#isSession && !this.client.survey.hasOwnSave;
  }

  /** @returns false if there is no unsent call, or if it has to wait */
  #advanceNext(current: PendingCall | undefined): boolean {
    if (this.#calls.next?.suspicion !== undefined)
      (this.#quarantine ??= new CallQuarantine(this.client, this, this.#calls)).reorder();
    const call = this.#calls.next;
    if (call === undefined) return false;
    if (call === current) return this.#advance(call);
    return runInContext(call.observer.context, () => this.#advance(call));
  }

  /** Takes the first unsent call one step further. @returns false if it has to wait */
  #advance(call: PendingCall): boolean {
    const { survey, options } = this.client;
    const link = this.#link;
    const before = this.#calls.lastSent;
    // The keys of later calls depend on the token.
    if (before?.isSave === true || before?.method === 'save' || this.#calls.isFull) return false;
    // A call with steps that is about to end would keep this one from changing the state.
    if (this.#state.journal && this.#calls.endsSteps) return false;
    if (this.#waitsForProbation(call) || this.#quarantine?.admits(call) === false) return false;
    if (this.#mayMeanOurSave(call) && this.#home?.welcome !== undefined) {
      if (survey.delays(this, 'save')) return false;
      call.becomeSave();
    }
    const hasToken =
      before === undefined &&
      call.isSave &&
      call.renewal === undefined &&
      options.host.nowMs() - (this.#freshAtMs ?? -Infinity) < tokenAlong.forMs;
    if (hasToken) this.#saved(call);
    else if (link === undefined) return this.#findServer(call);
    else if (link.element.elementId === call.spared) this.#leaveSpared();
    else if (link.record.mayBeFailing && this.#flee(call, link)) return true;
    else if (!link.hasRoomFor(this) || !this.#hasOutlivedLoss(link, call)) return false;
    else if (call.needsMethod && link.welcome?.methods.includes(call.method) === false)
      return this.#seekMethod(call, link);
    else if (call.order.named?.finishes !== undefined && link.welcome?.keepsCallers !== true)
      call.fail(cannotFinish(call.method));
    else return this.#send(call, link);
    return true;
  }

  /** Calls that have lost a server go one at a time, so that those behind the culprit do not share its further losses. */
  #waitsForProbation(call: PendingCall): boolean {
    const isOnProbation = call.losses > 0 || (this.#calls.lastSent?.losses ?? 0) > 0;
    return isOnProbation && this.#calls.awaitsAnswer;
  }

  #hasOutlivedLoss(link: ServerLink, { resumesAtMs }: PendingCall): boolean {
    return resumesAtMs === undefined || link.isAliveSince(resumesAtMs, this);
  }

  /** Whatever has brought the session to the spared server, its suspect is not sent there. The search keeps it from going home again. */
  #leaveSpared(): void {
    this.#search ??= new ServerSearch(this.client, this);
    this.#takeCallsBack();
  }

  /** @returns false if that takes time */
  #findServer({ method, order }: PendingCall): boolean {
    const home = this.#home && this.client.links.linkBackTo(this.#home);
    if (home !== undefined && this.#search === undefined) {
      this.#attach(home);
      return true;
    }
    const search = (this.#search ??= new ServerSearch(this.client, this));
    search.start(method, order);
    return !search.isWaiting;
  }

  /** Moves to a server that has the call's method, and those of the open streams. If there is none, the present server refuses the call. */
  #seekMethod(call: PendingCall, link: ServerLink): boolean {
    const { survey } = this.client;
    const methods = [call, ...this.#calls.sent].map(({ method }) => method);
    const refusing = this.#search?.refusing ?? [];
    const able = survey.linkWith(methods, [...refusing, ...this.spared]);
    if (able === undefined && refusing.length > 0) {
      this.#leave('rejected', () => true, undefined, 'now'); // the search goes on, or ends with their refusal
      return true;
    }
    if (able === undefined) return !survey.delays(this, 'method') && this.#send(call, link);
    if (this.#calls.awaitsAnswer) return false;
    this.#moveTo(able);
    return true;
  }

  /** Leaves a home that keeps failing, unless somebody waits for a call there. @returns whether it has moved */
  #flee({ method }: PendingCall, link: ServerLink): boolean {
    if (this.#search !== undefined || method === sealMethod) return false;
    const refuge = this.#calls.isInUse ? undefined : this.client.choice.refugeFrom(link, method);
    if (refuge !== undefined) this.#moveTo(refuge);
    return refuge !== undefined;
  }

  #moveTo(link: ServerLink): void {
    const sent = this.#calls.unsend();
    this.#detach(sent.length > 0 ? 'now' : 'soon');
    this.#attach(link);
    for (const call of sent) call.onLost('requested');
  }

  /** @returns false if the call has to wait */
  #send(call: PendingCall, link: ServerLink): boolean {
    const keys = this.#keys;
    const isSeal = call.method === sealMethod;
    const needsKey = keys !== undefined && !isSeal && call.key === undefined;
    if (needsKey && keys.history !== undefined && this.#calls.movesHistory) return false;
    this.#quarantine?.onLeaving(call);
    if (this.#phase === 'attached') this.#open(link);
    call.observer.onAttempt?.({ attempt: call.attempts + 1, element: link.element });
    if (this.#calls.next !== call || this.#link !== link) return true; // an observer has ended it
    if (needsKey) call.setKey(keys.next(call.method, this.#calls));
    if (call.key !== undefined) keys?.onSent?.(call.key);
    this.#freshAtMs = undefined;
    try {
      call.send({
        link,
        session: this.#isSession ? this.#number : undefined,
        wantsWhole:
          isSeal ||
          (keys !== undefined && keys.calls <= tokenAlong.calls && this.#state.keepsWhole !== 'always'),
        mayMove: this.fullServers?.has(link.element.elementId) !== true,
        keyOrder: keys?.order ?? 'sorted',
        nowMs: this.client.options.host.nowMs(),
      });
    } catch (thrown) {
      if (!(thrown instanceof TransportError)) throw thrown;
      const message = `${call.method}: the request cannot be sent: ${thrown.message}. Send a smaller input or less 'meta'.`;
      call.fail({ code: 'invalid-argument', message });
      return true;
    }
    this.#calls.onSent(call);
    return true;
  }

  #take(answer: Received<Answer>): void {
    const { head, value, cookie } = answer;
    const call = this.#calls.withId(head.id);
    if (call === undefined || call.phase === 'queued') return;
    call.onAnswer(head);
    this.#search = undefined;
    if (head.history !== undefined) {
      this.#history = head.history;
      this.#keys?.onHistory?.(head.history);
    }
    if (head.type === 'journal') {
      if (head.opens !== undefined) call.journal = this.#state.openJournal(head, call.journal);
      call.onJournal(answer);
      return;
    }
    if (head.finished === true && !call.mustNotFinish) {
      call.isFinished = true;
      this.client.shelf.delete(call.order);
      call.journal = this.#state.journal = undefined;
    }
    if (head.type !== 'result' && head.type !== 'error') {
      call.onProgress(answer);
      return;
    }
    const isFresh = cookie !== undefined && cookie === this.#state.whole;
    const isRead = head.effect !== true;
    this.#freshAtMs = isFresh ? this.client.options.host.nowMs() : undefined;
    // Its Stop has crossed a final error. The call stays unfinished, and its repeat gets that error.
    if (head.type === 'error' && head.finished === true && call.mustNotFinish)
      call.fail(callFailures.withdrawn);
    else if (head.type === 'error') this.#onFailure(call, answer, isRead);
    else if (call.isSave) this.#saved(call);
    else this.end(call, { result: value, isRead });
  }

  #finishesTooLate({ id, finished }: Answer): boolean {
    return finished === true && this.#calls.withId(id)?.mustNotFinish === true;
  }

  /** Forgets what its server has done since the last cookie. */
  #startOver(): void {
    this.#isPumping = true;
    this.#takeCallsBack();
    this.#isPumping = false;
    this.pump();
  }

  #takeCallsBack(): void {
    const sent = this.#calls.unsend();
    this.#detach('now');
    for (const call of sent) call.onLost('requested');
  }

  #onFailure(call: PendingCall, { value }: Received<Answer>, isRead: boolean): void {
    const failure = failureOf(value);
    if (failure.done === undefined) call.onNotDone();
    call.fail(failure, isRead);
  }

  #saved(call: PendingCall): void {
    const saved = this.#state.whole ?? new Uint8Array(0);
    this.#onToken({ cookie: saved });
    if (call.renewal?.abandon === true) this.#state.journal = undefined;
    this.end(call, { saved, journal: this.#state.journal?.segments.slice() });
    if (this.openCalls === 0) this.#detach('soon'); // it will probably go on elsewhere
  }

  #onToken(token: SavedSession): void {
    this.#keys = keysOfToken(token);
    this.#history = this.#keys.history;
  }

  /** detached → attached */
  #attach(link: ServerLink): void {
    this.#phase = 'attached';
    this.#link = this.#home = link;
    this.successor = undefined;
    this.#number = (this.#isSession ? undefined : this.#calls.all[0]?.id) ?? this.client.nextId();
    link.attach(this.#number, this);
  }

  /** attached → open */
  #open(link: ServerLink): void {
    const { from, cookie, keepsWhole } = this.#state;
    const [session, history] = [this.#number, this.#history];
    this.#phase = 'open';
    if (this.#isSession)
      link.send(
        {
          type: 'open',
          session,
          token: from && true,
          maxAgeMs: from?.maxAgeMs,
          history,
          joins: keepsWhole && true,
          name: this.#name,
        },
        undefined,
        cookie,
      );
    this.#search?.onArrived(link, cookie !== undefined);
  }

  /** attached or open → detached. No call may be at the server. @param release when the server is told, if it holds the session */
  #detach(release: 'no' | 'soon' | 'now'): void {
    const link = this.#link;
    if (link === undefined) return;
    const isHeld = this.#isSession && this.#phase === 'open';
    this.#phase = 'detached';
    this.#link = undefined;
    this.#state.detach();
    link.detach(this.#number, this, isHeld ? release : 'no');
  }

  /** Gives up on the present server, and looks for another. @param refusal why that server does not take the session */
  #leave(
    reason: FailoverReason,
    mayHaveBegun: (call: PendingCall) => boolean,
    refusal?: string,
    release: 'no' | 'now' = 'no',
  ): void {
    const link = this.#link;
    if (link === undefined) return;
    const wasPumping = this.#isPumping;
    const hasWorked = this.#search === undefined || (this.#phase === 'open' && reason !== 'rejected');
    if (reason !== 'rejected') this.fullServers = undefined;
    this.#search ??= new ServerSearch(this.client, this);
    this.#search.onLeft(link, reason, hasWorked);
    this.#search.skip(this.fullServers?.all ?? []);
    if (refusal !== undefined) this.#search.onRefusal(refusal, this.#state.from !== undefined);
    this.#isPumping = true;
    for (const call of this.#calls.sent) if (!mayHaveBegun(call)) call.onNotDone();
    const sent = this.#calls.unsend();
    this.#detach(release);
    for (const call of sent) call.onLost(reason);
    this.#isPumping = wasPumping;
    if (this.openCalls > 0) this.pump();
  }

  #endSearch(): void {
    this.#search?.stop();
    this.#search = undefined;
  }
}
