import type { Message } from '../port/association.ts';
import type { Host, Timer } from '../port/host.ts';
import type { CookieOrigin } from '../session/cookie-seal.ts';
import type { ServedSession, ServedSessionHandler } from '../session/served-session.ts';
import { callFailures } from './call-failures.ts';
import type { CallFailure } from './call-failures.ts';
import { callVersion, probeId, readRequest, sealMethod } from './call-messages.ts';
import type { CallHead, CallRequest, Hello, Open, Received } from './call-messages.ts';
import type { CallScheduler } from './call-scheduler.ts';
import { CallerClock } from './caller-clock.ts';
import { ClientLink } from './client-link.ts';
import { HostedSession } from './hosted-session.ts';
import { IncomingCall } from './incoming-call.ts';
import { KeptState } from './kept-state.ts';
import type { CallService } from './served-call.ts';
import { StateCookies } from './state-cookies.ts';
import type { StateSealing } from './state-cookies.ts';

export interface CallServerOptions {
  readonly host: Host;
  readonly service: CallService;
  /** A cryptographic hash as text, for keys of calls. */
  readonly digest: (data: Uint8Array) => string;
  /** Shared by all connections of the server. Without it, the server speaks version 1 only. */
  readonly scheduler?: CallScheduler | undefined;
  /** The connection must then have plain cookies. Without it the connection seals them, which is enough for version 1. */
  readonly sealing?: StateSealing | undefined;
  /** For tests: sends each session away after each call. */
  readonly movesSessions?: boolean | undefined;
}

/** How long a server that leaves waits for its client to close. The client may first have its idle sessions sealed with a new key. */
const lingerMs = 2_000;

/** The server's side of the calls on one connection; `CallSession` has the rules. */
export class CallServer implements ServedSessionHandler {
  readonly #connection: ServedSession;
  readonly #options: CallServerOptions;
  #link: ClientLink | undefined;
  /** Set by the first call. */
  #clock: CallerClock | undefined;
  /** Under `undefined`: the calls that name no session. In version 1 these are all. */
  readonly #sessions = new Map<number | undefined, HostedSession>();
  /** Version 1: what the caller has echoed. */
  #echoed: Uint8Array[] = [];
  #isLeaving = false;
  readonly #timers: Timer[] = [];

  constructor(connection: ServedSession, options: CallServerOptions) {
    this.#connection = connection;
    this.#options = options;
  }

  onState(cookie: Uint8Array, _: CookieOrigin | undefined, change?: Uint8Array): void {
    this.#echoed = change === undefined ? [cookie] : [cookie, change];
  }

  onStateRefused(): void {
    // `hello` says that the caller has a state, and then it is sent to another server.
  }

  onMessage(message: Message): void {
    const request = readRequest(message);
    if (request === undefined) {
      this.#options.host.log('warn', 'not a call', {
        peer: this.#connection.remote,
        bytes: message.data.length,
      });
      this.#connection.reject();
    } else if (this.#link !== undefined) this.#take(this.#link, request);
    else if (request.head.type === 'hello') this.#welcome(request.head); // all else was meant for the last server
  }

  onWritable(): void {
    this.#link?.onWritable();
  }

  onDown(): void {
    for (const call of this.#link?.calls.values() ?? []) if (call.phase === 'waiting') call.abandon();
    for (const session of this.#sessions.values()) session.drop();
    this.#link?.onDown();
    this.#clock?.stop();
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
    else if (this.#link.isShared && !this.#isLeaving) this.#link.send({ type: 'leaving' });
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
    const { service, sealing } = this.#options;
    const keys = sealing?.keys.map(({ fingerprint }) => fingerprint) ?? [];
    if (this.#link?.isShared === true)
      this.#link.send({ type: 'welcome', version: callVersion, methods: service.methods ?? [], keys });
  }

  #take(link: ClientLink, request: Received<CallRequest>): void {
    const { head, value, cookie } = request;
    if (head.type === 'call') this.#accept(link, request as Received<CallHead>);
    else if (head.type === 'open') this.#open(link, head, cookie);
    else if (head.type === 'release') for (const id of head.sessions) this.#sessions.get(id)?.drop();
    else if (head.type === 'take') link.calls.get(head.id)?.onTaken(head.taken);
    else if (head.type === 'cancel') link.calls.get(head.id)?.cancel();
    else if (head.type !== 'hello') link.calls.get(head.id)?.onPart(value, head.type === 'end');
  }

  #welcome(hello: Hello): void {
    const { service } = this.#options;
    const link = new ClientLink(this.#connection, this.#options, hello);
    const hasState = service.newState !== undefined;
    this.#link = link;
    this.#introduce();
    const isSession = hasState && hello.hasState && !link.isShared;
    const session = isSession
      ? this.#restore(link, undefined, this.#echoed, Infinity)
      : this.#host(link, undefined);
    if (typeof session === 'string' || (session.kept?.sentNumber ?? 0) !== hello.state)
      this.#connection.reject();
    // An idle caller gets the newest key too. It learns the number of a state only from answers.
    else if (session.kept?.number === hello.state) session.save();
  }

  #open(
    link: ClientLink,
    { session: id, token, maxAgeMs = Infinity }: Open,
    cookie: Uint8Array | undefined,
  ): void {
    if (!link.isShared || this.#sessions.has(id)) return; // no honest caller does that
    const limitMs =
      token === true ? Math.min(maxAgeMs, this.#options.sealing?.maxTokenAgeMs ?? Infinity) : Infinity;
    const refusal = this.#isLeaving ? 'moved' : link.scheduler.makeRoom() ? undefined : 'overloaded';
    const opened = refusal ?? this.#restore(link, id, cookie === undefined ? [] : [cookie], limitMs);
    if (typeof opened === 'string') link.send({ type: 'away', id, reason: opened, begun: [] });
  }

  /** @returns the session, or why its state is refused */
  #restore(
    link: ClientLink,
    id: number | undefined,
    given: Uint8Array[],
    maxAgeMs: number,
  ): HostedSession | string {
    const { host, service, sealing } = this.#options;
    const [sealed] = given;
    if (service.newState === undefined) return sealed === undefined ? this.#host(link, id) : 'no-state';
    const cookies = sealing && new StateCookies(sealing, host);
    const opened = cookies && sealed ? cookies.open(sealed, maxAgeMs) : given;
    if (typeof opened === 'string') {
      const fields = { peer: this.#connection.remote, reason: opened };
      if (opened !== 'expired') host.log('warn', 'state cookie refused', fields);
      return opened;
    }
    try {
      const kept = new KeptState(service.newState, opened, service.outsideState, service.codec);
      return this.#host(link, id, kept, cookies);
    } catch (thrown) {
      host.log('error', 'no state made', { text: String(thrown) });
      return String(thrown);
    }
  }

  #host(link: ClientLink, id: number | undefined, kept?: KeptState, cookies?: StateCookies): HostedSession {
    const onGone = (): void => {
      this.#sessions.delete(id);
      link.scheduler.sessions.delete(session);
      // A rejection says that nothing has begun of what may still be on its way.
      if (this.#sessions.size === 0 && link.isShared)
        this.#timers.push(this.#options.host.setTimer(lingerMs, () => this.#connection.reject()));
    };
    const session = new HostedSession({ link, id, kept, cookies, onGone });
    this.#sessions.set(id, session);
    if (id !== undefined || kept !== undefined) link.scheduler.sessions.add(session);
    return session;
  }

  #accept(link: ClientLink, request: Received<CallHead>): void {
    const { head } = request;
    const { id } = head;
    if (link.calls.has(id) || (link.isShared && id === probeId)) return;
    if (link.isShared && this.#isLeaving && head.session === undefined) {
      link.send({ type: 'away', id, reason: 'moved', begun: [] });
      return;
    }
    const session = this.#sessions.get(head.session);
    if (session === undefined) return; // it has been sent away, and takes its calls along
    const refusal = this.#refusalOf(head, session, link);
    this.#clock ??= new CallerClock(link.scheduler.stalls);
    if (refusal === undefined) session.add(new IncomingCall(request, link, session, this.#clock));
    else session.answer('error', id, JSON.stringify(refusal));
  }

  #refusalOf(
    { method, attempt }: CallHead,
    { kept }: HostedSession,
    link: ClientLink,
  ): CallFailure | undefined {
    const { service } = this.#options;
    if (service.newState !== undefined && kept === undefined) {
      const message = 'these servers keep a state for each session: open one first';
      return { code: callFailures.needsSession, message };
    }
    if (method === sealMethod && link.isShared) {
      const message = 'these servers serve an object, so there is no state to save';
      return kept === undefined ? { code: callFailures.noState, message } : undefined;
    }
    if (service.kindOf(method) === undefined)
      return { code: callFailures.unknownMethod, message: `there is no method '${method.slice(0, 200)}'` };
    if (attempt > 1 && service.once.has(method))
      return {
        code: callFailures.perhapsDone,
        message: `${method}: lost with its server, which may have done it`,
      };
    return undefined;
  }
}
