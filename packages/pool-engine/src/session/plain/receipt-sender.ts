import type { SessionFailure } from '@rserpool/wire';
import { MessageProgress } from './message-progress.ts';
import type { SavedState } from './message-progress.ts';
import type { ServedSessionHandler } from '../served-session-handler.ts';
import type { UserLink } from './user-link.ts';

type Application = Pick<
  ServedSessionHandler,
  'unreadCount' | 'isCutOff' | 'onUnreadReturned' | 'onStateDropped' | 'onJobInterrupted'
>;

type FinalStatus = 'closed' | 'failed';

/** Tells a user which of its messages were processed, and keeps its state and the application's queue in step with that. */
export class ReceiptSender {
  readonly #user: UserLink;
  readonly #application: () => Application;
  readonly #progress = new MessageProgress();
  /** How many waiting messages were taken back from the application; undefined while it can read them. */
  #returnedCount: number | undefined;
  /** Set after the last receipt: whether the user's state may lack messages that no other element will process. */
  #needsLaterState = false;

  /** @param application is called only for a user that wants receipts; before that, it may not exist */
  constructor(user: UserLink, application: () => Application) {
    this.#user = user;
    this.#application = application;
  }

  onRestored(state: SavedState): void {
    if (this.#user.wantsReceipts) this.#progress.onRestored(state);
  }

  sendCookie(state: SavedState, cookie: Uint8Array): void {
    this.#user.sendInOrder({ type: 'cookie', cookie });
    if (this.#user.wantsReceipts) this.#progress.onCookieSent(state, this.#hasCurrentMessage);
  }

  /** After the close, a cookie waits until its message is finished. */
  holdCookie(state: SavedState, cookie: Uint8Array): void {
    this.#progress.onSavedLate(state, cookie);
  }

  /** The application has saved a state that can no longer be sent. */
  onStateDropped(state: SavedState): void {
    if (this.#needsLaterState && this.#progress.isNewToUser(state)) this.#application().onStateDropped?.();
  }

  onReplySent(): void {
    if (this.#hasCurrentMessage) this.#progress.onReplySent();
  }

  onReplyDropped(): void {
    this.#progress.onReplyDropped();
  }

  /** Counts the messages that the application has taken as processed. @returns false, and counts none, if their state cannot be sent */
  finishMessages(): boolean {
    this.#sendLateState();
    if (this.#progress.unsentState !== undefined) return false;
    if (this.#hasCurrentMessage) this.#progress.onMessageFinished();
    this.#user.updateReadCounts(this.#queuedCount);
    return true;
  }

  /** Takes the queue from the application, unless the user does not learn of it. */
  returnQueue(): void {
    if (!this.#user.wantsReceipts || this.#returnedCount !== undefined) return;
    this.#returnedCount = this.#queuedCount;
    this.#application().onUnreadReturned?.();
  }

  /** The user relies on this receipt if the connection ends before the next one. */
  sendClosing(): void {
    this.#user.sendEndReceipt('closing', this.#unprocessedCount('closed'));
  }

  sendFinal(status: FinalStatus, failure?: SessionFailure): void {
    if (status === 'closed' && !this.#hasCurrentMessage) this.#sendLateState();
    this.#user.sendEndReceipt(status, this.#unprocessedCount(status), failure);
    this.onReceiptsEnded(status);
  }

  /** The user gets no further receipt or cookie. */
  onReceiptsEnded(status: FinalStatus = 'closed'): void {
    this.#needsLaterState = this.#leavesUnsavedMessages(status);
    const { unsentState } = this.#progress;
    if (unsentState === undefined) return;
    if (this.#progress.isResumable) this.#application().onJobInterrupted?.();
    this.onStateDropped(unsentState);
  }

  sendRejection(code: number): void {
    this.#user.sendRejection(code, this.#queuedCount);
  }

  /** The number of messages that the application has not taken. */
  get #queuedCount(): number {
    if (this.#returnedCount !== undefined) return this.#returnedCount;
    return this.#user.wantsReceipts ? (this.#application().unreadCount?.() ?? 0) : 0;
  }

  get #hasCurrentMessage(): boolean {
    return this.#user.unfinishedCount > this.#queuedCount;
  }

  #returnsCurrentMessage(status: FinalStatus): boolean {
    if (!this.#hasCurrentMessage) return false;
    const isCutOff = status === 'closed' && this.#application().isCutOff?.() === true;
    return this.#progress.returnsCurrentMessage(isCutOff);
  }

  #unprocessedCount(status: FinalStatus): number {
    return this.#returnsCurrentMessage(status) ? this.#user.unfinishedCount : this.#queuedCount;
  }

  #leavesUnsavedMessages(status: FinalStatus): boolean {
    const progress = this.#progress;
    if (progress.hasUnsavedMessage) return true;
    return this.#hasCurrentMessage && !progress.isResumable && !this.#returnsCurrentMessage(status);
  }

  #sendLateState(): void {
    const late = this.#progress.takeLateState();
    if (late !== undefined) this.sendCookie(late.state, late.cookie);
  }
}
