import {
  callFailures,
  callMessage,
  canonicalForm,
  encodeValue,
  failureOf,
  readReply,
  streamWindow,
} from '@rserpool/call-engine';
import type {
  CallAttempt,
  CallFailure,
  CallMeta,
  CallReply,
  CallRequest,
  EncodedValue,
  Received,
} from '@rserpool/call-engine';
import type {
  FailoverCompleted,
  FailoverReason,
  FailoverStarted,
  Host,
  Message,
  SessionElement,
  SessionEngine,
  SessionHandler,
} from '@rserpool/core';

/** What became of a call. */
export type CallEnd =
  | { readonly done: true; readonly result: unknown }
  | {
      /** Nothing of it is in the state. Undefined if there is no state, and the call's server was lost: nobody knows then. */
      readonly done: false | undefined;
      readonly failure: CallFailure;
    };

/** Callbacks of a call. Except for `onAttempt`, they are never called inside a call of the caller's own methods. */
export interface CallHandler {
  /** A server is about to get the call. What this changes in the call's `meta` is sent along. */
  onAttempt?(attempt: CallAttempt): void;
  /** The server that had the call is lost. Unless the call ends now, the next one gets it. */
  onLost?(reason: FailoverReason): void;
  /** The next item of a stream. Tell {@link Version1Caller.taken} when the application has it. */
  onItem(value: unknown): void;
  /** The last callback. */
  onEnd(end: CallEnd): void;
}

export interface CallerOptions {
  readonly host: Host;
  /** Whether the servers keep a state for the session. Without one they run calls side by side. */
  readonly hasState: boolean;
  /** The same as the session's. */
  readonly silenceTimeoutMs: number;
}

interface OpenCall {
  readonly id: number;
  readonly method: string;
  readonly input: EncodedValue;
  readonly meta: CallMeta | undefined;
  readonly handler: CallHandler;
  /** Servers that got it, without those that sent the session away: they have not begun it. */
  attempts: number;
  /** Items that have come, those that the application has taken, and the last number of these that the server was told. */
  received: number;
  taken: number;
  takenTold: number;
  /** To the server that the session has now. */
  isSent: boolean;
  /** An item has come from that server. */
  isServed: boolean;
  isWithdrawn: boolean;
  /** Servers in a row that were lost while it was a suspect. */
  losses: number;
}

/** Servers in a row that may be lost with the same call; then it is given up. */
const maxLosses = 5;
const longestWorkingMs = 60_000;

const ownFailures = {
  [callFailures.withdrawn]: 'taken back before it was done',
  [callFailures.gaveUp]: `given up, since ${maxLosses} servers in a row were lost with it`,
  [callFailures.closed]: 'the session was closed',
};

/** Reasons to leave a server that a call can have caused. */
const suspicious: ReadonlySet<FailoverReason> = new Set(['lost', 'aborted', 'silent']);

/**
 * A client of version 1 of the format, with an association for its one session, as release 0.1 has it. Worlds run it against today's server.
 *
 * Each call changes the session's state once or not at all, however many servers fail
 * meanwhile, and the caller learns which:
 *
 * - A server first sends the answer to a call, then the cookie with the state that the call has left. The answer counts when the cookie is
 *   there. At a failover, answers without their cookie are forgotten.
 * - Each server gets all calls that are still open, oldest first, after a `hello` that names the state which the caller holds.
 * - A call that is withdrawn ends when the server has said whether that was in time.
 */
export class Version1Caller implements SessionHandler {
  readonly #options: CallerOptions;
  readonly #name: string;
  /** Oldest first. */
  readonly #calls = new Map<number, OpenCall>();
  #session: SessionEngine | undefined;
  /** To be sent on this connection: small messages first. */
  #requests: CallRequest[] = [];
  #unsent: OpenCall[] = [];
  /** Who gets what is sent; undefined while there is no connection. */
  #element: SessionElement | undefined;
  #isWritable = false;
  #isClosed = false;
  #lastId = 0;
  /** The number of the state that the session's cookie has. */
  #state = 0;
  /** Replies that tell of a state whose cookie has not come yet. */
  #early: Received<CallReply>[] = [];

  constructor(options: CallerOptions) {
    this.#options = options;
    this.#name = `${hex(options.host.randomUint32())}${hex(options.host.randomUint32())}`;
  }

  /** Number of calls that have not ended. */
  get openCalls(): number {
    return this.#calls.size;
  }

  /** @param session must not resend by itself, nor have a deadline. It may be open already. */
  start(session: SessionEngine): void {
    this.#session = session;
    const { phase, element } = session.state;
    if (phase === 'open' && element !== undefined) this.onOpen(element);
    else session.open();
  }

  /**
   * Calls a method. Calls of a session with a state take effect one after the other.
   * @returns the call's number, for the other methods
   * @throws TransportError invalid-argument, message-size for an input that cannot travel
   */
  call(method: string, input: unknown, handler: CallHandler, meta?: CallMeta): number {
    const id = this.#lastId + 1;
    const call: OpenCall = {
      id,
      method,
      input: canonicalForm(encodeValue(input)),
      meta,
      handler,
      attempts: 0,
      received: 0,
      taken: 0,
      takenTold: 0,
      isSent: false,
      isServed: false,
      isWithdrawn: false,
      losses: 0,
    };
    this.#lastId = id;
    this.#calls.set(id, call);
    this.#unsent.push(call);
    if (this.#isClosed) this.#options.host.setTimer(0, () => this.onClosed());
    else this.#pump();
    return id;
  }

  /** The application has taken an item of a stream, so there is room for another one. */
  taken(id: number): void {
    const call = this.#calls.get(id);
    if (call === undefined) return;
    call.taken++;
    if (!call.isSent || call.taken - call.takenTold < streamWindow / 2) return;
    call.takenTold = call.taken;
    this.#requests.push({ type: 'take', id, taken: call.taken });
    this.#pump();
  }

  /**
   * Takes a call back, because nobody waits for it any more. It ends when it is known whether this was in time. A handler that
   * runs already is told, and decides.
   */
  withdraw(id: number): void {
    const call = this.#calls.get(id);
    if (call === undefined || call.isWithdrawn) return;
    call.isWithdrawn = true;
    if (!call.isSent) this.#options.host.setTimer(0, () => this.#fail(call, callFailures.withdrawn));
    else {
      this.#requests.push({ type: 'cancel', id });
      this.#pump();
    }
  }

  onOpen(element: SessionElement): void {
    const { hasState, silenceTimeoutMs } = this.#options;
    this.#element = element;
    this.#isWritable = true;
    const workingMs = Math.floor(Math.min(longestWorkingMs, silenceTimeoutMs / 3));
    this.#requests = [
      { type: 'hello', session: this.#name, hasState, state: this.#state, workingMs, joins: true },
    ];
    this.#unsent = [...this.#calls.values()];
    this.#pump();
  }

  onResumed({ to }: FailoverCompleted): void {
    this.onOpen(to);
  }

  onMessage(message: Message): void {
    const reply = readReply(message);
    if (reply === undefined) {
      this.#options.host.log('warn', 'the server does not answer calls', { bytes: message.data.length });
      this.#session?.failover();
    } else if (!('state' in reply.head) || reply.head.state === this.#state) this.#take(reply);
    else this.#early.push(reply);
  }

  onCookie(): void {
    const replies = this.#early;
    this.#early = [];
    const last = replies.at(-1)?.head;
    if (last !== undefined && 'state' in last) this.#state = last.state;
    for (const reply of replies) this.#take(reply);
  }

  onCookieRejected(): void {
    this.#session?.failover(); // what it makes count can't count now
  }

  onFailover({ reason }: FailoverStarted): void {
    this.#element = undefined;
    this.#early = []; // nobody has the state that they tell of
    const { hasState } = this.#options;
    const suspects = [...this.#calls.values()].filter(({ isSent, isServed }) => isSent && !isServed);
    // With a state, the calls behind the first one had not begun.
    if (suspicious.has(reason)) for (const call of hasState ? suspects.slice(0, 1) : suspects) call.losses++;
    for (const call of [...this.#calls.values()]) {
      if (call.isSent) call.handler.onLost?.(reason);
      if (reason === 'rejected' && call.isSent && !call.isServed) call.attempts--;
      if (call.isWithdrawn) this.#fail(call, callFailures.withdrawn);
      else if (call.losses === maxLosses) this.#fail(call, callFailures.gaveUp);
      call.isSent = false;
      call.isServed = false;
    }
  }

  onWritable(): void {
    this.#isWritable = true;
    this.#pump();
  }

  onClosed(): void {
    this.#element = undefined;
    this.#isClosed = true;
    for (const call of [...this.#calls.values()]) this.#fail(call, callFailures.closed);
  }

  #take({ head, value }: Received<CallReply>): void {
    const call = 'id' in head ? this.#calls.get(head.id) : undefined;
    if (call === undefined) return;
    if (head.type === 'item') {
      call.received++;
      call.isServed = true;
      call.losses = 0;
      if (!call.isWithdrawn) call.handler.onItem(value);
    } else if (head.type === 'result') this.#end(call, { done: true, result: value });
    else this.#end(call, { done: this.#isDoneBy(call.attempts - 1), failure: failureOf(value) });
  }

  /** With a state, only what is in it was done. Without one, nobody can ask a server that is gone. */
  #isDoneBy(lostServers: number): false | undefined {
    return this.#options.hasState || lostServers === 0 ? false : undefined;
  }

  /** Sends what waits. After the session has asked to wait nothing is sent: it would reach the next server before `hello`. */
  #pump(): void {
    while (this.#element !== undefined && this.#isWritable) {
      const request = this.#requests.shift();
      const call = request === undefined ? this.#unsent.shift() : undefined;
      if (request !== undefined) this.#send(callMessage(request));
      else if (call === undefined) break;
      else if (this.#calls.has(call.id) && !call.isWithdrawn) this.#sendCall(call, this.#element);
    }
    this.#session?.awaitReply(this.#calls.size > 0);
  }

  #sendCall(call: OpenCall, element: SessionElement): void {
    const { id, method, received, taken, input, meta } = call;
    call.isSent = true;
    call.attempts++;
    call.takenTold = taken;
    call.handler.onAttempt?.({ attempt: call.attempts, element });
    this.#send(
      callMessage({ type: 'call', id, method, attempt: call.attempts, received, taken, meta }, input),
    );
  }

  #send(message: Message): void {
    if (this.#session?.send(message) !== 'sent') this.#isWritable = false;
  }

  #fail(call: OpenCall, code: keyof typeof ownFailures): void {
    const failure = { code, message: `${call.method}: ${ownFailures[code]}` };
    this.#end(call, { done: this.#isDoneBy(call.attempts), failure });
  }

  #end(call: OpenCall, end: CallEnd): void {
    if (!this.#calls.delete(call.id)) return;
    this.#session?.awaitReply(this.#calls.size > 0);
    call.handler.onEnd(end);
  }
}

function hex(value: number): string {
  return value.toString(16).padStart(8, '0');
}
