import type { Message } from '../../port/association.ts';

export interface SessionRequest {
  readonly message: Message;
  /**
   * Called once, unless the request is cancelled or the session ends first.
   * @param reply undefined if too many elements in a row have failed before they answered, or if the message
   * cannot be sent and there is no `onSendError`
   */
  onReply(reply: Message | undefined): void;
  /** Called instead of `onReply` if the element's association cannot carry the message, for example because it lacks the stream. */
  onSendError?(thrown: unknown): void;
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
  sendNext(transmit: (message: Message) => void): void {
    while (!this.#firstIsSent && this.#requests[0] !== undefined) {
      this.#firstIsSent = true;
      try {
        transmit(this.#requests[0].message);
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
    this.#firstIsSent = false;
    return sent;
  }

  /** Removes the oldest request if it is one of these messages. Call it only while none is sent. */
  takeIfAmong(messages: ReadonlySet<Message>): SessionRequest | undefined {
    const [first] = this.#requests;
    return first !== undefined && messages.has(first.message) ? this.#requests.shift() : undefined;
  }
}
