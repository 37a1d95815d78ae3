import type { RequestRefusal } from '@rserpool/wire';
import { messageOverheadBytes } from '../../port/association.ts';
import type { Message } from '../../port/association.ts';
import { Outbox } from '../outbox.ts';
import type { SessionRequest } from '../plain/request-queue.ts';
import type { QueueLimits } from '../plain/sent-messages.ts';
import type { PositionedMessage, SessionPosition } from '../session-handler.ts';
import type { MessageTerms } from '../terms-sender.ts';

/** The messages and requests that the client's state does not include yet, in the order in which the application sent them. */
export class CommitLog {
  /** Of the last committed message that had one. */
  position: SessionPosition | undefined;
  /** The committed messages that had no position. */
  unpositionedCount = 0;
  readonly #limits: QueueLimits;
  /** The oldest messages, which the current server has been sent. */
  readonly #sent = new Outbox(Infinity, Infinity);
  readonly #unsent = new Outbox(Infinity, Infinity);
  readonly #requests = new Map<Message, SessionRequest>();
  /** Requests that were given up after they had been sent. They keep their places until the server drops them, or the session leaves it. */
  readonly #withdrawn = new Set<Message>();
  #countBeforeWithdrawn = Infinity;
  /** How many messages the current server has been sent. */
  #lastNumber = 0;
  /** The sent requests, also the withdrawn ones, with their numbers at the current server; oldest first. */
  readonly #numbers = new Map<Message, number>();
  /** Requests that an earlier server has had. */
  readonly #resent = new WeakSet<Message>();

  constructor(limits: QueueLimits) {
    this.#limits = limits;
  }

  get length(): number {
    return this.#sent.length + this.#unsent.length;
  }

  get sentCount(): number {
    return this.#sent.length;
  }

  /** How many messages the current server may still commit; Infinity unless it has a withdrawn request. */
  get countBeforeWithdrawn(): number {
    return this.#countBeforeWithdrawn;
  }

  get sizeBytes(): number {
    return this.#sent.sizeBytes + this.#unsent.sizeBytes;
  }

  get oldest(): Message | undefined {
    return this.#sent.first ?? this.#unsent.first;
  }

  /** Whether the sender should wait. A full log still accepts messages, so that they keep their order with requests. */
  get isFull(): boolean {
    const { maxQueuedMessages, maxQueuedBytes } = this.#limits;
    const memoryBytes = this.sizeBytes + this.length * messageOverheadBytes;
    return this.length >= maxQueuedMessages || memoryBytes >= maxQueuedBytes;
  }

  add(message: Message, request?: SessionRequest): void {
    this.#unsent.append(message);
    if (request !== undefined) this.#requests.set(message, request);
  }

  /** Undefined unless the message is a request. */
  termsOf(message: Message): MessageTerms | undefined {
    return this.#requests.get(message)?.terms;
  }

  /** See {@link RequestRefusal.messageNumber}. Undefined unless the message is a request at the current server. */
  numberOf(message: Message | undefined): number | undefined {
    return message && this.#numbers.get(message);
  }

  /** Returns the next message for the current server, and counts it as sent. */
  takeUnsent(): Message | undefined {
    const message = this.#unsent.shift();
    if (message === undefined) return undefined;
    this.#sent.append(message);
    this.#lastNumber++;
    if (this.#requests.has(message)) this.#numbers.set(message, this.#lastNumber);
    return message;
  }

  /** Removes the oldest sent messages. @returns for each of them its request, or undefined if it is none */
  commit(count: number): (SessionRequest | undefined)[] {
    const requests = [];
    for (let message; requests.length < count && (message = this.#sent.shift()) !== undefined;) {
      if (!('position' in message)) this.unpositionedCount++;
      this.position = (message as PositionedMessage).position ?? this.position;
      requests.push(this.#requests.get(message));
      if (this.#requests.delete(message)) this.#numbers.delete(message);
    }
    this.#countBeforeWithdrawn -= count;
    return requests;
  }

  /**
   * Removes a request that the current server has refused, and tells its caller, unless that has withdrawn it.
   * @returns false if the message is no request, or is not at that server
   */
  refuse({ messageNumber, reason }: RequestRefusal): boolean {
    const [message] = this.#numbers.entries().find(([, number]) => number === messageNumber) ?? [];
    if (message === undefined) return false;
    const position = this.#sent.positionOf(message) ?? Infinity;
    const request = this.#requests.get(message);
    if (request?.terms === undefined && !this.#withdrawn.delete(message)) return false;
    this.#requests.delete(message);
    this.#sent.remove(message);
    this.#numbers.delete(message);
    if (position < this.#countBeforeWithdrawn) this.#countBeforeWithdrawn--;
    else if (request === undefined) this.#findFirstWithdrawn();
    request?.onRefused?.(reason, this.#resent.has(message));
    return true;
  }

  /** Keeps a request out of the state. @returns false if it is already committed or withdrawn */
  withdraw({ message }: SessionRequest): boolean {
    if (!this.#requests.delete(message)) return false;
    const position = this.#sent.positionOf(message);
    if (position === undefined) this.#unsent.remove(message);
    else {
      this.#withdrawn.add(message);
      this.#countBeforeWithdrawn = Math.min(this.#countBeforeWithdrawn, position);
    }
    return true;
  }

  /** The next server gets all messages again, except for withdrawn requests. */
  rewind(): void {
    const messages = this.#sent.takeAll().filter((message) => !this.#withdrawn.has(message));
    for (const message of messages) if (this.#requests.has(message)) this.#resent.add(message);
    this.#unsent.prepend(messages);
    this.#lastNumber = 0;
    this.#numbers.clear();
    this.#withdrawn.clear();
    this.#countBeforeWithdrawn = Infinity;
  }

  /** Empties the log. @returns its messages without the requests, whose callers get an error instead */
  takeUndelivered(): PositionedMessage[] {
    this.rewind();
    const messages = this.#unsent.takeAll().filter((message) => !this.#requests.has(message));
    this.#requests.clear();
    return messages;
  }

  #findFirstWithdrawn(): void {
    const position = this.#sent.toArray().findIndex((message) => this.#withdrawn.has(message));
    this.#countBeforeWithdrawn = position < 0 ? Infinity : position;
  }
}
