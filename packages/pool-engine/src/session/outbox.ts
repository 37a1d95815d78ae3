import type { Message } from '../port/association.ts';

/** Takes the place of a removed message, so that its memory is freed at once. */
const removed: Message = { payloadProtocolId: 0, streamId: 0, data: new Uint8Array(0) };

/** Messages that wait to be sent to an element, the oldest first. */
export class Outbox {
  readonly #maxMessages: number;
  readonly #maxBytes: number;
  #messages: Message[] = [];
  /**
   * Index of the oldest message. The array is shortened only occasionally, so that removing one message does not move
   * all others.
   */
  #first = 0;
  #sizeBytes = 0;

  constructor(maxMessages: number, maxBytes: number) {
    this.#maxMessages = maxMessages;
    this.#maxBytes = maxBytes;
  }

  get length(): number {
    return this.#messages.length - this.#first;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get first(): Message | undefined {
    return this.#messages[this.#first];
  }

  toArray(): readonly Message[] {
    return this.#messages.slice(this.#first);
  }

  /** @returns false if there is no room; an empty outbox accepts a message of any size */
  push(message: Message): boolean {
    const sizeBytes = this.#sizeBytes + message.data.length;
    if (this.length > 0 && (this.length >= this.#maxMessages || sizeBytes > this.#maxBytes)) return false;
    this.append(message);
    return true;
  }

  /** Adds a message regardless of the limits. */
  append(message: Message): void {
    this.#messages.push(message);
    this.#sizeBytes += message.data.length;
  }

  /** Inserts messages before all others. They were accepted before, so no limit applies. */
  prepend(messages: readonly Message[]): void {
    this.#messages = [...messages, ...this.#messages.slice(this.#first)];
    this.#first = 0;
    for (const message of messages) this.#sizeBytes += message.data.length;
  }

  shift(): Message | undefined {
    const message = this.#messages[this.#first];
    if (message === undefined) return undefined;
    this.#messages[this.#first++] = removed;
    this.#sizeBytes -= message.data.length;
    if (this.#first * 2 >= this.#messages.length) {
      this.#messages.splice(0, this.#first);
      this.#first = 0;
    }
    return message;
  }

  /** @returns the number of messages before this one, or undefined if it is not in the outbox */
  positionOf(message: Message): number | undefined {
    const index = this.#messages.indexOf(message, this.#first);
    return index < 0 ? undefined : index - this.#first;
  }

  remove(message: Message): void {
    const position = this.positionOf(message);
    if (position === 0) this.shift();
    else if (position !== undefined) {
      this.#messages.splice(this.#first + position, 1);
      this.#sizeBytes -= message.data.length;
    }
  }

  /** Removes and returns all messages. */
  takeAll(): readonly Message[] {
    const messages = this.toArray();
    this.#messages = [];
    this.#first = 0;
    this.#sizeBytes = 0;
    return messages;
  }
}
