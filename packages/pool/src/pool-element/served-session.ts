import { EventEmitter } from 'node:events';
import { ServedSession as ServedSessionEngine } from '@rserpool/core';
import type {
  Association,
  AssociationHandler,
  DownReason,
  Message,
  ServedSessionHandler,
  ServedSessionOptions,
  StateParts,
} from '@rserpool/core';
import { AsyncContext, EventDispatcher, LateSends } from '@rserpool/transport';
import type { Inbox } from '@rserpool/transport';
import { WireEncodeError } from '@rserpool/wire';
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
import { RestoredState } from './restored-state.ts';
import type {
  ServedSessionClosed,
  ServedSessionEndReason,
  ServedSessionEvents,
} from './served-session-types.ts';
import { SessionLog } from './session-log.ts';

export type * from './served-session-types.ts';

/** @internal */
export interface SessionSettings extends ServedSessionOptions {
  readonly processingTimeoutMs?: number;
  /** Whether the server is sending its clients away. */
  readonly isDraining?: () => boolean;
}

/** After the server's close, the client waits at most this long beyond the event 'end' to learn whether `serve` throws. */
const outcomeTimeoutMs = 1_000;

type Phase =
  | { readonly name: 'open' }
  /** No further message arrives or leaves. The event 'end' waits for the loop to read those that are queued. */
  | { readonly name: 'ending'; reason: ServedSessionEndReason; readonly lateSends: LateSends<Message> }
  | { readonly name: 'ended'; reason: ServedSessionEndReason };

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
  readonly #restored: RestoredState;
  readonly #log: SessionLog;
  readonly #over = new AbortController();
  readonly #down = deferred<ServedSessionClosed>();
  readonly #ended = deferred();
  readonly #disconnected = deferred();
  /** Resolves when `serve` has returned, or an ended session is aborted. */
  readonly #workOver = deferred();
  readonly #checkSendOptions = ignoredSignalCheck((event, text) => this.#log.write('warn', event, text));
  /** What the application has sent after its own `close` or `abort`. */
  readonly #unsent: Message[] = [];
  #phase: Phase = { name: 'open' };
  #isServing = false;
  /** When the application last sent. One that has sent since its last read is streaming, and a client may leave a stream at any time. */
  #lastSend: 'never' | 'before-last-read' | 'since-last-read' = 'never';
  /** Received messages that the application will never get. */
  #droppedCount = 0;
  #layer: ServedSessionHandler | undefined;
  /** The library's own callbacks. They are not listeners, since the application can remove those. @internal */
  readonly hooks: { onDrain?(): void; onEnd?(): void; onError?(thrown: unknown): void } = {};
  /** False for services that ignore their input. @internal */
  warnsOfUnread = true;

  /** Created by {@link PoolElement} for every connection. @internal */
  constructor(association: Association, options: SessionSettings, context = AsyncContext.capture()) {
    super();
    this.#options = options;
    this.#log = new SessionLog(options, () => this.peer);
    this.#events = new EventDispatcher<ServedSessionEvents>(
      this,
      (thrown, name) => this.#listenerFailed(thrown, name),
      context,
    );
    this.#restored = new RestoredState({
      events: this.#events,
      hasReadMessages: () => this.#inbox.readCount > 0,
      onListenerSkipped: () => this.listenerCount('state') > 0 && this.#log.stateListenerSkipped(),
    });
    this.#engine = new ServedSessionEngine(association, options, () => this.#engineHandler());
    this.#inbox = incomingMessages(this.#engine, options.processingTimeoutMs);
    this.#sending = new SendQueue((message) => {
      if (this.#engine.localEnd === undefined) return this.#engine.send(message) ? 'sent' : 'wait';
      this.#unsent.push(message);
      return 'wait';
    });
  }

  /** Called by the transport. @internal */
  get handler(): AssociationHandler {
    return this.#engine;
  }

  /** Resolves when no further message arrives or leaves. The application may still be reading. @internal */
  get down(): Promise<ServedSessionClosed> {
    return this.#down.promise;
  }

  /** Resolves after the event 'end'. @internal */
  get ended(): Promise<void> {
    return this.#ended.promise;
  }

  /** Resolves when the connection has ended. After the server's close, that can be later than 'end'. @internal */
  get disconnected(): Promise<void> {
    return this.#disconnected.promise;
  }

  /** Whether a drain waits for `serve` after the session's end. If the server has closed it, only messages are worth that. @internal */
  get mayFinishWork(): boolean {
    if (this.endReason !== 'closed-by-server') return this.endReason === 'closed';
    return !this.#wasRejected && this.#inbox.readCount + this.#inbox.unreadCount > 0;
  }

  /**
   * Runs `serve` in the session's own async context. Listeners also see what it enters before its first `await`.
   * @returns resolves when `serve` has returned and the session has ended
   * @internal
   */
  start(serve: () => unknown): Promise<void> {
    return this.#events.context.run(() => {
      const served = this.#serve(serve);
      this.#events.context = AsyncContext.capture();
      return served;
    });
  }

  /** Tells the application that the server is shutting down. @param cancelled says that the drain was called off @internal */
  emitDrain(cancelled?: AbortSignal): void {
    this.#events.run('drain', () => this.hooks.onDrain?.());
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
    return this.#restored.readBytes();
  }

  /**
   * The restored state, if the previous server saved it in parts. The client can replace the public part, so validate it like any input.
   * `state` is then the private part.
   */
  get stateParts(): StateParts | undefined {
    return this.#restored.readParts();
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
    return this.#phase.name === 'open' ? undefined : this.#phase.reason;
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
    if (this.#engine.localEnd !== undefined) this.#engine.withholdLateState();
    const phase = this.#phase;
    if (!this.signal.aborted && phase.name !== 'ended') this.#lastSend = 'since-last-read';
    if (phase.name !== 'ending') return this.#sending.send(message);
    if (this.listenerCount('end') === 0) {
      if (phase.reason !== 'closed') return this.#sending.send(message);
      this.#log.replyAfterClose();
    }
    phase.lateSends.add(message);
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
    this.#restored.onSaved();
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
    this.finishClose();
    this.#engine.reject();
    if (this.#inbox.readCount === 0) this.#dropUnread();
  }

  /**
   * Delivers what was sent, then ends the session here. A client that has not finished continues at another server. The loop can still read
   * the messages that are queued; the client resends or reports all others. The promise resolves with the undelivered messages, and never
   * rejects.
   * @typeParam Result is inferred, so that a function that returns `void` can return this call
   */
  // oxlint-disable-next-line typescript/no-invalid-void-type, typescript/no-unnecessary-type-parameters -- released programs use the result as `void`
  close<Result = Promise<ServedSessionClosed & void>>(): Result;
  /** @hidden The released signature. Both are generic, so that a test double without a result still matches. */
  // oxlint-disable-next-line typescript/no-invalid-void-type, typescript/no-unnecessary-type-parameters -- as above
  close<Result extends void>(): Result;
  close(): Promise<ServedSessionClosed> {
    const mustResolveEarly = this.#mayFailUnnoticed;
    this.#engine.beginClose();
    return mustResolveEarly
      ? Promise.resolve({ reason: 'closed-by-server', undelivered: [] })
      : this.#down.promise;
  }

  /** After `close`: ends the loop after its current message, if the client takes the others back. @internal */
  returnQueue(): void {
    this.#engine.returnQueue();
  }

  /** After `close`: returns the unread messages to a client that waits for them, and lets it move on. @internal */
  finishClose(): void {
    this.#engine.finishClose();
  }

  /** Ends the session at once. The client treats this as a server failure, and fails over. */
  abort(): void {
    this.#engine.abort();
    this.#stopWaiting();
  }

  /** Logs what a running `serve` has not read, because the process may exit before it returns. @internal */
  reportBacklog(): void {
    if (!this.#isServing || !this.#reportsUnread) return;
    this.#reportUnread(0);
    this.#log.messagesStillQueued(this.#inbox.unreadCount);
  }

  /** Logs that a drain has ended while `serve` still works on the last message of an ended session, or after its loop. @internal */
  reportUnfinishedWork(): void {
    const { readCount, unreadCount } = this.#inbox;
    if (this.#isServing && !this.#wasRejected && readCount > 0 && unreadCount === 0)
      this.#log.workUnfinished();
  }

  /** @internal */
  override removeAllListeners(...names: Parameters<EventEmitter['removeAllListeners']>): this {
    super.removeAllListeners(...names);
    this.#events.watchNewListeners();
    return this;
  }

  /** Messages in order. After leaving a loop, you can start another one. */
  [Symbol.asyncIterator](): AsyncIterator<ApplicationMessage, undefined> {
    return this.#inbox.reader(() => {
      if (this.#lastSend === 'since-last-read') this.#lastSend = 'before-last-read';
      this.#engine.noteFinished();
      this.#events.replay();
    });
  }

  /** `await using` closes it. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  /** The client resends or reports the messages of a rejected session. */
  get #wasRejected(): boolean {
    return this.#engine.localEnd === 'rejected';
  }

  /**
   * A client without receipts, such as one of release 0.5, counts a poison message only if the session is aborted before its close has
   * completed. So a `serve` that has sent nothing, and may be closing in `finally`, must not wait for the close.
   */
  get #mayFailUnnoticed(): boolean {
    const isClosingOrOpen = this.#phase.name === 'open' && (this.#engine.localEnd ?? 'closed') === 'closed';
    return !this.#engine.sendsReceipts && isClosingOrOpen && this.#isServing && this.#lastSend === 'never';
  }

  get #reportsUnread(): boolean {
    return this.#layer === undefined && !this.#wasRejected && this.warnsOfUnread;
  }

  #engineHandler(): ServedSessionHandler {
    return {
      onState: (state, origin, change, parts) => {
        this.#layer?.onState(state, origin, change);
        this.#restored.onRestored(state, origin, parts);
      },
      onSealFailed: (thrown) => this.#fail(thrown, 'cookies threw'),
      onStateRefused: (reason) => {
        this.#layer?.onStateRefused(reason);
        this.#restored.onRefused(reason);
      },
      onMessage: (message) => {
        if (this.#layer === undefined) this.#inbox.push(applicationMessage(message));
        else {
          this.#layer.onMessage(message);
          this.#engine.noteFinished();
        }
      },
      unreadCount: () => this.#inbox.unreadCount,
      onUnreadReturned: () => this.#dropUnread(),
      isCutOff: () => this.#isServing && this.#inbox.hasOpenLoop && this.#options.isDraining?.() === true,
      onJobInterrupted: () => this.#log.jobInterrupted(),
      onStateDropped: () => this.#log.stateNotDelivered(),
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
      onDisconnected: () => this.#disconnected.resolve(),
    };
  }

  async #serve(serve: () => unknown): Promise<void> {
    let outcome: 'returned' | 'cancelled' | 'failed' = 'returned';
    this.#isServing = true;
    try {
      await serve();
      this.#isServing = false;
      if (!this.#inbox.isReading) this.#engine.noteFinished();
    } catch (thrown) {
      this.#isServing = false;
      outcome = this.#isEndOfSession(thrown) ? 'cancelled' : 'failed';
      if (outcome === 'failed') this.#fail(thrown, 'serve threw');
    }
    this.#workOver.resolve();
    await this.#ended.promise;
    const { readCount, unreadCount, isReading } = this.#inbox;
    const wasProcessing = readCount > 0 && this.#lastSend !== 'since-last-read';
    if (outcome === 'cancelled' && this.endReason === 'closed' && wasProcessing) this.#log.workCancelled();
    // A loop may outlive `serve`.
    const hasStoppedReading = outcome !== 'returned' || !isReading;
    this.#reportUnread(hasStoppedReading ? unreadCount : 0);
  }

  #reportUnread(queuedCount: number): void {
    if (this.#reportsUnread) this.#log.messagesNotRead(this.#droppedCount + queuedCount, this.endReason);
  }

  /** Whether an exception only says that the session has ended: a send failed, or the signal stopped some work. */
  #isEndOfSession(thrown: unknown): boolean {
    if (!this.signal.aborted && this.#phase.name !== 'ended') return false;
    if (thrown instanceof RSerPoolError) return thrown.code === ErrorCode.closed;
    return this.signal.aborted && thrown instanceof Error && thrown.name === 'AbortError';
  }

  #listenerFailed(thrown: unknown, listener: string): void {
    if (!this.#isEndOfSession(thrown)) this.#fail(thrown, 'listener threw', { listener });
  }

  #fail(thrown: unknown, event: string, fields: { readonly listener?: string } = {}): void {
    this.#engine.fail();
    // After a listener has failed, the loop would process messages without its state.
    if (fields.listener !== undefined) this.#dropUnread();
    this.#stopWaiting();
    this.#log.write('error', event, formatThrown(thrown), fields);
    this.hooks.onError?.(thrown);
  }

  /** After an abort, neither the event 'end' nor the signal waits for the loop. */
  #stopWaiting(): void {
    if (this.endReason === 'closed') {
      if (this.#isServing) this.reportBacklog();
      else this.#reportUnread(this.#inbox.unreadCount);
    }
    if (this.#phase.name === 'ended') this.#workOver.resolve();
    void this.#down.promise.then(() => this.#inbox.flushEvents());
  }

  #dropUnread(): void {
    this.#droppedCount += this.#inbox.unreadCount;
    const phase = this.#phase;
    if (phase.name !== 'open' && phase.reason === 'closed') phase.reason = 'closed-by-server'; // the loop does not get all messages after all
    this.#inbox.clear();
  }

  #onDown(downReason: DownReason, unacknowledged: readonly Message[]): void {
    this.#layer?.onDown(downReason, unacknowledged);
    const undelivered = [...unacknowledged, ...this.#unsent.splice(0)];
    const reason = endReasonOf(downReason, this.#engine.localEnd !== undefined);
    const isGraceful = reason === 'closed';
    const wasClosedHere = this.#engine.wasClosedHere;
    const error = new RSerPoolError(ErrorCode.closed, `the session is over: ${downReason}`);
    const abortSignal = (): void => this.#events.context.run(() => this.#over.abort(error));
    // Clients leave all the time. It deserves a warning if the server has closed, or has sent more than the transport holds.
    const isSurprising = wasClosedHere || (downReason === 'aborted' && this.#sending.waitingCount > 1);
    const lateSends = new LateSends(this.#inbox, undelivered, isGraceful ? 'graceful' : 'failed');
    this.#phase = { name: 'ending', reason, lateSends };
    this.#sending.end();
    this.#down.resolve({ reason, undelivered });
    if (!isGraceful) abortSignal();
    const emit = (): void => {
      this.#phase = { name: 'ended', reason: this.endReason ?? reason };
      if (this.#layer === undefined && !this.#wasRejected)
        this.#log.messagesNotDelivered(isSurprising ? 'warn' : 'info', undelivered.length, reason);
      // A stream reads ahead, so it reaches the end while its last messages are still being processed.
      const { processingTimeoutMs } = this.#options;
      if (processingTimeoutMs !== undefined && isGraceful && this.#isServing && this.#inbox.isReading)
        void waitAtMost(this.#workOver.promise, processingTimeoutMs).then(abortSignal);
      else abortSignal();
      this.hooks.onEnd?.();
      this.#events.emit('end', downReason, undelivered);
      this.#ended.resolve();
      if (this.#engine.awaitsOutcome) void this.#finishCloseAfterServe();
    };
    this.#inbox.pushEvent({ emit, awaitsCurrentMessage: isGraceful });
    this.#inbox.end();
    if (wasClosedHere) this.#inbox.closedByApplication();
  }

  async #finishCloseAfterServe(): Promise<void> {
    await waitAtMost(this.#isServing ? this.#workOver.promise : Promise.resolve(), outcomeTimeoutMs);
    this.finishClose();
  }
}

function endReasonOf(reason: DownReason, wasEndedHere: boolean): ServedSessionEndReason {
  if (reason === 'closed' && wasEndedHere) return 'closed-by-server';
  return reason === 'unreachable' ? 'lost' : reason;
}
