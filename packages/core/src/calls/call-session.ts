import { TransportError } from '../port/transport-error.ts';
import { isChangeOf, join, nameOf } from '../session/sealed-cookie-format.ts';
import type { FailoverReason } from '../session/session-handler.ts';
import type { CallClient } from './call-client.ts';
import { callFailures, failureOf } from './call-failures.ts';
import { sealMethod } from './call-messages.ts';
import type { Answer, Away, Received } from './call-messages.ts';
import { PendingCall } from './pending-call.ts';
import type { CallObserver, CallOrder, CallOutcome } from './pending-call.ts';
import type { ServerLink } from './server-link.ts';
import { ServerSearch, suspicious } from './server-search.ts';
import type { Refusal } from './server-search.ts';
import { toBase64 } from './value-notes.ts';

/** Calls that a session has on the way: their inputs, and 512 bytes for each. More could fill the connection that it shares with others. */
const maxSentBytes = 524_288;
/** Beyond this many sessions on a connection, one is released as soon as it is idle. */
const maxHeldSessions = 2_000;
/** So many calls after a session was saved or continued bring a new token along, and so long it counts as new. `save` then sends nothing. */
const tokenAlong = { calls: 8, forMs: 100 };

/** A session as it was saved. */
export interface SavedSession {
  readonly cookie: Uint8Array;
  /** Servers refuse it if it was saved longer ago. */
  readonly maxAgeMs?: number | undefined;
}

/**
 * The client's side of a session, or of a single call without one. Each call changes the state once or not at all, however many servers fail
 * meanwhile:
 *
 * - An answer names the state that its call has left, and counts when that state's cookie is there. When the session leaves a server,
 *   answers without their cookie are forgotten.
 * - Each server gets the last cookie, and then all calls that are still open, oldest first.
 * - A call that is withdrawn ends when the server has said whether that was in time.
 *
 * An idle session is only its cookie. No server knows of it.
 */
export class CallSession {
  readonly isSession: boolean;
  /** Where it was last, and goes again if it can. */
  home: ServerLink | undefined;
  /** The fingerprint of its cookie's key; empty if the server did not tell, undefined before the first cookie. */
  sealedBy: string | undefined;
  readonly #client: CallClient;
  /** Oldest first. Those that were sent come before the others. */
  readonly #calls: PendingCall[] = [];
  #sent = 0;
  #sentBytes = 0;
  #search: ServerSearch | undefined;
  #link: ServerLink | undefined;
  /** Its name on that link. */
  #number = 0;
  #isOpenThere = false;
  #whole: Uint8Array | undefined;
  #change: Uint8Array | undefined;
  /** The number of the state that the cookie has. */
  #state = 0;
  /** Answers that tell of a state whose cookie has not come yet. */
  #early: Received<Answer>[] | undefined;
  /** Until a server has accepted it. */
  #from: SavedSession | undefined;
  /** Keys of calls are made of the last token and a count, so that whoever continues from that token makes the same ones. */
  #tokenName: string | undefined;
  #callsOfToken = 0;
  /** When a whole cookie came that was sealed after the last call. */
  #freshAtMs: number | undefined;
  #wasIdle = false;
  #isPumping = false;
  #isClosed = false;

  constructor(client: CallClient, isSession: boolean, from?: SavedSession) {
    this.#client = client;
    this.isSession = isSession;
    if (from === undefined) return;
    this.#from = from;
    this.#whole = from.cookie;
    this.#state = -1;
    this.#tokenName = toBase64(nameOf(from.cookie));
  }

  /** Number of calls that have not ended. */
  get openCalls(): number {
    return this.#calls.length;
  }

  /** Grows with each change of the state. */
  get stateNumber(): number {
    return this.#state;
  }

  get isAtServer(): boolean {
    return this.#link !== undefined;
  }

  /** What its calls wait for, unless that is a registrar or a connection. */
  get obstacle(): string | undefined {
    if (this.#link?.isReady === true) return `server ${this.#link.element.elementId} has not answered`;
    return this.#search?.obstacle;
  }

  /** Calls take effect one after the other. The method 'save' saves the session, unless the service has one of that name. */
  call(order: CallOrder, observer: CallObserver): PendingCall {
    const call = new PendingCall(this.#client.nextId(), this, order, observer);
    this.#calls.push(call);
    this.#wasIdle = false;
    if (this.#isClosed || this.#client.isClosed) call.fail(callFailures.closed);
    else this.pump();
    return call;
  }

  /** Calls without an answer fail. */
  close(): void {
    this.#isClosed = true;
    for (const call of [...this.#calls]) {
      call.link?.send({ type: 'cancel', id: call.id });
      call.fail(callFailures.closed);
    }
    this.#search?.stop();
    this.#release();
    this.sealedBy = undefined;
  }

  /** Sends what may be sent, and looks for a server if there is none. */
  pump(): void {
    if (this.#isPumping || this.#isClosed) return;
    this.#isPumping = true;
    for (let call; (call = this.#calls[this.#sent]) !== undefined && this.#advance(call););
    this.#isPumping = false;
    if (this.#calls.length > 0) return;
    this.#search?.stop();
    this.#search = undefined;
    const isOneTooMany = this.#releasesWhenIdle && (this.#link?.sessions.size ?? 0) > maxHeldSessions;
    if (!this.isSession || !this.#isOpenThere || isOneTooMany) this.#release();
  }

  /** A stream takes no room from calls. */
  exempt(call: PendingCall): void {
    this.#sentBytes -= call.sentBytes;
    call.sentBytes = 0;
    this.pump();
  }

  end(call: PendingCall, outcome: CallOutcome): void {
    const index = this.#calls.indexOf(call);
    if (index < 0) return;
    if (index === 0) this.#calls.shift();
    else this.#calls.splice(index, 1);
    if (index === 0) this.#search?.forgetRefusal();
    this.#unsend(call);
    call.observer.onEnd(outcome);
    this.pump();
  }

  /** The search has found a server. */
  onFound(link: ServerLink): void {
    this.#attach(link);
    this.pump();
  }

  /** No server takes the first call. The others get their own chance. */
  onRefused({ code, text }: Refusal): void {
    const [call] = this.#calls;
    this.#search?.stop();
    this.#search = undefined;
    call?.fail({ code, message: `${call.method || 'save'}: ${text}` });
  }

  onAnswer(answer: Received<Answer>): void {
    const { head, cookie } = answer;
    if (cookie === undefined && head.state === this.#state) this.#take(answer);
    else (this.#early ??= []).push(answer);
    if (cookie !== undefined) this.onCookie(cookie);
  }

  onCookie(cookie: Uint8Array): void {
    const answers = this.#early ?? [];
    this.#early = undefined;
    this.#change = this.#whole !== undefined && isChangeOf(this.#whole, cookie) ? cookie : undefined;
    if (this.#change === undefined) this.#whole = cookie;
    this.#state = answers.at(-1)?.head.state ?? this.#state;
    this.#from = undefined;
    this.#freshAtMs = undefined;
    if (this.sealedBy === undefined) this.#client.renewal.add(this);
    this.sealedBy = this.#link?.welcome?.keys[0] ?? '';
    for (const answer of answers) this.#take(answer);
  }

  onAway({ reason, begun }: Away): void {
    this.#leave(reason === 'moved' ? 'closed' : 'rejected', ({ id }) => begun.includes(id), reason);
  }

  onLinkLost(reason: FailoverReason): void {
    const suspects = this.#calls.slice(0, this.#sent).filter(({ isServed }) => !isServed);
    // With a state, the calls behind the first one had not begun.
    if (suspicious.has(reason) && suspects[0] !== undefined) suspects[0].losses++;
    this.#leave(reason, ({ isServed }) => isServed || reason !== 'rejected');
  }

  /** Called at intervals while a server holds it. */
  onIdleTime(): void {
    if (this.#calls.length > 0) return;
    if (this.#wasIdle && this.#releasesWhenIdle) this.#release();
    this.#wasIdle = true;
  }

  get #releasesWhenIdle(): boolean {
    return this.#client.options.holdsIdleSessions !== true;
  }

  get #cookie(): Uint8Array | undefined {
    return this.#whole && this.#change ? join(this.#whole, this.#change) : this.#whole;
  }

  /** Takes the first unsent call one step further. @returns false if it has to wait */
  #advance(call: PendingCall): boolean {
    const link = this.#link;
    const before = this.#calls[this.#sent - 1];
    // The keys of later calls depend on the token.
    if (before?.isSave === true || before?.method === 'save' || this.#sentBytes > maxSentBytes) return false;
    if (this.isSession && call.method === 'save' && this.home?.welcome?.methods.includes('save') === false)
      call.becomeSave();
    if (call.isSave && before === undefined && this.#isFresh) this.#saved(call);
    else if (link === undefined) return this.#findServer();
    else if (!link.hasRoomFor(this)) return false;
    else if (link.isOld && (call.needsVersion2 || this.#tokenName !== undefined)) {
      if (this.#calls.slice(0, this.#sent).some(({ isServed }) => !isServed)) return false;
      this.#leave('rejected', () => true, 'old');
    } else if (link.isOld && link.isShared && this.isSession) {
      this.#release();
      this.#attach(this.#client.connect(link.element, { cookie: this.#cookie, state: this.#state }));
    } else this.#send(call, link);
    return true;
  }

  get #isFresh(): boolean {
    return this.#client.options.host.nowMs() - (this.#freshAtMs ?? -Infinity) < tokenAlong.forMs;
  }

  /** @returns false if that takes time */
  #findServer(): boolean {
    const { home } = this;
    if (home !== undefined && home.leftFor === undefined && this.#search === undefined) {
      this.#attach(home);
      return true;
    }
    const search = (this.#search ??= new ServerSearch(this.#client, this));
    search.start();
    return !search.isWaiting;
  }

  #attach(link: ServerLink): void {
    this.#link = link;
    this.#number = (this.isSession ? undefined : this.#calls[0]?.id) ?? this.#client.nextId();
    if (link.isShared) this.home = link;
    link.sessions.set(this.#number, this);
  }

  #send(call: PendingCall, link: ServerLink): void {
    const session = this.isSession && !link.isOld ? this.#number : undefined;
    if (!this.#isOpenThere) {
      const from = this.#from;
      this.#isOpenThere = true;
      if (session !== undefined)
        link.send(
          { type: 'open', session, token: from && true, maxAgeMs: from?.maxAgeMs },
          undefined,
          this.#cookie,
        );
      this.#search?.onArrived(link, this.#whole !== undefined);
    }
    call.observer.onAttempt?.({ attempt: call.attempts + 1, element: link.element });
    if (this.#calls[this.#sent] !== call) return; // one of these callbacks has ended it
    const isSeal = call.method === sealMethod;
    if (this.#tokenName !== undefined && !isSeal) call.key ??= `${this.#tokenName}/${++this.#callsOfToken}`;
    const wantsWhole = isSeal || (this.#tokenName !== undefined && this.#callsOfToken <= tokenAlong.calls);
    this.#freshAtMs = undefined;
    try {
      call.sendTo(link, session, wantsWhole, this.#client.options.host.nowMs());
    } catch (thrown) {
      if (!(thrown instanceof TransportError)) throw thrown;
      call.fail({ code: 'invalid-argument', message: `${call.method}: with its meta: ${thrown.message}` });
      return;
    }
    this.#sent++;
    this.#sentBytes += call.sentBytes;
  }

  #unsend(call: PendingCall): void {
    if (call.link === undefined) return;
    call.link.calls.delete(call.id);
    call.link = undefined;
    this.#sent--;
    this.#sentBytes -= call.sentBytes;
    call.sentBytes = 0;
  }

  #take(answer: Received<Answer>): void {
    const { head, value, cookie } = answer;
    const call = this.#link?.calls.get(head.id);
    if (call === undefined) return;
    this.#search = undefined;
    if (head.type === 'item') {
      call.onItem(answer);
      return;
    }
    const isFresh = cookie !== undefined && cookie === this.#whole;
    this.#freshAtMs = isFresh ? this.#client.options.host.nowMs() : undefined;
    const failure = head.type === 'error' ? failureOf(value) : call.divergence;
    if (failure === undefined) {
      if (call.isSave) this.#saved(call);
      else this.end(call, { result: value });
      return;
    }
    if (failure.done === undefined) call.attempts--; // this server has not done it
    if (
      failure.code === callFailures.unknownMethod &&
      call.method === 'save' &&
      this.isSession &&
      call.link?.isOld === true
    ) {
      this.#unsend(call); // version 1 does not list its methods, so it had to be tried
      call.becomeSave();
      this.pump();
    } else call.fail(failure);
  }

  #saved(call: PendingCall): void {
    const saved = this.#whole ?? new Uint8Array(0);
    this.#tokenName = toBase64(nameOf(saved));
    this.#callsOfToken = 0;
    this.end(call, { saved });
    if (this.#calls.length === 0) this.#release(); // it will probably go on elsewhere
  }

  /** @param refusal what the server has said */
  #leave(reason: FailoverReason, mayHaveBegun: (call: PendingCall) => boolean, refusal?: string): void {
    const link = this.#link;
    if (link === undefined) return;
    const sent = this.#calls.slice(0, this.#sent);
    const wasPumping = this.#isPumping;
    const hasWorked = this.#search === undefined || (this.#isOpenThere && reason !== 'rejected');
    this.#search ??= new ServerSearch(this.#client, this);
    this.#search.onLeft(link, reason, hasWorked);
    if (refusal !== undefined) this.#search.onRefusal(refusal, this.#from !== undefined);
    this.#isPumping = true;
    for (const call of sent) this.#unsend(call);
    this.#isOpenThere = false;
    this.#release();
    for (const call of sent) call.onLost(reason, mayHaveBegun(call));
    this.#isPumping = wasPumping;
    if (this.#calls.length > 0) this.pump();
  }

  #release(): void {
    const link = this.#link;
    if (link === undefined) return;
    const isHeld = this.isSession && this.#isOpenThere;
    this.#link = undefined;
    this.#isOpenThere = false;
    this.#early = undefined; // nobody has the state that they tell of
    // A copy, so that the message around it can be freed. A server's first cookie is whole.
    this.#whole = this.#cookie?.slice();
    this.#change = undefined;
    link.release(this.#number, this, isHeld);
  }
}
