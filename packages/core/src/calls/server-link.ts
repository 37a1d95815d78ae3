import { CauseCode } from '@rserpool/wire';
import type { AsapMessage } from '@rserpool/wire';
import { PayloadProtocol } from '../port/association.ts';
import type { Association, AssociationHandler, Message, ProgressDirection } from '../port/association.ts';
import type { DownReason } from '../port/channel.ts';
import type { Timer } from '../port/host.ts';
import { ControlChannel } from '../session/control-channel.ts';
import type { SessionElement } from '../session/element-connection.ts';
import type { SelectedElement } from '../session/element-selector.ts';
import type { FailoverReason } from '../session/session-handler.ts';
import { sessionDefaults } from '../session/session-options.ts';
import { bulkBytes } from '../session/silence-watchdog.ts';
import type { CallClient } from './call-client.ts';
import { callMessage, callVersion, probeId, readReply, sealMethod } from './call-messages.ts';
import type { Answer, CallHead, CallReply, CallRequest, Received, Welcome } from './call-messages.ts';
import type { CallSession } from './call-session.ts';
import type { PendingCall } from './pending-call.ts';
import { shortMessage } from './short-heads.ts';
import type { EncodedValue } from './values.ts';

const longestWorkingMs = 60_000;
/** A server holds a session for one to two such times after its last call, so that calls in a row need not bring the state. */
const idleMs = 1_000;
/** Sessions that one message releases. */
const releasesAtOnce = 32;

/** A server of version 1 needs a connection for each session, which begins with its state. */
export interface SoleSession {
  readonly cookie: Uint8Array | undefined;
  readonly state: number;
}

/** A client's connection to one server, which all its sessions there share. */
export class ServerLink implements AssociationHandler {
  readonly element: SessionElement;
  /** By the number under which the server knows them. */
  readonly sessions = new Map<number, CallSession>();
  readonly calls = new Map<number, PendingCall>();
  /** Undefined until the server has answered, and for version 1. */
  welcome: Welcome | undefined;
  /** The server speaks version 1. */
  isOld = false;
  /** Why it takes no further sessions. */
  leftFor: FailoverReason | undefined;
  /** From the server's business card. */
  recommended: readonly SelectedElement[] = [];
  readonly #client: CallClient;
  readonly #sole: SoleSession | undefined;
  readonly #association: Association;
  readonly #control: ControlChannel;
  #phase: 'connecting' | 'greeting' | 'ready' | 'over' = 'connecting';
  /** Sessions and uploads that have something to send when there is room, in the order of their turns. */
  readonly #blocked = new Set<CallSession | PendingCall>();
  #isCongested = false;
  #released: number[] = [];
  #heardAtMs = 0;
  /** For whatever the present phase waits for. */
  #timer: Timer | undefined;
  #idleTimer: Timer | undefined;

  constructor(client: CallClient, element: SessionElement, sole?: SoleSession) {
    const {
      host,
      connectElement,
      profile = 'rfc',
      connectTimeoutMs = sessionDefaults.connectTimeoutMs,
    } = client.options;
    this.#client = client;
    this.element = element;
    this.#sole = sole;
    this.#association = connectElement(element.transport, this);
    const handler = {
      onControlMessage: (message: AsapMessage) => this.#onControlMessage(message),
      onUndecodable: () => this.abort('misbehaved'), // it may have been a cookie
      onFlood: () => this.abort('misbehaved'),
    };
    this.#control = new ControlChannel(this.#association, handler, { host, profile });
    this.#timer = host.setTimer(connectTimeoutMs, () => this.abort('lost'));
  }

  get isReady(): boolean {
    return this.#phase === 'ready';
  }

  /** Why one side does not accept the other. */
  get denial(): string | undefined {
    return this.#association.denial;
  }

  get isShared(): boolean {
    return this.#sole === undefined;
  }

  /** If not, the sender is told when there is. */
  hasRoomFor(sender: CallSession | PendingCall): boolean {
    if (this.isReady && !this.#isCongested) return true;
    this.#blocked.add(sender);
    return false;
  }

  send(request: CallRequest, value?: EncodedValue, cookie?: Uint8Array): void {
    const short = this.welcome && shortMessage(request, value, cookie);
    if (!this.#association.send(short ?? callMessage(request, value, cookie))) this.#isCongested = true;
  }

  sendCall(call: PendingCall, head: CallHead, input: EncodedValue): void {
    const { host, silenceTimeoutMs } = this.#client.options;
    this.send(head, input);
    if (this.calls.size === 0) this.#heardAtMs = host.nowMs();
    this.calls.set(call.id, call);
    if (this.#timer === undefined) this.#watch(silenceTimeoutMs);
    this.#idleTimer ??= host.setTimer(idleMs, () => this.#releaseIdle());
  }

  /** Forgets a session. @param isHeld the server has to be told */
  release(number: number, session: CallSession, isHeld: boolean): void {
    this.sessions.delete(number);
    this.#blocked.delete(session);
    if (!this.isShared) this.close();
    else if (isHeld && this.#released.push(number) >= releasesAtOnce) this.#sendReleases();
    if (this.leftFor !== undefined) this.#client.closeLeftLinks();
  }

  /** Delivers what was sent, and ends. */
  close(): void {
    if (this.#phase === 'over') return;
    if (this.#phase === 'connecting') this.#association.abort();
    else this.#association.close();
    this.#end('closed');
    this.#timer = this.#client.options.host.setTimer(sessionDefaults.closeTimeoutMs, () =>
      this.#association.abort(),
    );
  }

  abort(reason: FailoverReason): void {
    this.#association.abort();
    this.#end(reason);
  }

  onUp(): void {
    if (this.#phase === 'over') return;
    const { name: session, options } = this.#client;
    const workingMs = Math.floor(Math.min(longestWorkingMs, options.silenceTimeoutMs / 3));
    const hello = { type: 'hello', session, workingMs, joins: true } as const;
    this.#phase = 'greeting';
    this.#heardAtMs = options.host.nowMs();
    this.#timer?.cancel();
    this.#watch(options.silenceTimeoutMs);
    if (this.#sole === undefined) {
      this.send({ ...hello, hasState: false, state: 0, version: callVersion });
      this.send({ type: 'call', id: probeId, method: sealMethod, attempt: 1, received: 0, taken: 0 });
      return;
    }
    const { cookie, state } = this.#sole;
    if (cookie !== undefined) this.#control.send({ type: 'cookie-echo', cookie });
    this.send({ ...hello, hasState: true, state });
    this.#greeted(undefined);
  }

  onMessage(message: Message): void {
    if (this.#phase === 'over') return;
    const { host } = this.#client.options;
    const isControl = message.payloadProtocolId === PayloadProtocol.asap;
    const reply = isControl ? undefined : readReply(message);
    // A stalled server says for ever that it is working. Its streams go on only on another connection.
    if (reply?.head.type === 'working' && this.#association.isPeerStalled === true) return;
    this.#heardAtMs = host.nowMs();
    if (isControl) this.#control.receive(message);
    else if (reply === undefined) {
      host.log('warn', 'the server does not answer calls', { bytes: message.data.length });
      this.abort('requested');
    } else if (this.isReady) this.#take(reply);
    else this.#greeted(reply.head.type === 'welcome' ? reply.head : undefined);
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
      this.#heardAtMs = this.#client.options.host.nowMs();
  }

  onDown(reason: DownReason): void {
    this.#end(reason === 'unreachable' ? 'lost' : reason);
    this.#timer?.cancel();
    this.#client.onLinkDown(this);
  }

  #greeted(welcome: Welcome | undefined): void {
    this.#phase = 'ready';
    this.welcome = welcome;
    this.isOld = welcome === undefined;
    this.#client.onLinkReady(this);
    if (!this.#isCongested) this.onWritable();
  }

  #take(reply: Received<CallReply>): void {
    const { head, cookie } = reply;
    if ('state' in head) this.calls.get(head.id)?.session.onAnswer(reply as Received<Answer>);
    else if (head.type === 'cookie' && cookie !== undefined)
      this.sessions.get(head.session)?.onCookie(cookie);
    else if (head.type === 'away') this.sessions.get(head.id)?.onAway(head);
    else if (head.type === 'pull') this.calls.get(head.id)?.onPull(head.taken);
    else if (head.type === 'welcome') this.#greeted(head);
    else if (head.type === 'leaving') this.#leave('closed');
  }

  #onControlMessage(message: AsapMessage): void {
    const { poolHandle, selector } = this.#client.options;
    const rejections: number[] = [CauseCode.lackOfResources, CauseCode.securityRejection];
    if (message.type === 'cookie' && !this.isShared)
      for (const session of [...this.sessions.values()]) session.onCookie(message.cookie);
    else if (message.type === 'business-card') {
      if (message.poolHandle === poolHandle && selector.ignoresRecommendations !== true)
        this.recommended = message.elements;
    } else if (message.type === 'error' && message.causes.some(({ code }) => rejections.includes(code)))
      this.abort('rejected');
    else this.#control.ignore(message);
  }

  /** The timer outlives single calls: to start one for each would cost more. */
  #watch(delayMs: number): void {
    const { host, silenceTimeoutMs } = this.#client.options;
    if (delayMs === Infinity) return;
    this.#timer = host.setTimer(delayMs, () => {
      this.#timer = undefined;
      if (this.isReady && this.calls.size === 0) return;
      // A call that has cost a server may simply block for long, so the next server gets more time.
      let losses = 0;
      for (const call of this.calls.values()) losses = Math.max(losses, call.losses);
      const leftMs = this.#heardAtMs + silenceTimeoutMs * (1 + losses) - host.nowMs();
      if (leftMs > 0) {
        this.#watch(leftMs);
        return;
      }
      if (this.#association.isPeerStalled === true) {
        const text =
          'its release stops reading when more than 1 MiB is on its way over TCP or TLS: upgrade it';
        host.log('warn', 'server stalled', { elementId: this.element.elementId, text });
      }
      this.abort('silent');
    });
  }

  #releaseIdle(): void {
    this.#idleTimer = undefined;
    for (const session of this.sessions.values()) session.onIdleTime();
    if (this.#released.length > 0) this.#sendReleases();
    if (this.sessions.size > 0)
      this.#idleTimer = this.#client.options.host.setTimer(idleMs, () => this.#releaseIdle());
  }

  #sendReleases(): void {
    this.send({ type: 'release', sessions: this.#released });
    this.#released = [];
  }

  #leave(reason: FailoverReason): void {
    if (this.leftFor !== undefined) return;
    this.leftFor = reason;
    this.#client.onLinkLeft(this, reason);
  }

  #end(reason: FailoverReason): void {
    if (this.#phase === 'over') return;
    this.#phase = 'over';
    this.#timer?.cancel();
    this.#idleTimer?.cancel();
    this.#leave(reason);
    for (const session of [...this.sessions.values()]) session.onLinkLost(reason);
  }
}
