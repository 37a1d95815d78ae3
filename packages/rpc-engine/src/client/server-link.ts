import { PayloadProtocol, sessionDefaults } from '@rserpool/pool-engine';
import type {
  Association,
  AssociationHandler,
  DownReason,
  FailoverReason,
  Message,
  ProgressDirection,
  SelectedElement,
  SessionElement,
  Timer,
} from '@rserpool/pool-engine';
import { BusyMap, bulkBytes, failureOfConnection, failureToConnect } from '@rserpool/pool-engine/internal';
import type { BusyValues, ElementFailure } from '@rserpool/pool-engine/internal';
import { BulkReader, sendBulk, travelsAsBulk } from '../bulk-messages.ts';
import { failureOf } from '../call-failures.ts';
import { callMessage, callVersion, readReply, signOfLifeId } from '../call-messages.ts';
import type { Answer, Away, CallHead, CallReply, CallRequest, Received, Welcome } from '../call-messages.ts';
import { shortMessage } from '../short-heads.ts';
import type { EncodedValue } from '../values.ts';
import type { CallOrder } from './call-order.ts';
import type { CallClientOptions } from './client-options.ts';
import { LinkControl } from './link-control.ts';
import type { WaitEnd } from './method-latency.ts';
import { ServerRecord, countsAgainstServer } from './server-record.ts';
import { SignOfLife, signOfLifeRequest } from './sign-of-life.ts';
import type { KeyOrder } from './token-keys.ts';

const longestWorkingMs = 60_000;
/** A server that has not greeted after this time is overdue. */
const overdueMs = 1_000;
/** A server holds a session for one to two such times after its last call, so that calls in a row need not bring the state. */
const idleMs = 1_000;
/** Sessions that one message releases. */
const releasesAtOnce = 32;

/** How a call goes to one server. */
export interface Dispatch {
  readonly link: ServerLink;
  /** The number of its session there. */
  readonly session: number | undefined;
  readonly wantsWhole: boolean;
  /** The server may send the call away if it is at `maxStreams`, provided that the call is failing over. */
  readonly mayMove: boolean;
  /** What its session's token asks for. */
  readonly keyOrder: KeyOrder;
  readonly nowMs: number;
}

/** Has something to send, and is told when there is room. */
export interface Sender {
  pump(): void;
}

/** What a link tells a session that is attached to it. */
export interface LinkedSession extends Sender {
  readonly obstacle: string | undefined;
  onAnswer(answer: Received<Answer>): void;
  onCookie(cookie: Uint8Array): void;
  onAway(away: Away): void;
  onLinkLost(reason: FailoverReason): void;
  /** Called at intervals. */
  onIdleTime(): void;
  close(): void;
}

/** What a link needs of a call that its server has. */
export interface LinkedCall {
  /** Servers in a row that were lost with it. */
  readonly losses: number;
  readonly session: LinkedSession;
  readonly order: CallOrder;
  /** By how much the quarantine has put off the deadline of its order. */
  readonly heldMs: number;
  readonly isCancelled: boolean;
  /** It has had an item, or several segments of a journal, from this server. */
  readonly hasProgressed: boolean;
  /** The link sets these three. A call is awaited until its first answer or its cancellation. */
  sentAtMs: number;
  openCallsAtSend: number;
  isAwaited: boolean;
  onPull(taken: number): void;
}

export interface LinkOwner {
  onReady(link: ServerLink): void;
  onCallSent(nowMs: number): void;
  /** It takes no further sessions. */
  onLeft(link: ServerLink, reason: FailoverReason): void;
  /** A session has gone from it. */
  onDetached(link: ServerLink): void;
  onDown(link: ServerLink): void;
  /** Whether a business card has named the server, which may then be of another pool. */
  isRecommended(elementId: number): boolean;
}

/**
 * A client's connection to one server: its greeting, its flow control and its silence.
 *
 *     connecting → greeting → ready → over       any phase can end in `over`
 *
 * Only a ready link takes requests. A server that greets with an earlier version of the format never makes it ready. An over link has no
 * sessions: each has been told `onLinkLost`.
 *
 * Apart from its phase, a link stops taking sessions when it has left, for a reason of its server or its connection, or when its client has
 * retired it for lack of calls.
 */
export class ServerLink implements AssociationHandler {
  readonly element: SessionElement;
  readonly record = new ServerRecord();
  /** Called when `isRefused` becomes true. */
  readonly refusalListeners = new Set<() => void>();
  readonly #madeAtMs: number;
  readonly #options: CallClientOptions;
  readonly #clientName: string;
  readonly #owner: LinkOwner;
  readonly #association: Association;
  readonly #control: LinkControl;
  readonly #signOfLife = new SignOfLife();
  readonly #replies = new BulkReader(readReply);
  #phase: 'connecting' | 'greeting' | 'ready' | 'over' = 'connecting';
  #welcome: Welcome | undefined;
  #isOutdated = false;
  #leftFor: FailoverReason | undefined;
  #isRetired = false;
  #wasRefused = false;
  #wasUp = false;
  /** By the number under which the server knows them. */
  readonly #sessions = new BusyMap<number, LinkedSession>();
  /** Calls that the server has to answer. The session of each is in `#sessions`. */
  readonly #calls = new BusyMap<number, LinkedCall>();
  /** In the order of their turns. */
  readonly #blocked = new Set<Sender>();
  #isCongested = false;
  /** Sessions that the server still holds, and may forget. */
  #released: number[] = [];
  #heardAtMs = 0;
  /** For whatever the present phase waits for. */
  #timer: Timer | undefined;
  #idleTimer: Timer | undefined;

  constructor(options: CallClientOptions, clientName: string, owner: LinkOwner, element: SessionElement) {
    const { host, connectTimeoutMs = sessionDefaults.connectTimeoutMs } = options;
    this.#options = options;
    this.#clientName = clientName;
    this.#owner = owner;
    this.element = element;
    this.#madeAtMs = host.nowMs();
    this.#association = options.connectElement(element.transport, this);
    this.#association.setIdleCheck?.(() => this.#isIdle);
    this.#control = new LinkControl(options, this.#association, element, (reason) => this.abort(reason));
    this.#timer = host.setTimer(connectTimeoutMs, () => this.abort('lost'));
  }

  get isReady(): boolean {
    return this.#phase === 'ready';
  }

  get ageMs(): number {
    return this.#options.host.nowMs() - this.#madeAtMs;
  }

  /** Its server has missed a heartbeat, or is late with its greeting. */
  get isOverdue(): boolean {
    return this.isReady ? this.#association.isPeerOverdue === true : this.ageMs >= overdueMs;
  }

  /** The server's machine has refused the connection, and the server has not answered since. */
  get isRefused(): boolean {
    return this.#wasRefused && this.#association.wasRefused === true;
  }

  /** It is ready, but its server's certificate has expired since. */
  get hasExpired(): boolean {
    return this.isReady && this.#association.hasPeerExpired?.() === true;
  }

  /** When the server last showed that it runs. */
  get heardAtMs(): number {
    return this.#heardAtMs;
  }

  /** Undefined until it is ready. */
  get welcome(): Welcome | undefined {
    return this.#welcome;
  }

  /** It has ended because its server speaks only an earlier version of the format. */
  get isOutdated(): boolean {
    return this.#isOutdated;
  }

  /** Why it takes no further sessions. */
  get leftFor(): FailoverReason | undefined {
    return this.#leftFor;
  }

  /** The client has stopped using it for lack of calls, and knows nothing against its server. */
  get isRetired(): boolean {
    return this.#isRetired;
  }

  get takesSessions(): boolean {
    return this.#leftFor === undefined && !this.#isRetired;
  }

  /** From the server's business card. */
  get recommended(): readonly SelectedElement[] {
    return this.#control.recommended;
  }

  get sessions(): BusyValues<LinkedSession> {
    return this.#sessions;
  }

  get openCalls(): number {
    return this.#calls.size;
  }

  /** Why one side does not accept the other. */
  get denial(): string | undefined {
    return this.#association.denial;
  }

  /** The next call may find out that the server was killed. Not so if it might be one that must not run twice, which would fail then. */
  get #isIdle(): boolean {
    return this.isReady && !this.#awaitsAnswers && (this.#isRetired || this.#welcome?.hasOnce !== true);
  }

  get #awaitsAnswers(): boolean {
    return this.#calls.size > 0 || this.#signOfLife.isAwaited;
  }

  get connection(): Pick<Association, 'peerSilenceMs'> {
    return this.#association;
  }

  /** How its server has failed, if the link has ended for this reason. */
  failureFor(reason: FailoverReason): ElementFailure {
    const { connectTimeoutMs = Infinity } = this.#options;
    if (!this.#wasUp) return failureToConnect(this.#association, this.ageMs, this.ageMs >= connectTimeoutMs);
    // A server of calls answers probes whatever its handlers do, so its silence is that of the process.
    return reason === 'silent' ? { cause: 'silence' } : failureOfConnection(this.#association, reason);
  }

  /** If not, the sender is told when there is. */
  hasRoomFor(sender: Sender): boolean {
    if (this.isReady && !this.#isCongested) return true;
    this.#blocked.add(sender);
    return false;
  }

  /** Whether the ready server is known to have been running at that time. If not, it is asked, and the sender is told of its answer. */
  isAliveSince(timeMs: number, sender: Sender): boolean {
    if (this.#signOfLife.isSince(timeMs)) return true;
    this.#signOfLife.addWaiter(sender);
    if (this.#signOfLife.isAwaited) return false;
    const nowMs = this.#options.host.nowMs();
    this.send(signOfLifeRequest);
    this.#expectAnswer(nowMs);
    this.#signOfLife.onAsked(nowMs);
    return false;
  }

  send(
    request: CallRequest,
    value?: EncodedValue,
    cookie?: Uint8Array,
    onReleased?: (data: Uint8Array) => void,
  ): void {
    if (request.type === 'cancel') this.#recordCancel(request.id, request.timedOut === true);
    const hasRoom = travelsAsBulk(request, value)
      ? sendBulk(this.#association, request, value, cookie, onReleased)
      : this.#association.send(shortMessage(request, value, cookie) ?? callMessage(request, value, cookie));
    if (!hasRoom) this.#isCongested = true;
  }

  attach(number: number, session: LinkedSession): void {
    this.#sessions.set(number, session);
  }

  /** @param release whether the server has to be told. It ends the streams that the session still has there. */
  detach(number: number, session: LinkedSession, release: 'no' | 'soon' | 'now'): void {
    this.#sessions.delete(number);
    this.#blocked.delete(session);
    if (release !== 'no') this.#released.push(number);
    if (release === 'now' || this.#released.length >= releasesAtOnce) this.#sendReleases();
    this.#owner.onDetached(this);
  }

  /** @throws TransportError message-size */
  sendCall(head: CallHead, input: EncodedValue, call: LinkedCall, nowMs: number): void {
    this.send(head, input);
    this.#expectAnswer(nowMs);
    call.sentAtMs = nowMs;
    call.isAwaited = true;
    this.record.onSent(call.order.method, (call.order.deadlineMs ?? Infinity) + call.heldMs, nowMs);
    call.openCallsAtSend = this.record.awaitedCalls;
    this.#calls.set(head.id, call);
    this.#owner.onCallSent(nowMs);
    this.#idleTimer ??= this.#options.host.setTimer(idleMs, () => this.#releaseIdle());
  }

  /** Answers to this call are ignored from now on. */
  forgetCall(id: number): void {
    this.#endWait(this.#calls.get(id), 'moved', 0);
    this.#calls.delete(id);
  }

  /** It stays open until it is closed, and still reports if its server leaves or fails before that. */
  retire(): void {
    this.#isRetired = true;
  }

  /** Delivers what was sent, and ends. */
  close(): void {
    if (this.#phase === 'over') return;
    if (this.#isRetired) this.#leftFor ??= 'closed'; // its server has not left
    if (this.#phase === 'connecting') this.#association.abort();
    else this.#association.close();
    this.#end('closed');
    this.#timer = this.#options.host.setTimer(sessionDefaults.closeTimeoutMs, () =>
      this.#association.abort(),
    );
  }

  abort(reason: FailoverReason): void {
    this.#association.abort();
    this.#end(reason);
  }

  onUp(): void {
    if (this.#phase === 'over') return;
    const { host, silenceTimeoutMs, wantsWholeCookies, needsState } = this.#options;
    const workingMs = Math.floor(Math.min(longestWorkingMs, silenceTimeoutMs / 3));
    this.#phase = 'greeting';
    this.#wasUp = true;
    this.#heardAtMs = host.nowMs();
    this.#timer?.cancel();
    this.#watch(silenceTimeoutMs);
    this.#signOfLife.onAsked(this.#heardAtMs); // the welcome is the first one
    this.#control.namePool(this.#owner.isRecommended(this.element.elementId));
    this.send({
      type: 'hello',
      session: this.#clientName,
      workingMs,
      joins: wantsWholeCookies !== true,
      ...(needsState && { needsState }),
      hasState: false,
      state: 0,
      version: callVersion,
    });
  }

  onConnectRefused(): void {
    this.#wasRefused = true;
    for (const listener of [...this.refusalListeners]) listener();
  }

  onMessage(message: Message): void {
    if (this.#phase === 'over') return;
    const { host } = this.#options;
    const isControl = message.payloadProtocolId === PayloadProtocol.asap;
    const reply = isControl ? undefined : this.#replies.read(message);
    if (reply === 'incomplete') return;
    this.#heardAtMs = host.nowMs();
    if (isControl) this.#control.receive(message);
    else if (reply !== undefined && (this.isReady || reply.head.type === 'welcome')) this.#route(reply);
    else {
      host.log('warn', 'the server does not answer calls', { bytes: message.data.length });
      this.abort('requested');
    }
  }

  onWritable(): void {
    this.#isCongested = false;
    for (const sender of this.#blocked) {
      if (!this.hasRoomFor(sender)) return;
      this.#blocked.delete(sender);
      sender.pump();
    }
  }

  /** A server is not silent while its answer arrives, or while it cannot know of a call that is still leaving. */
  onProgress(direction: ProgressDirection): void {
    if (direction === 'in' || this.#association.unreadBytes > bulkBytes)
      this.#heardAtMs = this.#options.host.nowMs();
  }

  onDown(reason: DownReason): void {
    this.#end(reason === 'unreachable' ? 'lost' : reason);
    this.#timer?.cancel();
    this.#owner.onDown(this);
  }

  #greeted(welcome: Welcome): void {
    if (welcome.version < callVersion) return this.#leaveOutdated(welcome.version);
    if (this.#phase === 'greeting') this.#signOfLife.onAnswer();
    this.#phase = 'ready';
    this.#welcome = welcome;
    this.record.onWelcome(welcome.methods);
    this.#owner.onReady(this);
    if (!this.#isCongested) this.onWritable();
  }

  #leaveOutdated(version: number): void {
    const text = `a server speaks version ${version} of the format of calls, and this client version ${callVersion}, so it gets no calls. Upgrade the server.`;
    this.#options.host.log('warn', 'old server', { text, elementId: this.element.elementId });
    this.#isOutdated = true;
    this.abort('rejected');
  }

  #route(reply: Received<CallReply>): void {
    const { head, cookie } = reply;
    if (head.type === 'away' && head.reason === 'overloaded')
      this.record.onFailure('refusal', 0, this.#heardAtMs);
    if ('id' in head && head.id === signOfLifeId) this.#signOfLife.onAnswer();
    else if ('state' in head) this.#onAnswer(reply as Received<Answer>);
    else if (head.type === 'cookie' && cookie !== undefined)
      this.#sessions.get(head.session)?.onCookie(cookie);
    else if (head.type === 'away') this.#sessions.get(head.id)?.onAway(head);
    else if (head.type === 'pull') this.#calls.get(head.id)?.onPull(head.taken);
    else if (head.type === 'welcome') this.#greeted(head);
    else if (head.type === 'leaving') this.#leave('closed');
  }

  #onAnswer(answer: Received<Answer>): void {
    const { type, id } = answer.head;
    const call = this.#calls.get(id);
    if (call?.isCancelled === false && type !== 'progress' && type !== 'journal') {
      const nowMs = this.#heardAtMs;
      const tookMs = this.#endWait(call, type === 'error' ? 'failed' : 'answered', nowMs);
      if (type === 'error' && countsAgainstServer(failureOf(answer.value)))
        this.record.onFailure('failure', tookMs, nowMs);
      else if (type === 'error' || type === 'result') this.record.onSuccess(type, nowMs);
    }
    call?.session.onAnswer(answer);
  }

  /** A relay is not told why its browser leaves, so a cancellation at the deadline is a timeout too. Timers can fire a little early. */
  #recordCancel(id: number, hasTimedOut: boolean): void {
    const call = this.#calls.get(id);
    if (call === undefined) return;
    const nowMs = this.#options.host.nowMs();
    const tookMs = nowMs - call.sentAtMs;
    const isAtDeadline = nowMs + tookMs / 10 >= (call.order.deadlineMs ?? Infinity) + call.heldMs;
    const isFailure = call.isAwaited ? hasTimedOut || isAtDeadline : hasTimedOut && !call.hasProgressed;
    this.#endWait(call, 'cancelled', nowMs);
    if (isFailure) this.record.onFailure('timeout', tookMs, nowMs);
  }

  /** @returns how long the call was awaited; 0 if that had ended before */
  #endWait(call: LinkedCall | undefined, end: WaitEnd, nowMs: number): number {
    if (call?.isAwaited !== true) return 0;
    const tookMs = nowMs - call.sentAtMs;
    call.isAwaited = false;
    this.record.onWaitEnded(call.order.method, end, tookMs, call.openCallsAtSend);
    return tookMs;
  }

  /** To be called before the request counts as awaited. */
  #expectAnswer(nowMs: number): void {
    if (!this.#awaitsAnswers) this.#heardAtMs = nowMs;
    if (this.#timer === undefined) this.#watch(this.#options.silenceTimeoutMs);
  }

  /** The timer outlives single calls: to start one for each would cost more. */
  #watch(delayMs: number): void {
    const { host, silenceTimeoutMs } = this.#options;
    if (delayMs === Infinity) return;
    this.#timer = host.setTimer(delayMs, () => {
      this.#timer = undefined;
      if (this.isReady && !this.#awaitsAnswers) return;
      // A call that has cost a server may simply block for long, so the next server gets more time.
      let losses = 0;
      for (const call of this.#calls.values()) losses = Math.max(losses, call.losses);
      const leftMs = this.#heardAtMs + silenceTimeoutMs * (1 + losses) - host.nowMs();
      if (leftMs > 0) this.#watch(leftMs);
      else this.abort('silent');
    });
  }

  #releaseIdle(): void {
    this.#idleTimer = undefined;
    for (const session of this.#sessions.values()) session.onIdleTime();
    if (this.#released.length > 0) this.#sendReleases();
    if (this.#sessions.size > 0)
      this.#idleTimer = this.#options.host.setTimer(idleMs, () => this.#releaseIdle());
  }

  #sendReleases(): void {
    this.send({ type: 'release', sessions: this.#released });
    this.#released = [];
  }

  #leave(reason: FailoverReason): void {
    if (this.#leftFor !== undefined) return;
    this.#leftFor = reason;
    this.#isRetired = false;
    this.#owner.onLeft(this, reason);
  }

  #end(reason: FailoverReason): void {
    if (this.#phase === 'over') return;
    this.#phase = 'over';
    this.#timer?.cancel();
    this.#idleTimer?.cancel();
    this.#leave(reason);
    for (const session of [...this.#sessions.values()]) session.onLinkLost(reason);
  }
}
