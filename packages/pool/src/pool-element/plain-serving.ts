import { ServedSession as ServedSessionEngine } from '@rserpool/pool-engine';
import type { Association, DownReason, Message, ServedSessionHandler } from '@rserpool/pool-engine';
import { type Inbox, LateSends } from '@rserpool/runtime';
import { formatThrown } from '../format-thrown.ts';
import { applicationMessage, incomingMessages } from '../messages/application-message.ts';
import type { ApplicationMessage } from '../messages/application-message.ts';
import { SendQueue } from '../messages/send-queue.ts';
import { checkedState, isBytes, sendState } from '../messages/state-parts.ts';
import type { SavedState } from '../messages/state-parts.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { deferred, waitAtMost } from '../waiting.ts';
import { SessionAdmission } from './admission/session-admission.ts';
import { MissingStateKeyError } from './missing-state-key.ts';
import type { ServedSessionClosed, ServedSessionEndReason } from './served-session-types.ts';
import { endReasonOf } from './serving-mode.ts';
import type { ServingMode, SessionParts } from './serving-mode.ts';

/** After the server's close, the client waits at most this long beyond the event 'end' to learn whether `serve` throws. */
const outcomeTimeoutMs = 1_000;

type Phase =
  | { readonly name: 'open' }
  /** No further message arrives or leaves. The event 'end' waits for the loop to read those that are queued. */
  | { readonly name: 'ending'; reason: ServedSessionEndReason; readonly lateSends: LateSends<Message> }
  | { readonly name: 'ended'; reason: ServedSessionEndReason };

interface Application {
  readonly warnsOfUnread: boolean;
}

/** Serves a session without commits, in which the progress of the loop decides which messages count as processed. @internal */
export class PlainServing implements ServingMode {
  readonly engine: ServedSessionEngine;
  readonly inbox: Inbox<ApplicationMessage>;
  readonly #session: SessionParts;
  readonly #application: Application;
  readonly #sending: SendQueue;
  readonly #admission: SessionAdmission;
  /** Resolves when `serve` has returned, or an ended session is aborted. */
  readonly #workOver = deferred();
  /** What the application has sent after its own `close` or `abort`. */
  readonly #unsent: Message[] = [];
  #phase: Phase = { name: 'open' };
  #isServing = false;
  /** When the application last sent. One that has sent since its last read is streaming, and a client may leave a stream at any time. */
  #lastSend: 'never' | 'before-last-read' | 'since-last-read' = 'never';
  /** Received messages that the application will never get. */
  #droppedCount = 0;
  #layer: ServedSessionHandler | undefined;

  constructor(association: Association, session: SessionParts, application: Application) {
    this.#session = session;
    this.#application = application;
    this.engine = new ServedSessionEngine(association, session.settings, () => this.#engineHandler());
    const { processingTimeoutMs } = session.settings;
    this.inbox = incomingMessages(this.engine, processingTimeoutMs, (message) =>
      this.#admission.judge(message),
    );
    this.#admission = new SessionAdmission(session.settings, {
      hasCommits: false,
      canNotify: () => this.engine.canNotify,
      notify: (notice) => this.engine.notify(notice),
      isInBatch: () => false,
      retry: () => this.inbox.retry(),
    });
    this.#sending = new SendQueue((message) => {
      if (this.engine.localEnd === undefined) return this.engine.send(message) ? 'sent' : 'wait';
      this.#unsent.push(message);
      return 'wait';
    });
  }

  get endReason(): ServedSessionEndReason | undefined {
    return this.#phase.name === 'open' ? undefined : this.#phase.reason;
  }

  get mayFinishWork(): boolean {
    if (this.endReason !== 'closed-by-server') return this.endReason === 'closed';
    return !this.#wasRejected && this.inbox.readCount + this.inbox.unreadCount > 0;
  }

  carry(layerOn: (engine: ServedSessionEngine) => ServedSessionHandler): void {
    this.#layer = layerOn(this.engine);
  }

  reader(): AsyncIterator<ApplicationMessage, undefined> {
    return this.inbox.reader(() => {
      if (this.#lastSend === 'since-last-read') this.#lastSend = 'before-last-read';
      this.#admission.onRead();
      this.engine.noteFinished();
      this.#session.events.replay();
    });
  }

  send(message: Message): Promise<void> {
    if (this.engine.localEnd !== undefined) this.engine.withholdLateState();
    this.#admission.onAllFinished();
    const phase = this.#phase;
    if (!this.#session.over.isAborted && phase.name !== 'ended') this.#lastSend = 'since-last-read';
    if (phase.name !== 'ending') return this.#sending.send(message);
    if (phase.reason === 'closed') this.#session.log.replyAfterClose();
    phase.lateSends.add(message);
    return Promise.resolve();
  }

  saveState(given: SavedState): void {
    this.#session.restored.onSaved();
    const state = checkedState(given);
    try {
      sendState(state, () => (isBytes(state) ? this.engine.sendCookie(state) : this.engine.sendParts(state)));
    } catch (thrown) {
      // At once, since the client would otherwise move on without its state if the exception is caught, or comes out late.
      if (thrown instanceof MissingStateKeyError) this.engine.failForGood(MissingStateKeyError.failure);
      throw thrown;
    }
  }

  commit(): never {
    const text =
      "commit: this server has 'commits: false'; set 'commits: true' in PoolElement.register, and remove 'commits: false' from the client's openSession";
    throw new RSerPoolError(ErrorCode.invalidArgument, text);
  }

  batches(): never {
    const text =
      "batches: this server has 'commits: false'; set 'commits: true' in PoolElement.register, and remove 'commits: false' from the client's openSession";
    throw new RSerPoolError(ErrorCode.invalidArgument, text);
  }

  fail(): never {
    const text =
      "fail: only a session with commits can be ended for good; set 'commits: true' in PoolElement.register, or send a reply that makes your client close";
    throw new RSerPoolError(ErrorCode.invalidArgument, text);
  }

  reject(): void {
    this.finishClose();
    this.engine.reject();
    if (this.inbox.readCount === 0) this.#dropUnread();
  }

  close(): Promise<ServedSessionClosed> {
    const mustResolveEarly = this.#mayFailUnnoticed;
    this.engine.beginClose();
    return mustResolveEarly
      ? Promise.resolve({ reason: 'closed-by-server', undelivered: [] })
      : this.#session.down.promise;
  }

  returnQueue(): void {
    this.engine.returnQueue();
  }

  finishClose(): void {
    this.engine.finishClose();
  }

  abort(): void {
    this.engine.abort();
    this.#stopWaiting();
  }

  reportBacklog(): void {
    if (!this.#isServing || !this.#reportsUnread) return;
    this.#reportUnread(0);
    this.#session.log.messagesStillQueued(this.inbox.unreadCount);
  }

  reportUnfinishedWork(): void {
    const { readCount, unreadCount } = this.inbox;
    if (this.#isServing && !this.#wasRejected && readCount > 0 && unreadCount === 0)
      this.#session.log.workUnfinished();
  }

  async serve(serve: () => unknown): Promise<void> {
    let outcome: 'returned' | 'cancelled' | 'failed' = 'returned';
    this.#isServing = true;
    try {
      await serve();
      this.#isServing = false;
      if (!this.inbox.isReading) this.engine.noteFinished();
    } catch (thrown) {
      this.#isServing = false;
      outcome = this.#isEndOfSession(thrown) ? 'cancelled' : 'failed';
      if (outcome === 'failed') this.#fail(thrown, 'serve threw');
    }
    this.#workOver.resolve();
    await this.#session.ended.promise;
    this.#admission.onAllFinished(true);
    const { readCount, unreadCount, isReading } = this.inbox;
    const wasProcessing = readCount > 0 && this.#lastSend !== 'since-last-read';
    if (outcome === 'cancelled' && this.endReason === 'closed' && wasProcessing)
      this.#session.log.workCancelled();
    // A loop may outlive `serve`.
    const hasStoppedReading = outcome !== 'returned' || !isReading;
    this.#reportUnread(hasStoppedReading ? unreadCount : 0);
  }

  onListenerFailed(thrown: unknown, listener: string): void {
    if (!this.#isEndOfSession(thrown)) this.#fail(thrown, 'listener threw', { listener });
  }

  /** The client resends or reports the messages of a rejected session. */
  get #wasRejected(): boolean {
    return this.engine.localEnd === 'rejected';
  }

  /**
   * A client without receipts, such as RSPLIB's, counts a poison message only if the session is aborted before its close has
   * completed. So a `serve` that has sent nothing, and may be closing in `finally`, must not wait for the close.
   */
  get #mayFailUnnoticed(): boolean {
    const isClosingOrOpen = this.#phase.name === 'open' && (this.engine.localEnd ?? 'closed') === 'closed';
    return !this.engine.sendsReceipts && isClosingOrOpen && this.#isServing && this.#lastSend === 'never';
  }

  get #reportsUnread(): boolean {
    return this.#layer === undefined && !this.#wasRejected && this.#application.warnsOfUnread;
  }

  #engineHandler(): ServedSessionHandler {
    return {
      onState: (state, origin, change, parts) => {
        this.#layer?.onState(state, origin, change);
        this.#session.restored.onRestored(state, origin, parts);
      },
      onSealFailed: (thrown) => this.#fail(thrown, 'cookies threw'),
      onStateRefused: (reason) => {
        this.#dropUnread();
        this.#session.restored.onRefused(reason);
      },
      onMessage: (message) => {
        if (this.#layer === undefined) this.#queue(applicationMessage(message));
        else {
          this.#layer.onMessage(message);
          this.engine.noteFinished();
        }
      },
      onTerms: (terms) => this.#admission.onTerms(terms),
      unreadCount: () => this.inbox.unreadCount,
      onUnreadReturned: () => this.#dropUnread(),
      isCutOff: () =>
        this.#isServing && this.inbox.hasOpenLoop && this.#session.settings.isDraining?.() === true,
      onJobInterrupted: () => this.#session.log.jobInterrupted(),
      onStateDropped: () => this.#session.log.stateNotDelivered(),
      onMessageDropped: () => {
        this.#droppedCount++;
      },
      onWritable: () => {
        this.#layer?.onWritable();
        this.#sending.onWritable();
      },
      onEndPending: () => {
        if (this.#layer === undefined) this.inbox.liftBackpressure();
      },
      onDown: (reason, undelivered) => this.#onDown(reason, undelivered),
      onDisconnected: () => this.#session.disconnected.resolve(),
    };
  }

  #queue(message: ApplicationMessage): void {
    this.#admission.onArrival(message, this.#session.settings.host.nowMs());
    this.inbox.push(message);
  }

  #reportUnread(queuedCount: number): void {
    if (this.#reportsUnread)
      this.#session.log.messagesNotRead(this.#droppedCount + queuedCount, this.endReason);
  }

  /** Whether an exception only says that the session has ended: a send failed, or the signal stopped some work. */
  #isEndOfSession(thrown: unknown): boolean {
    if (!this.#session.over.isAborted && this.#phase.name !== 'ended') return false;
    if (thrown instanceof RSerPoolError) return thrown.code === ErrorCode.closed;
    return this.#session.over.isAborted && thrown instanceof Error && thrown.name === 'AbortError';
  }

  #fail(thrown: unknown, event: string, fields: { readonly listener?: string } = {}): void {
    this.engine.fail();
    // After a listener has failed, the loop would process messages without its state.
    if (fields.listener !== undefined) this.#dropUnread();
    this.#stopWaiting();
    this.#session.log.write('error', event, formatThrown(thrown), fields);
    this.#session.hooks.onError?.(thrown);
  }

  /** After an abort, neither the event 'end' nor the signal waits for the loop. */
  #stopWaiting(): void {
    if (this.endReason === 'closed') {
      if (this.#isServing) this.reportBacklog();
      else this.#reportUnread(this.inbox.unreadCount);
    }
    if (this.#phase.name === 'ended') this.#workOver.resolve();
    void this.#session.down.promise.then(() => this.inbox.flushEvents());
  }

  #dropUnread(): void {
    this.#droppedCount += this.inbox.unreadCount;
    const phase = this.#phase;
    if (phase.name !== 'open' && phase.reason === 'closed') phase.reason = 'closed-by-server'; // the loop does not get all messages after all
    this.#admission.onUnreadDropped();
    this.inbox.clear();
  }

  #onDown(downReason: DownReason, unacknowledged: readonly Message[]): void {
    this.#layer?.onDown(downReason, unacknowledged);
    const undelivered = [...unacknowledged, ...this.#unsent.splice(0)];
    const reason = endReasonOf(downReason, this.engine.localEnd !== undefined);
    const isGraceful = reason === 'closed';
    const wasClosedHere = this.engine.wasClosedHere;
    const abortSignal = (): void =>
      this.#session.events.context.run(() => this.#session.over.abort(downReason));
    // Clients leave all the time. It deserves a warning if the server has closed, or has sent more than the transport holds.
    const isSurprising = wasClosedHere || (downReason === 'aborted' && this.#sending.waitingCount > 1);
    const lateSends = new LateSends(this.inbox, undelivered, isGraceful ? 'graceful' : 'failed');
    this.#phase = { name: 'ending', reason, lateSends };
    this.#sending.end();
    this.#admission.stopHolding();
    this.#session.down.resolve({ reason, undelivered });
    if (!isGraceful) abortSignal();
    const emit = (): void => {
      this.#phase = { name: 'ended', reason: this.endReason ?? reason };
      if (this.#layer === undefined && !this.#wasRejected)
        this.#session.log.messagesNotDelivered(isSurprising ? 'warn' : 'info', undelivered.length, reason);
      // A stream reads ahead, so it reaches the end while its last messages are still being processed.
      const { processingTimeoutMs } = this.#session.settings;
      if (processingTimeoutMs !== undefined && isGraceful && this.#isServing && this.inbox.isReading)
        void waitAtMost(this.#workOver.promise, processingTimeoutMs).then(abortSignal);
      else abortSignal();
      this.#session.hooks.onEnd?.();
      this.#session.events.emit('end', downReason, undelivered);
      this.#session.ended.resolve();
      if (this.engine.awaitsOutcome) void this.#finishCloseAfterServe();
    };
    this.inbox.pushEvent({ emit, awaitsCurrentMessage: isGraceful });
    this.inbox.end();
    if (wasClosedHere) this.inbox.closedByApplication();
  }

  async #finishCloseAfterServe(): Promise<void> {
    await waitAtMost(this.#isServing ? this.#workOver.promise : Promise.resolve(), outcomeTimeoutMs);
    this.finishClose();
  }
}
