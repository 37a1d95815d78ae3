import type {
  AdmissionNotice,
  AsapError,
  AsapMessage,
  PoolElementParameter,
  SessionFailure,
  SessionHello,
} from '@rserpool/wire';
import { CauseCode } from '@rserpool/wire';
import { PayloadProtocol } from '../../port/association.ts';
import type { Association, AssociationHandler, Message, ProgressDirection } from '../../port/association.ts';
import type { DownReason } from '../../port/channel.ts';
import { businessCardFor } from '../search/business-card.ts';
import { CloseWatchdog } from '../close-watchdog.ts';
import { ClosingState } from './closing-state.ts';
import { checkIsNotControl } from '../control-channel.ts';
import type { CookieOrder, StateParts } from '../cookies/cookie-seal.ts';
import { logRefusedCookie, openEchoedCookie } from '../cookies/echoed-cookie.ts';
import { IssuedCookies, randomSessionId } from '../cookies/issued-cookies.ts';
import type { SavedState } from './message-progress.ts';
import { joinOffer } from '../cookies/parted-cookie-format.ts';
import { ReceiptSender } from './receipt-sender.ts';
import { sameBytes } from '../cookies/sealed-cookie-format.ts';
import type { ServedSessionHandler } from '../served-session-handler.ts';
import { servedSessionDefaults } from '../served-session-options.ts';
import type { ServedSessionOptions, ServedSessionSettings } from '../served-session-options.ts';
import { logWrongClient, noticeMessage, noticesOf } from '../session-notices.ts';
import { SilenceWatchdog } from '../silence-watchdog.ts';
import { UserLink } from './user-link.ts';

export type * from '../served-session-handler.ts';
export { servedSessionDefaults };
export type { ServedSessionOptions };

/** How this side has ended a session. */
export type LocalEnd = 'closed' | 'rejected' | 'failed' | 'aborted';

export type SendCookieResult =
  | 'sent'
  /** The state does not fit into a cookie. */
  | 'too-large'
  /** The session is over. */
  | 'ended';

/**
 * The pool element's side of a session, on one accepted association. Pass it to the transport as the association's
 * handler.
 *
 * To reject a user, it sends an ASAP_ERROR with cause 6, lack of resources (10 for a refused cookie), and closes
 * gracefully. To hand it over, it sends a cookie and closes gracefully. A user that runs RSPLIB ignores the error and
 * starts its failover when the association closes.
 *
 * A user that asks for receipts learns how many of its messages the application has read, so that it can resend or report the rest. An
 * application that can still read or fail after its close uses `beginClose` and `finishClose` for that.
 */
export class ServedSession implements AssociationHandler {
  readonly #association: Association;
  readonly #options: ServedSessionSettings;
  readonly #user: UserLink;
  readonly #handler: ServedSessionHandler;
  /** Runs until the user has sent something. */
  readonly #watchdog: SilenceWatchdog;
  #echoSeen = false;
  #messageSeen = false;
  readonly #closing = new ClosingState();
  #localEnd: LocalEnd | undefined;
  /** What the user was sent by `failForGood`. */
  #failure: SessionFailure | undefined;
  #closeWatchdog: CloseWatchdog | undefined;
  readonly #cookies: IssuedCookies;
  #userJoins = false;
  readonly #receipts: ReceiptSender;

  /**
   * @param handlerOf creates the handler, which may store the session; until the constructor returns it may only call
   * `reject`
   */
  constructor(
    association: Association,
    options: ServedSessionOptions,
    handlerOf: (session: ServedSession) => ServedSessionHandler,
  ) {
    this.#association = association;
    this.#options = Object.assign({}, servedSessionDefaults, options); // V8 takes ten times as long for two spreads
    const { host, profile, maxControlMessagesPerSecond, businessCard, idleTimeoutMs } = this.#options;
    const controlHandler = {
      onControlMessage: (message: AsapMessage) => this.#onControlMessage(message),
      onUndecodable: () => undefined,
      onFlood: () => this.abort(),
    };
    const controlOptions = { host, profile, maxMessagesPerSecond: maxControlMessagesPerSecond };
    const welcome = {
      type: 'welcome',
      poolHandle: options.poolHandle,
      elementId: this.#options.elementId,
      ...(options.readsTerms === true && { readsTerms: true as const }),
      ...(options.steadyClock && { steadyMs: options.steadyClock.steadyMs() }),
    } as const;
    this.#user = new UserLink(association, welcome, controlHandler, controlOptions);
    this.#receipts = new ReceiptSender(this.#user, () => this.#handler);
    this.#cookies = new IssuedCookies(options.seal, options.poolHandle, randomSessionId(host));
    if (businessCard !== undefined) this.sendBusinessCard(businessCard);
    this.#watchdog = new SilenceWatchdog(host, idleTimeoutMs, () => this.#userIdle());
    this.#watchdog.start();
    this.#handler = handlerOf(this);
  }

  /** Undefined unless this side has ended the session. `send` then drops messages. */
  get localEnd(): LocalEnd | undefined {
    return this.#localEnd;
  }

  /** Whether the user learns which of its messages were read, and whether the application has failed. */
  get sendsReceipts(): boolean {
    return this.#user.wantsReceipts;
  }

  /** Whether the user waits for `finishClose`. */
  get awaitsOutcome(): boolean {
    return this.#closing.awaitsOutcome;
  }

  /** Whether this side has begun a graceful close, whatever has become of it. */
  get wasClosedHere(): boolean {
    return this.#localEnd === 'closed' || this.#localEnd === 'rejected';
  }

  /** Whether {@link notify} reaches the user. */
  get canNotify(): boolean {
    return !this.#ended && this.#user.wantsReceipts;
  }

  get #ended(): boolean {
    return this.#closing.name !== 'open';
  }

  /** The user's address as this side sees it. */
  get remote(): Association['remote'] {
    return this.#association.remote;
  }

  /** The name that the user has proven by TLS. */
  get identity(): string | undefined {
    return this.#association.identity;
  }

  /** The session's identifier in its cookies, and the sequence number of the last cookie that was sent or restored. */
  get order(): CookieOrder {
    return this.#cookies.order;
  }

  /**
   * @returns false if the sender should wait for `onWritable` before it sends more; this message is accepted anyway
   * @throws TransportError for a message that no transport can carry, and for ASAP's payload protocol identifier
   */
  send(message: Message): boolean {
    checkIsNotControl(message);
    if (this.#ended) {
      this.withholdLateState();
      return true;
    }
    this.#receipts.onReplySent();
    return this.#user.send(message);
  }

  /** Tells the user that its request is refused. */
  notify(notice: AdmissionNotice): void {
    if (this.canNotify) this.#user.sendInOrder(noticeMessage(notice));
  }

  /** From now on, what is sent without room waits in this session, and not in the transport, which has a limit. The caller must set its own. */
  keepBacklog(): void {
    this.#user.keepBacklog();
  }

  /** As {@link Association.setIdleCheck}. */
  setIdleCheck(isIdle: () => boolean): void {
    this.#association.setIdleCheck?.(isIdle);
  }

  get backlogBytes(): number {
    return this.#user.backlogBytes;
  }

  /**
   * Gives the user the state that another element can restore. Send the first cookie only in reply to a message: the
   * user may be about to echo a better one.
   */
  sendCookie(state: Uint8Array): SendCookieResult {
    return this.#save([state], () => this.#cookies.whole(state));
  }

  /**
   * As `sendCookie`, for a state in parts. Those that have not changed are left out, if that pays and the user has said
   * that it joins cookies.
   * @throws TransportError invalid-argument if cookies are not sealed
   */
  sendParts(parts: StateParts): SendCookieResult {
    return this.#save(listOf(parts), () => this.#cookies.parts(parts, this.#userJoins && !this.#ended));
  }

  /**
   * Gives the user only what has changed since the last `sendCookie`. The user must be able to join both: only sessions of this software are.
   * @returns 'too-large' if the whole state has to be sent: it was not yet, cannot be sealed, or leaves no room
   */
  sendChange(change: Uint8Array): SendCookieResult {
    return this.#ended ? 'ended' : this.#save([change], () => this.#cookies.change(change));
  }

  /**
   * Recommends elements for a failover, best first (RFC 5352 section 3.9). An empty list is not sent, because the
   * message would be malformed.
   * @throws WireEncodeError if it does not fit into a message
   */
  sendBusinessCard(recommended: readonly PoolElementParameter[]): void {
    const card = businessCardFor(this.#association, this.#options.poolHandle, recommended);
    if (card !== undefined && !this.#ended) this.#user.control.send(card);
  }

  /**
   * "Reject and try another": the user continues at another element with everything that it has sent, and does not
   * report this one. Only use it before acting on a message or sending one.
   */
  reject(): void {
    this.#reject(CauseCode.lackOfResources);
  }

  /**
   * Moves the user to another element before a shutdown: sends a last cookie and closes gracefully. Does not close if
   * the state is too large.
   */
  handOver(state: Uint8Array): SendCookieResult {
    const result = this.sendCookie(state);
    if (result === 'sent') this.close();
    return result;
  }

  /** The application has finished the messages that it has taken. A handler with `unreadCount` calls this before it takes the next one. */
  noteFinished(): void {
    if (!this.#user.wantsReceipts || (this.#ended && !this.awaitsOutcome)) return;
    if (!this.#receipts.finishMessages()) {
      this.finishClose(); // further messages could not change the user's state either
      return;
    }
    if (this.awaitsOutcome) this.#receipts.sendClosing();
    else this.#user.sendReceiptIfDue();
  }

  /** Stops reading, so that a slow service slows down its user. */
  pause(): void {
    if (!this.#ended) this.#association.pause();
  }

  resume(): void {
    this.#association.resume();
  }

  /**
   * Delivers queued messages, then closes. Messages that still arrive are dropped. The user fails over unless it has
   * finished too.
   */
  close(): void {
    if (this.#ended) return;
    this.#endAs('closed');
    this.#sendFinalReceipt('closed');
  }

  /**
   * As `close`, but a user that wants receipts waits for `finishClose`. `onDown` comes as soon as that user has all messages, so the
   * application can wait for it before its outcome is known.
   */
  beginClose(): void {
    if (!this.#user.wantsReceipts) this.close();
    if (this.#ended) return;
    this.#endAs('closed', 'announce');
    this.#receipts.sendClosing();
  }

  /** After `beginClose`: returns the queue, so that the application can finish its current message and save its state before `finishClose`. */
  returnQueue(): void {
    if (!this.awaitsOutcome) return;
    this.#receipts.returnQueue();
    this.#receipts.sendClosing();
  }

  /** Tells a user that waits for the outcome which messages were read. */
  finishClose(): void {
    if (!this.awaitsOutcome) return;
    this.#sendFinalReceipt('closed');
  }

  /** The application has tried to send a message after its close. The user does not get that, so it gets no later state either. */
  withholdLateState(): void {
    this.#receipts.onReplyDropped();
  }

  /** Ends the session because the application has failed. To the user this is an abort, if possible with a receipt. */
  fail(): void {
    if (this.#failure !== undefined) return; // an abort could overtake it
    // A receipt behind a full send buffer would delay the failover.
    const canTell = this.#ended ? this.awaitsOutcome : this.#user.wantsReceipts && !this.#user.isCongested;
    if (canTell) {
      this.#endAs('failed');
      this.#sendFinalReceipt('failed');
    } else this.abort();
  }

  /** As `fail`, but tells the user why, so that it tries no other element. Users of RSPLIB do not learn that, and fail over. */
  failForGood(failure: SessionFailure): void {
    const canTell = this.#ended ? this.awaitsOutcome : this.#user.getsNotices;
    if (canTell) {
      this.#failure = failure;
      this.#endAs('failed');
      this.#sendFinalReceipt('failed');
    } else this.fail();
  }

  /** Ends the session at once. To the user this is a failure. */
  abort(): void {
    if (!this.#ended) this.#localEnd = 'aborted';
    if (this.awaitsOutcome) this.#receipts.onReceiptsEnded();
    if (this.#closing.name === 'finishing') this.#receipts.returnQueue();
    this.#closing.apply('end');
    this.#watchdog.stop();
    this.#association.abort();
  }

  onUp(): void {
    // accepted associations are up from the start
  }

  onMessage(message: Message): void {
    if (message.payloadProtocolId === PayloadProtocol.asap) {
      if (!this.#ended || this.awaitsOutcome) this.#user.control.receive(message);
      return;
    }
    this.#user.control.onApplicationMessage();
    if (this.#ended) {
      this.#handler.onMessageDropped?.();
      return;
    }
    if (!this.#messageSeen) this.#watchdog.stop();
    this.#messageSeen = true;
    this.#user.onMessage(message);
    this.#handler.onMessage(message);
    if (this.#handler.unreadCount === undefined) this.noteFinished();
  }

  onWritable(): void {
    if (!this.#user.onWritable() || this.#ended) return;
    this.#user.sendReceiptIfDue();
    this.#handler.onWritable();
  }

  onProgress(direction: ProgressDirection): void {
    if (direction === 'in' && !this.#messageSeen) this.#watchdog.heard();
    if (direction !== 'out') return;
    if (this.#closing.name !== 'finishing') this.#closeWatchdog?.progressed();
    // A user that does not read acknowledges only in its transport.
    if (this.awaitsOutcome && this.#association.unreadBytes === 0) this.#onCloseAcknowledged();
  }

  onEndPending(): void {
    this.#handler.onEndPending?.();
  }

  onDown(reason: DownReason, undelivered: readonly Message[]): void {
    const { awaitsOutcome: awaitedOutcome, isAcknowledged: wasAcknowledged } = this.#closing;
    if (!this.#closing.apply('disconnect')) return;
    this.#watchdog.stop();
    this.#closeWatchdog?.stop();
    const handedBack = [...undelivered, ...this.#user.takeBacklog()];
    const messages = handedBack.filter(({ payloadProtocolId }) => payloadProtocolId !== PayloadProtocol.asap);
    // If the user's own close has crossed the receipt or the rejection, it believes that its messages were delivered.
    const wasUserTold = wasAcknowledged || messages.length === handedBack.length;
    if (this.#localEnd === 'rejected' && reason === 'closed' && !wasUserTold) this.#localEnd = 'closed';
    if (awaitedOutcome) this.#receipts.onReceiptsEnded();
    // A user that is lost may have died, and then resends nothing.
    if (awaitedOutcome && wasUserTold && reason !== 'lost') this.#receipts.returnQueue();
    if (!wasAcknowledged) this.#handler.onDown(this.#localEnd === 'failed' ? 'aborted' : reason, messages);
    this.#handler.onDisconnected?.();
  }

  #onCloseAcknowledged(): void {
    if (!this.#closing.apply('acknowledge')) return;
    this.#closeWatchdog?.stop();
    this.#handler.onDown('closed', []);
  }

  #endAs(localEnd: LocalEnd, event: 'announce' | 'end' = 'end'): void {
    this.#localEnd = localEnd;
    this.#closing.apply(event);
    this.#watchdog.stop();
    this.#association.resume(); // otherwise the user's part of the closing would never be read
    const { host, closeTimeoutMs } = this.#options;
    this.#closeWatchdog ??= new CloseWatchdog(host, closeTimeoutMs, this.#association, () => this.abort());
  }

  #sendFinalReceipt(status: 'closed' | 'failed'): void {
    this.#closing.apply('end');
    this.#receipts.sendFinal(status, this.#failure);
    this.#user.close();
    this.#closeWatchdog?.progressed();
    this.#receipts.returnQueue();
  }

  #onControlMessage(message: AsapMessage): void {
    if (message.type === 'error') this.#onError(message);
    else if (this.#ended) return;
    else if (message.type === 'cookie-echo' && sameBytes(message.cookie, joinOffer)) this.#userJoins = true;
    else if (message.type === 'cookie-echo' && !this.#echoSeen) this.#onCookieEcho(message.cookie);
    else this.#user.control.ignore(message);
  }

  #onError(message: AsapError): void {
    const [notice] = noticesOf(message);
    if (notice === undefined)
      this.#options.host.log('info', 'user reports an error', { causes: message.causes });
    else if (notice.type === 'hello' && !this.#ended) this.#onHello(notice);
    else if (notice.type === 'terms' && this.#options.readsTerms === true) this.#handler.onTerms?.(notice);
    else if (notice.type === 'closing-ack' && this.awaitsOutcome) this.#onCloseAcknowledged();
  }

  #onHello(hello: SessionHello): void {
    if (this.#user.acceptHello(hello)) return;
    logWrongClient(this.#options.host, hello, this.remote);
    this.reject();
  }

  #onCookieEcho(cookie: Uint8Array): void {
    this.#echoSeen = true;
    this.#user.onActivity();
    this.#watchdog.stop();
    let opened;
    try {
      opened = this.#messageSeen ? ('late' as const) : openEchoedCookie(cookie, this.#options);
    } catch (thrown) {
      if (this.#handler.onSealFailed === undefined) throw thrown;
      this.abort();
      this.#handler.onSealFailed(thrown);
      return;
    }
    if (typeof opened !== 'string') {
      const { state, origin, change, parts } = opened;
      this.#cookies.continueAfter(origin);
      this.#receipts.onRestored(parts === undefined ? [state] : listOf(parts));
      this.#handler.onState(state, origin, change, parts);
      return;
    }
    logRefusedCookie(this.#options.host, opened, this.remote);
    this.#reject(CauseCode.securityRejection);
    this.#handler.onStateRefused?.(opened);
  }

  /** @param seal returns undefined if the state is too large */
  #save(state: SavedState, seal: () => Uint8Array | undefined): SendCookieResult {
    if (this.#ended) {
      const lateCookie = this.awaitsOutcome ? seal() : undefined;
      if (lateCookie === undefined) this.#receipts.onStateDropped(state);
      else this.#receipts.holdCookie(state, lateCookie);
      return 'ended';
    }
    const cookie = seal();
    if (cookie === undefined) return 'too-large';
    this.#receipts.sendCookie(state, cookie);
    return 'sent';
  }

  #userIdle(): void {
    this.#options.host.log('info', 'idle user closed', { peer: this.remote });
    this.close();
  }

  #reject(code: number): void {
    if (this.#ended) return;
    this.#endAs('rejected');
    this.#receipts.sendRejection(code);
    this.#user.close();
    this.#receipts.returnQueue();
  }
}

const listOf = (parts: StateParts): SavedState => [parts.public, parts.immutable, parts.private];
