import type { Message, ServedSession, Timer } from '@rserpool/pool-engine';
import { BusyMap, runInContext } from '@rserpool/pool-engine/internal';
import type { ServedSessionHandler } from '@rserpool/pool-engine/internal';
import { BulkReader } from '../bulk-messages.ts';
import { abortedMidway, callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { callVersion, headHeapBytesOf, probeId, readRequest, sealMethod } from '../call-messages.ts';
import type { CallHead, CallRequest, CancelRequest, Hello, Open, Received } from '../call-messages.ts';
import { CallInput } from './call-input.ts';
import { ClientLink } from './client-link.ts';
import { HostedSession } from './hosted-session.ts';
import { IncomingCall } from './incoming-call.ts';
import { openState } from './opened-state.ts';
import type { OpenedState } from './opened-state.ts';
import type { CallServerOptions } from './server-options.ts';
import { leastSessionBytes } from './session-memory.ts';
import { reportException } from './application-exceptions.ts';

/** How long a server that leaves waits for its client to close. The client may first have its idle sessions sealed with a new key. */
const lingerMs = 2_000;

/** The server's side of one connection: it greets the client, and hands its requests to sessions and calls. */
export class CallServer implements ServedSessionHandler {
  readonly #connection: ServedSession;
  readonly #options: CallServerOptions;
  readonly #requests = new BulkReader(readRequest);
  /** Undefined until `hello`. */
  #link: ClientLink | undefined;
  /** Under `undefined`: the calls that name no session. That one goes only when the server leaves. */
  readonly #sessions = new BusyMap<number | undefined, HostedSession>();
  #isLeaving = false;
  /** The last session for which there was no room. Its calls follow it, and count as refused. */
  #refusedSession: number | undefined;
  readonly #timers: Timer[] = [];

  constructor(connection: ServedSession, options: CallServerOptions) {
    this.#connection = connection;
    this.#options = options;
  }

  onState(): void {
    // Cookies come with `open`.
  }

  onMessage(message: Message): void {
    const request = this.#requests.read(message);
    if (request === 'incomplete') return;
    if (request === undefined) {
      this.#options.host.log('warn', 'not a call', {
        text: "a client has sent a plain message, but this pool serves RPC. Use 'connect' from 'rserpool/rpc' instead of 'openSession'.",
        peer: this.#connection.remote,
        bytes: message.data.length,
      });
      this.#connection.reject();
    } else if (this.#link !== undefined) this.#take(this.#link, request, message);
    else if (request.head.type === 'hello') this.#welcome(request.head); // all else was meant for the last server
  }

  onWritable(): void {
    this.#link?.onWritable();
  }

  onDown(): void {
    this.#link?.abandonWaiting();
    for (const session of this.#sessions.values()) session.drop(this.#isLeaving);
    this.#link?.onDown();
    for (const timer of this.#timers) timer.cancel();
  }

  /**
   * Ends the calls that run, and leaves everything else to the next server.
   * @param streamsMs streams that take longer continue there
   */
  leave(streamsMs = 0): void {
    const leaveAll = (cutsStreams: boolean): void => {
      for (const session of this.#sessions.values()) session.leave(cutsStreams);
    };
    if (this.#link === undefined) this.#connection.reject();
    else if (!this.#isLeaving) this.#link.send({ type: 'leaving' });
    this.#isLeaving = true;
    if (streamsMs > 0 && streamsMs < Infinity)
      this.#timers.push(this.#options.host.setTimer(streamsMs, () => leaveAll(true)));
    leaveAll(streamsMs === 0);
  }

  /** The keys of `sealing` have changed. The client brings those of its sessions that are idle. */
  onNewKeys(): void {
    this.#introduce();
    for (const session of this.#sessions.values()) session.sealAgain();
  }

  #introduce(): void {
    const { service, sealing, invitesComparison: compare } = this.#options;
    const { methods = [], hidesSave } = service;
    const keys = sealing?.keys.map(({ fingerprint }) => fingerprint) ?? [];
    const hasOnce = service.once.size > 0 || undefined;
    this.#link?.send({
      type: 'welcome',
      version: callVersion,
      methods,
      keys,
      hostName: this.#options.hostName,
      hidesSave,
      hasOnce,
      hasOwners: service.hasOwners === true || undefined,
      hasNames: true,
      keepsCallers: true,
      compare,
    });
  }

  #take(link: ClientLink, request: Received<CallRequest>, message: Message): void {
    const { head, cookie } = request;
    if (head.type === 'call' && head.id === probeId) return;
    if (head.type === 'call')
      this.#accept(link, request as Received<CallHead>, headHeapBytesOf(message, head));
    else if (head.type === 'open') this.#open(link, head, cookie);
    else if (head.type === 'release') for (const id of head.sessions) this.#sessions.get(id)?.drop();
    else if (head.type === 'take') link.callOf(head.id)?.onTake(head.taken);
    else if (head.type === 'cancel' && this.#isMove(head))
      link.callOf(head.id)?.abandon(abortedMidway(), true);
    else if (head.type === 'ack') link.callOf(head.id)?.onAck();
    else if (head.type === 'cancel') link.callOf(head.id)?.cancel(head);
    else if (head.type === 'segment') link.callOf(head.id)?.journal?.onSegment(request.encoded);
    else if (head.type === 'held') link.callOf(head.id)?.journal?.onHeld(head.segments, head.read);
    else if (head.type !== 'hello') link.callOf(head.id)?.onPart(request, head.type === 'end');
  }

  #isMove({ departure, timedOut }: CancelRequest): boolean {
    return departure === undefined && timedOut !== true && this.#options.isRelayDraining?.() === true;
  }

  #welcome(hello: Hello): void {
    const { version = 1 } = hello;
    if (version < callVersion) {
      const text = `a client speaks version ${version} of the format of calls, and this server version ${callVersion}, so it is rejected. Upgrade the client.`;
      this.#options.host.log('warn', 'old client', { text, peer: this.#connection.remote });
      this.#connection.reject();
      return;
    }
    this.#link = new ClientLink(this.#connection, this.#options, hello);
    this.#introduce();
    this.#host(this.#link, undefined);
  }

  #open(link: ClientLink, open: Open, cookie: Uint8Array | undefined): void {
    if (this.#sessions.has(open.session)) return; // no honest caller does that
    const refusal = this.#isLeaving ? 'moved' : this.#makeRoom(cookie) ? undefined : 'overloaded';
    if (refusal === 'overloaded') this.#refusedSession = open.session;
    const opened = refusal ?? this.#restore(link, open, cookie);
    if (typeof opened === 'string') link.send({ type: 'away', id: open.session, reason: opened, begun: [] });
  }

  /** @returns whether there is room for one more session */
  #makeRoom(cookie: Uint8Array | undefined): boolean {
    const { host, scheduler, service } = this.#options;
    if (!scheduler.makeRoom()) return false;
    const budget = service.newState && service.budget;
    const demand = cookie === undefined ? 'new' : 'returning';
    if (budget === undefined || budget.admits(demand, leastSessionBytes(cookie))) return true;
    budget.onRejected(host, 'session');
    return false;
  }

  /** @returns the session, or why its state is refused */
  #restore(link: ClientLink, open: Open, cookie: Uint8Array | undefined): HostedSession | string {
    const { host, service, requestContext, meter } = this.#options;
    const { newState } = service;
    if (newState === undefined) return cookie === undefined ? this.#host(link, open.session) : 'no-state';
    try {
      const state = runInContext(requestContext?.(), () => openState(this.#options, newState, open, cookie));
      if (typeof state !== 'string') {
        if (cookie !== undefined) meter?.onResume();
        return this.#host(link, open.session, state);
      }
      meter?.onStateRefused(state);
      if (state !== 'expired')
        host.log('warn', 'state cookie refused', {
          text: `a client's state was not restored (${state}); check that all servers have the same state keys`,
          peer: this.#connection.remote,
          reason: state,
        });
      return state;
    } catch (thrown) {
      if (cookie !== undefined) meter?.onStateRefused('unusable');
      return `Error: ${reportException(this.#options, 'no state made', thrown)}`;
    }
  }

  #host(link: ClientLink, id: number | undefined, state?: OpenedState): HostedSession {
    const { host, scheduler } = this.#options;
    const session = new HostedSession(link, id, state, () => {
      this.#sessions.delete(id);
      scheduler.removeSession(session);
      // A rejection says that nothing has begun of what may still be on its way.
      if (this.#sessions.size === 0)
        this.#timers.push(host.setTimer(lingerMs, () => this.#connection.reject()));
    });
    this.#sessions.set(id, session);
    if (id !== undefined) scheduler.addSession(session);
    return session;
  }

  #accept(link: ClientLink, request: Received<CallHead>, headHeapBytes: number): void {
    const { head } = request;
    const { id } = head;
    if (link.callOf(id) !== undefined) return;
    if (this.#isLeaving && head.session === undefined) {
      link.send({ type: 'away', id, reason: 'moved', begun: [] });
      return;
    }
    const session = this.#sessions.get(head.session);
    const meter = link.meterOf(head.method);
    if (session === undefined) {
      // It has been sent away, and takes its calls along.
      if (head.session === undefined || head.session !== this.#refusedSession) return;
      meter?.onCall(head.method, head.attempt);
      meter?.onError(head.method, callFailures.overloaded);
      meter?.onOutcome(head.method, 'refused', undefined);
      return;
    }
    const refusal = this.#refusalOf(head, session, link);
    meter?.onCall(head.method, head.attempt);
    if (refusal === undefined) {
      const { host, scheduler } = this.#options;
      const input = new CallInput(request, headHeapBytes, host, scheduler.limits.budgets);
      const call = new IncomingCall(head, input, link, session);
      session.add(call);
      if (call.phase === 'waiting' && !input.reserveToWait()) call.shed();
    } else {
      meter?.onError(head.method, refusal.code);
      meter?.onOutcome(head.method, 'declined', undefined);
      session.answer('error', id, JSON.stringify(refusal));
    }
  }

  #refusalOf(
    { method, attempt, session, named }: CallHead,
    { kept, named: namedState }: HostedSession,
    link: ClientLink,
  ): CallFailure | undefined {
    const { service } = this.#options;
    if (service.newState !== undefined && kept === undefined) {
      const message =
        "this pool serves a class, so calls need a session. Open one with 'session()', and call its methods.";
      return { code: callFailures.needsSession, message };
    }
    if (method === sealMethod) {
      const message =
        'these servers serve an object, so there is no state to save. Serve a class to use session tokens.';
      return kept === undefined ? { code: callFailures.noState, message } : undefined;
    }
    if (service.newState === undefined && session !== undefined && link.hello.needsState === true) {
      const message =
        "this pool serves an object, which all sessions would share. Serve the class instead of an instance, or call without 'session()'.";
      return { code: callFailures.noState, message };
    }
    // The method of an unfinished call may have been removed since.
    if (namedState !== undefined && named?.checks === true) return undefined;
    if (!service.hasMethod(method)) {
      const ownSave = namedState === undefined ? saveHint : namedSaveHint;
      const hint = method === 'save' && kept !== undefined ? ownSave : " in the server's option 'methods'";
      return {
        code: callFailures.unknownMethod,
        message: `there is no method '${method.slice(0, 200)}'${hint}`,
      };
    }
    if (attempt > 1 && service.once.has(method))
      return {
        code: callFailures.perhapsDone,
        message: `${method}: an earlier attempt may have run, before a failover or a hook's retry. The method is listed in 'once', so it was not run again; check its outcome before you repeat it.`,
      };
    return undefined;
  }
}

const namedSaveHint = '. A named session has no token: each call stores its state.';
const saveHint =
  ". A class of this pool defines its own 'save', so use 'saveSession(session)' to get a session token.";
