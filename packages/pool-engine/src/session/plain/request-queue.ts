import type { RequestRefusal } from '@rserpool/wire';
import type { Message } from '../../port/association.ts';
import type { MessageTerms } from '../terms-sender.ts';

/** Why a request is not processed: the element's reasons, and the session's own backlog. */
export type RefusalReason = RequestRefusal['reason'] | 'backlog';

export interface SessionRequest {
  readonly message: Message;
  /** Lets an overloaded element refuse the request. Default: it cannot. */
  readonly terms?: MessageTerms;
  /**
   * Called once, unless the request is cancelled or the session ends first.
   * @param reply undefined if too many elements in a row have failed before they answered, or if the message
   * cannot be sent and there is no `onSendError`
   */
  onReply(reply: Message | undefined): void;
  /** Called instead of `onReply` if the element's association cannot carry the message, for example because it lacks the stream. */
  onSendError?(thrown: unknown): void;
  /** Without commits: asked when the request's turn has come. If it says yes, the request is refused instead of being sent. */
  isTooLate?(): boolean;
  /** Called instead of `onReply`. @param wasSentBefore whether an earlier element has had the request, and may have run it */
  onRefused?(reason: RefusalReason, wasSentBefore: boolean): void;
}

/** Gives up a request. After a 'timeout', the session backs off before it tries its next server. */
export type Withdraw = (cause?: 'timeout') => void;

/**
 * The requests of a session, the oldest first. A reply does not say which request it answers. So only the first request
 * is sent, and the next message that arrives is its reply.
 */
export class RequestQueue {
  readonly #requests: SessionRequest[] = [];
  /** Every message that was ever a request. */
  readonly #messages = new WeakSet<Message>();
  #firstIsSent = false;
  /** The last request that was unanswered when the session left an element. */
  #resent: SessionRequest | undefined;

  /** Whether the element has a request that it has not answered. */
  get awaitsReply(): boolean {
    return this.#firstIsSent;
  }

  /** Leaves out requests, including cancelled ones: only this queue sends them again. */
  without(messages: readonly Message[]): readonly Message[] {
    return messages.filter((message) => !this.#messages.has(message));
  }

  push(request: SessionRequest): void {
    this.#requests.push(request);
    this.#messages.add(request.message);
  }

  /** Sends the oldest request, unless it is sent already. From then on, the next message is its reply. */
  sendNext(transmit: (request: SessionRequest) => void): void {
    while (!this.#firstIsSent && this.#requests[0] !== undefined) {
      this.#firstIsSent = true;
      try {
        if (this.#requests[0].isTooLate?.() === true) this.refuse('backlog');
        else transmit(this.#requests[0]);
      } catch (thrown) {
        const request = this.finish();
        if (request?.onSendError === undefined) request?.onReply(undefined);
        else request.onSendError(thrown);
      }
    }
  }

  /** Removes the request that was sent. */
  finish(): SessionRequest | undefined {
    if (!this.#firstIsSent) return undefined;
    this.#firstIsSent = false;
    return this.#requests.shift();
  }

  /** Ends the request whose turn it is. */
  refuse(reason: RefusalReason): void {
    const request = this.finish();
    request?.onRefused?.(reason, request === this.#resent);
  }

  /** @returns true if the request was sent, so that a reply may still arrive */
  cancel(request: SessionRequest): boolean {
    if (this.#firstIsSent && this.#requests[0] === request) return this.finish() !== undefined;
    const index = this.#requests.indexOf(request);
    if (index >= 0) this.#requests.splice(index, 1);
    return false;
  }

  /** The session has left its element. @returns the request that was sent there, which must be sent again */
  rewind(): Message | undefined {
    const sent = this.#firstIsSent ? this.#requests[0]?.message : undefined;
    if (this.#firstIsSent) this.#resent = this.#requests[0];
    this.#firstIsSent = false;
    return sent;
  }

  /** Removes the oldest request if it is one of these messages. Call it only while none is sent. */
  takeIfAmong(messages: ReadonlySet<Message>): SessionRequest | undefined {
    const [first] = this.#requests;
    return first !== undefined && messages.has(first.message) ? this.#requests.shift() : undefined;
  }
}
