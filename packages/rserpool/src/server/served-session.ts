import { EventEmitter } from 'node:events';
import { ServedSession as ServedSessionEngine } from '@rserpool/core';
import type {
  Association,
  AssociationHandler,
  CookieOrigin,
  DownReason,
  LogLevel,
  Message,
  ServedSessionHandler,
  ServedSessionOptions,
  StateParts,
  StateRefusal,
} from '@rserpool/core';
import { AsyncContext, EventDispatcher, LateSends } from '@rserpool/transport';
import type { Inbox } from '@rserpool/transport';
import { poolHandleText, WireEncodeError } from '@rserpool/wire';
import type { PoolElementParameter } from '@rserpool/wire';
import { addressText } from '../network/address.ts';
import {
  applicationMessage,
  ignoredSignalCheck,
  incomingMessages,
  outgoingMessage,
} from '../messages/application-message.ts';
import type { ApplicationMessage, SendOptions } from '../messages/application-message.ts';
import type { OrUndefined } from '../options/check-options.ts';
import { toWirePolicy, withPolicy } from '../options/policy.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { SendQueue } from '../messages/send-queue.ts';
import { cappedParts, cappedState, checkedParts, isBytes, stateTooLarge } from '../messages/state-parts.ts';
import { formatThrown } from '../format-thrown.ts';
import { deferred, waitAtMost } from '../waiting.ts';

/** @internal */
export interface SessionSettings extends ServedSessionOptions {
  readonly processingTimeoutMs?: number;
}

/** All sessions of a server share one object of settings. */
const serversWithLateReplies = new WeakSet<SessionSettings>();

/** How a session has ended at its server. */
export type ServedSessionEndReason =
  /** The client has closed the session gracefully, so all of its messages to this server have arrived. */
  | 'closed'
  /** The server has closed or rejected the session, as in a drain. The client may continue at another server. */
  | 'closed-by-server'
  /** One side has aborted the session. */
  | 'aborted'
  /** The connection has failed. */
  | 'lost';

/** The result of {@link ServedSession.close}. */
export interface ServedSessionClosed {
  /** How the session has ended. */
  readonly reason: ServedSessionEndReason;
  /** Messages that the client has not acknowledged, oldest first. */
  readonly undelivered: readonly Message[];
}

/**
 * The events of a server's session. A late listener still gets all events but 'end'. If a listener throws
 * or rejects, the session is aborted, and the element emits 'serve-error'.
 */
export interface ServedSessionEvents {
  /** The session comes from another element, which saved this state. Emitted before any message, but an async listener is not awaited; see also `state` and `stateParts`. */
  state: [state: Uint8Array, origin: CookieOrigin | undefined];
  /** The user presented a state cookie that cannot be trusted. */
  'state-refused': [reason: StateRefusal];
  /** The element is shutting down: save the state and close, or finish soon. */
  drain: [];
  /** The session is over at this element, and the loop has read its messages. The argument lists those that the user did not receive. */
  end: [reason: DownReason, undelivered: readonly Message[]];
}

/**
 * The server's side of a session of the message API. Receive messages with `for await`, and reply with {@link send}.
 *
 * After a failover, the state that the previous server saved with {@link saveState} arrives before the first message. The client
 * resends an unanswered request, so make requests idempotent. The loop ends normally however the session ends; {@link endReason} says
 * how.
 * @example
 * ```ts
 * import { PoolElement, type ServedSession } from 'rserpool';
 *
 * // Replies with the highest bid so far. A repeated bid changes nothing.
 * async function serve(session: ServedSession): Promise<void> {
 *   let highest = 0;
 *   session.on('state', (saved) => (highest = Number(Buffer.from(saved).toString())));
 *   session.on('state-refused', () => session.reject());
 *   for await (const message of session) {
 *     const bid = Number(message.text());
 *     if (bid > highest) highest = bid;
 *     session.saveState(Buffer.from(String(highest))); // before the reply
 *     await session.send(String(highest));
 *   }
 * }
 *
 * await PoolElement.register({ pool: 'bids', serve, credential: 'keys/server' });
 * ```
 */
export class ServedSession
  extends EventEmitter<ServedSessionEvents>
  implements AsyncIterable<ApplicationMessage>, AsyncDisposable
{
  readonly #engine: ServedSessionEngine;
  readonly #options: SessionSettings;
  readonly #inbox: Inbox<ApplicationMessage>;
  readonly #sending: SendQueue;
  readonly #events: EventDispatcher<ServedSessionEvents>;
  readonly #over = new AbortController();
  readonly #down = deferred<ServedSessionClosed>();
  readonly #ended = deferred();
  /** Resolves when `serve` has returned, or an ended session is aborted. */
  readonly #workOver = deferred();
  readonly #checkSendOptions = ignoredSignalCheck((event, text) => this.#log('warn', event, text));
  /** `serve` has been called, and has not returned yet. */
  #isServing = false;
  #closeResult: Promise<ServedSessionClosed> | undefined;
  #hasEmittedEnd = false;
  #hasReportedBacklog = false;
  #hasReportedSkippedState = false;
  #state: Uint8Array | undefined;
  #stateParts: StateParts | undefined;
  /** The application has read the restored state from a getter. */
  #wasStateRead = false;
  #hasSavedState = false;
  #hasSent = false;
  #layer: ServedSessionHandler | undefined;
  #onError: ((thrown: unknown) => void) | undefined;
  #endReason: ServedSessionEndReason | undefined;
  /** The client resends or reports the messages of a rejected session. */
  #wasRejected = false;
  /** A server that has sent something since its last read is streaming, and a client may leave a stream at any time. */
  #hasSentSinceRead = false;
  /** False after the warning, and for services that ignore their input. @internal */
  warnsOfUnread = true;
  /** Received messages that the application will never get. */
  #droppedCount = 0;
  /** What the application has sent after its own `close` or `abort`. */
  readonly #unsent: Message[] = [];
  /** Set from the end of the connection until the event 'end'. */
  #lateSends: LateSends<Message> | undefined;

  /** Created by {@link PoolElement} for every connection. @internal */
  constructor(association: Association, options: SessionSettings, context = AsyncContext.capture()) {
    super();
    this.#options = options;
    this.#events = new EventDispatcher<ServedSessionEvents>(
      this,
      (thrown, name) => this.#listenerFailed(thrown, name),
      context,
    );
    // A late listener must neither restore a state that a getter has delivered, nor roll back processed messages.
    const isStateCurrent = (wasHeard: boolean): boolean =>
      !this.#wasStateRead && (this.#inbox.readCount === 0 || !(wasHeard || this.#hasSavedState));
    this.#engine = new ServedSessionEngine(association, options, () => ({
      onState: (state, origin, change, parts) => {
        this.#state = state;
        this.#stateParts = parts;
        this.#layer?.onState(state, origin, change);
        this.#events.emitAndRetain('state', [state, origin], (wasHeard) => {
          if (this.#wasStateRead && !wasHeard) this.#reportSkippedState();
          return isStateCurrent(wasHeard);
        });
      },
      onSealFailed: (thrown) => this.#fail(thrown, 'cookies threw'),
      onStateRefused: (reason) => {
        this.#layer?.onStateRefused(reason);
        this.#events.emitAndRetain('state-refused', [reason], isStateCurrent);
      },
      onMessage: (message) => {
        if (this.#layer === undefined) this.#inbox.push(applicationMessage(message));
        else this.#layer.onMessage(message);
      },
      onMessageDropped: () => {
        this.#droppedCount++;
      },
      onWritable: () => {
        this.#layer?.onWritable();
        this.#sending.onWritable();
      },
      onEndPending: () => {
        if (this.#layer === undefined) this.#inbox.liftBackpressure();
      },
      onDown: (reason, undelivered) => this.#onDown(reason, undelivered),
    }));
    this.#inbox = incomingMessages(this.#engine, options.processingTimeoutMs);
    this.#sending = new SendQueue((message) => {
      if (!this.#engine.wasEndedHere) return this.#engine.send(message) ? 'sent' : 'wait';
      this.#unsent.push(message);
      return 'wait';
    });
  }

  /** Called by the transport. @internal */
  get handler(): AssociationHandler {
    return this.#engine;
  }

  /** Resolves when the connection has ended. The application may still be reading its messages. @internal */
  get down(): Promise<ServedSessionClosed> {
    return this.#down.promise;
  }

  /** Resolves after the event 'end'. @internal */
  get ended(): Promise<void> {
    return this.#ended.promise;
  }

  /** Whether a drain waits for `serve` after the session's end. If the server has closed it, only messages are worth that. @internal */
  get mayFinishWork(): boolean {
    if (this.#endReason !== 'closed-by-server') return this.#endReason === 'closed';
    return !this.#wasRejected && this.#inbox.readCount + this.#inbox.unreadCount > 0;
  }

  /**
   * Runs `serve` in the session's own async context. Listeners also see what it enters before its first `await`.
   * @param onError gets what `serve` or a listener has thrown
   * @returns resolves when `serve` has returned and the session has ended
   * @internal
   */
  start(serve: () => unknown, onError: (thrown: unknown) => void): Promise<void> {
    this.#onError = onError;
    return this.#events.context.run(() => {
      const served = this.#serve(serve);
      this.#events.context = AsyncContext.capture();
      return served;
    });
  }

  /** Tells the application that the server is shutting down. @param cancelled says that the drain was called off @internal */
  emitDrain(cancelled?: AbortSignal): void {
    this.#events.emitAndRetain('drain', [], () => cancelled?.aborted !== true);
  }

  /**
   * Hands the session to an engine that stands on it, which gets all messages and everything else that happens. Only for `serve`,
   * before it waits for anything. @internal
   */
  carry(layerOn: (engine: ServedSessionEngine) => ServedSessionHandler): void {
    this.#layer = layerOn(this.#engine);
  }

  /**
   * The state that the previous element saved; undefined if the session began here. It is set before the first message
   * arrives.
   */
  get state(): Uint8Array | undefined {
    this.#wasStateRead ||= this.#state !== undefined;
    return this.#state;
  }

  /**
   * The restored state, if the previous server saved it in parts. The client can replace the public part, so validate it like any input.
   * `state` is then the private part.
   */
  get stateParts(): StateParts | undefined {
    this.#wasStateRead ||= this.#stateParts !== undefined;
    return this.#stateParts;
  }

  /** The client's address. */
  get peer(): string {
    return addressText(this.#engine.remote);
  }

  /** The client's name as authenticated by TLS; undefined if it has not authenticated. */
  get identity(): string | undefined {
    return this.#engine.identity;
  }

  /**
   * How the session has ended; undefined while its connection is open. The loop ends normally in every case. 'closed' does not prove
   * that an upload is complete: it may have begun at another server, or the client may have closed after an error.
   */
  get endReason(): ServedSessionEndReason | undefined {
    return this.#endReason;
  }

  /**
   * Aborted when the session is over, so that work for it can stop. After the client's `close`, that is when the loop has read all
   * messages. If you set `processingTimeoutMs`, `serve` then gets that much time to return first. Do not pass the signal to work that
   * must finish, such as a stream pipeline that stores the messages.
   */
  get signal(): AbortSignal {
    return this.#over.signal;
  }

  /**
   * Sends a copy of a message; a string is sent as UTF-8. Await it for backpressure: it resolves when the send buffer can take more, not
   * when the message has arrived. The event 'end' lists undelivered messages.
   * @throws `RSerPoolError` with the code `invalid-argument`, synchronously for empty data or a wrong type; `closed` if the session has
   * ended.
   */
  send(data: Uint8Array | string, options: SendOptions = {}): Promise<void> {
    const message = outgoingMessage(data, options);
    this.#checkSendOptions(options);
    this.#hasSent = true;
    this.#hasSentSinceRead ||= !this.signal.aborted && !this.#hasEmittedEnd;
    const hasEndListener = this.listenerCount('end') > 1; // the first is that of the session's owner
    const acceptsLateSends = this.#endReason === 'closed' || hasEndListener;
    if (this.#lateSends === undefined || !acceptsLateSends) return this.#sending.send(message);
    if (!hasEndListener) this.#reportLateReply();
    this.#lateSends.add(message);
    return Promise.resolve();
  }

  /**
   * Sends a copy of the session's state to the client, as a state cookie. If this server fails, the next one resumes from the last state
   * that the client has received. Without the option `cookies` or a credential, the client can read and forge the state.
   *
   * A state can also have three parts, which requires state keys. Each call replaces all three, including a public part that the client
   * has updated; an omitted part is empty. Large unchanged parts are not sent again.
   * @throws `RSerPoolError` with the code `invalid-argument` if the state does not fit into a cookie (65,452 bytes if encrypted), or
   * has parts although there are no state keys.
   */
  saveState(state: Uint8Array | OrUndefined<Partial<StateParts>>): void {
    this.#hasSavedState = true;
    if (isBytes(state)) {
      if (this.#engine.sendCookie(cappedState(state)) === 'too-large') throw stateTooLarge(state.length);
      return;
    }
    const parts = checkedParts(state);
    try {
      if (this.#engine.sendParts(cappedParts(parts)) !== 'too-large') return;
    } catch (thrown) {
      throw RSerPoolError.from(thrown);
    }
    throw stateTooLarge(parts.private.length + parts.immutable.length + parts.public.length);
  }

  /**
   * Tells the user which elements to try, best first, if this one fails (a business card, RFC 5352 section 3.9). The latest
   * recommendation replaces earlier ones.
   * @param elements as returned by {@link PoolUser.resolve}
   * @throws RSerPoolError invalid-argument when they do not fit into a message (64 KiB)
   */
  recommend(elements: readonly PoolElementParameter[]): void {
    try {
      this.#engine.sendBusinessCard(elements.map((element) => withPolicy(element, toWirePolicy)));
    } catch (cause) {
      if (!(cause instanceof WireEncodeError)) throw cause;
      throw new RSerPoolError(ErrorCode.invalidArgument, `recommend: ${cause.message}`, { cause });
    }
  }

  /**
   * Rejects the session; call it before you process a message. The client moves to another server, without reporting this one as failed.
   * It resends an unanswered request there. It resends messages of `send` only with its option `resend`, and otherwise reports them as
   * undelivered. If the client has already closed the session, its messages are lost, which this server logs.
   */
  reject(): void {
    this.#wasRejected ||= this.#endReason === undefined;
    this.#engine.reject();
    if (this.#inbox.readCount === 0) this.#dropUnread();
  }

  /**
   * Delivers what was sent, then ends the session here. A user that has not finished continues at another element. The promise resolves with
   * the undelivered messages, and never rejects. If `serve` is running and has sent nothing, it resolves at once.
   * @typeParam Result is inferred, so that a function that returns `void` can return this call
   */
  // oxlint-disable-next-line typescript/no-invalid-void-type, typescript/no-unnecessary-type-parameters -- released programs use the result as `void`
  close<Result = Promise<ServedSessionClosed & void>>(): Result;
  /** @hidden The released signature. Both are generic, so that a test double without a result still matches. */
  // oxlint-disable-next-line typescript/no-invalid-void-type, typescript/no-unnecessary-type-parameters -- as above
  close<Result extends void>(): Result;
  close(): Promise<ServedSessionClosed> {
    this.#closeResult ??= this.#mayBeFailing
      ? Promise.resolve({ reason: 'closed-by-server', undelivered: [] })
      : this.#down.promise;
    this.#engine.close();
    return this.#closeResult;
  }

  /**
   * `serve` has sent nothing, and may be closing in `finally`. Its exception must abort the session before the close completes,
   * or the client would not count a poison message against `maxDeliveryAttempts`.
   */
  get #mayBeFailing(): boolean {
    const isOpen = this.#endReason === undefined && !this.#engine.wasEndedHere;
    return isOpen && this.#isServing && !this.#hasSent;
  }

  /** Ends the session at once. The client treats this as a server failure, and fails over. */
  abort(): void {
    if (this.#endReason === 'closed') {
      if (this.#isServing) this.reportBacklog();
      else this.#reportUnread(this.#inbox.unreadCount);
    }
    if (this.#hasEmittedEnd) this.#workOver.resolve();
    this.#engine.abort();
    void this.#down.promise.then(() => this.#inbox.flushEvents());
  }

  /** Logs what a running `serve` has not read, because the process may exit before it returns. @internal */
  reportBacklog(): void {
    if (!this.#isServing || this.#hasReportedBacklog || !this.#reportsUnread) return;
    this.#hasReportedBacklog = true;
    this.#reportUnread(0);
    const { unreadCount } = this.#inbox;
    if (unreadCount === 0) return;
    const text = `'serve' has yet to read ${unreadCount} messages of a session that has ended; they are lost if the process exits first, so give 'drain' more time`;
    this.#log('warn', 'messages still queued', text);
  }

  /** Logs that a drain has ended while `serve` still works on the last message of an ended session, or after its loop. @internal */
  reportUnfinishedWork(): void {
    const { readCount, unreadCount } = this.#inbox;
    if (!this.#isServing || this.#wasRejected || readCount === 0 || unreadCount > 0) return;
    const text =
      "the drain has ended before 'serve' returned; its work is lost if the process exits first, so raise the drain's timeout or 'processingTimeoutMs'; if 'serve' itself awaits the drain, remove that 'await'";
    this.#log('warn', 'work unfinished', text);
  }

  /** Messages in order. After leaving a loop, you can start another one. */
  [Symbol.asyncIterator](): AsyncIterator<ApplicationMessage, undefined> {
    return this.#inbox.reader(() => {
      this.#hasSentSinceRead = false;
      this.#events.replay();
    });
  }

  /** `await using` closes it. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async #serve(serve: () => unknown): Promise<void> {
    let outcome: 'returned' | 'cancelled' | 'failed' = 'returned';
    this.#isServing = true;
    try {
      await serve();
      this.#isServing = false;
    } catch (thrown) {
      this.#isServing = false;
      outcome = this.#isEndOfSession(thrown) ? 'cancelled' : 'failed';
      if (outcome === 'failed') this.#fail(thrown, 'serve threw');
    }
    this.#workOver.resolve();
    await this.#ended.promise;
    const { readCount, unreadCount, isReading } = this.#inbox;
    if (outcome === 'cancelled' && this.#endReason === 'closed' && readCount > 0 && !this.#hasSentSinceRead) {
      const cause = "the client closed the session, and its signal or a failed send then stopped 'serve'";
      const advice =
        "to finish such work, set or raise 'processingTimeoutMs'; session.send fails once that time is over or the loop has ended";
      this.#log('warn', 'work cancelled', `${cause}; ${advice}`);
    }
    // A loop may outlive `serve`.
    const hasStoppedReading = outcome !== 'returned' || !isReading;
    this.#reportUnread(hasStoppedReading ? unreadCount : 0);
  }

  /** Clients leave all the time, so each server warns only once. */
  #reportLateReply(): void {
    if (serversWithLateReplies.has(this.#options)) return;
    serversWithLateReplies.add(this.#options);
    const text =
      "a message was sent after the client had closed, and is dropped; if that matters, check session.endReason before you send, or listen for 'end', which lists such messages";
    this.#log('warn', 'reply after close', text);
  }

  #reportSkippedState(): void {
    if (this.#hasReportedSkippedState || this.listenerCount('state') === 0) return;
    this.#hasReportedSkippedState = true;
    const text =
      "a 'state' listener is not called, because it was attached after session.state or stateParts had been read; attach it before the first await of 'serve'";
    this.#log('warn', 'state listener skipped', text);
  }

  get #reportsUnread(): boolean {
    return this.#layer === undefined && !this.#wasRejected && this.warnsOfUnread;
  }

  #reportUnread(queuedCount: number): void {
    const count = this.#droppedCount + queuedCount;
    if (count === 0 || !this.#reportsUnread) return;
    this.warnsOfUnread = false;
    const text = `the session ended (${this.#endReason}) before the server had read ${count} of its messages`;
    this.#log('warn', 'messages not read', text);
  }

  /** Whether an exception only says that the session has ended: a send failed, or the signal stopped some work. */
  #isEndOfSession(thrown: unknown): boolean {
    if (!this.signal.aborted && !this.#hasEmittedEnd) return false;
    if (thrown instanceof RSerPoolError) return thrown.code === ErrorCode.closed;
    return this.signal.aborted && thrown instanceof Error && thrown.name === 'AbortError';
  }

  #listenerFailed(thrown: unknown, name: string): void {
    if (this.#isEndOfSession(thrown)) return;
    this.#dropUnread(); // the loop would process them without its state
    this.#fail(thrown, 'listener threw', { listener: name });
  }

  #fail(thrown: unknown, event: string, fields = {}): void {
    this.abort();
    this.#log('error', event, formatThrown(thrown), fields);
    this.#onError?.(thrown);
  }

  #dropUnread(): void {
    this.#droppedCount += this.#inbox.unreadCount;
    if (this.#endReason === 'closed') this.#endReason = 'closed-by-server'; // the loop does not get all messages after all
    this.#inbox.clear();
  }

  #onDown(reason: DownReason, unacknowledged: readonly Message[]): void {
    this.#layer?.onDown(reason, unacknowledged);
    const undelivered = [...unacknowledged, ...this.#unsent.splice(0)];
    const endReason = endReasonOf(reason, this.#engine.wasEndedHere);
    const isGraceful = endReason === 'closed';
    const error = new RSerPoolError(ErrorCode.closed, `the session is over: ${reason}`);
    const abortSignal = (): void => this.#events.context.run(() => this.#over.abort(error));
    // Clients leave all the time. It deserves a warning if the server has closed, or has sent more than the transport holds.
    const isSurprising =
      this.#engine.wasClosedHere || (reason === 'aborted' && this.#sending.waitingCount > 1);
    this.#endReason = endReason;
    this.#sending.end();
    this.#lateSends = new LateSends(this.#inbox, undelivered, isGraceful ? 'graceful' : 'failed');
    this.#down.resolve({ reason: endReason, undelivered });
    if (!isGraceful) abortSignal();
    const emit = (): void => {
      this.#lateSends = undefined;
      if (undelivered.length > 0 && this.#layer === undefined && !this.#wasRejected) {
        const text = `the session ended (${endReason}) before the client had acknowledged ${undelivered.length} of its messages; the 'end' event lists them`;
        this.#log(isSurprising ? 'warn' : 'info', 'messages not delivered', text);
      }
      this.#hasEmittedEnd = true;
      // A stream reads ahead, so it reaches the end while its last messages are still being processed.
      const { processingTimeoutMs } = this.#options;
      if (processingTimeoutMs !== undefined && isGraceful && this.#isServing && this.#inbox.isReading)
        void waitAtMost(this.#workOver.promise, processingTimeoutMs).then(abortSignal);
      else abortSignal();
      this.#events.emit('end', reason, undelivered);
      this.#ended.resolve();
    };
    this.#inbox.pushEvent({ emit, awaitsCurrentMessage: isGraceful });
    this.#inbox.end();
    if (this.#engine.wasClosedHere) this.#inbox.closedByApplication();
  }

  #log(level: LogLevel, event: string, text: string, fields = {}): void {
    const { host, poolHandle } = this.#options;
    host.log(level, event, { text, pool: poolHandleText(poolHandle), user: this.peer, ...fields });
  }
}

function endReasonOf(reason: DownReason, wasEndedHere: boolean): ServedSessionEndReason {
  if (reason === 'closed' && wasEndedHere) return 'closed-by-server';
  return reason === 'unreachable' ? 'lost' : reason;
}
