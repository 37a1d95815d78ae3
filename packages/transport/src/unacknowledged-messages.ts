import { messageOverheadBytes } from '@rserpool/pool-engine';
import type { Message } from '@rserpool/pool-engine';

/**
 * The unacknowledged messages of an association, oldest first: those that were sent, and then those that were not. If the association is lost,
 * they are handed back. Their size determines the backpressure.
 */
export class UnacknowledgedMessages {
  /** Messages before index `first` are acknowledged, and messages before index `unsent` are sent. */
  #messages: (Message | undefined)[] = [];
  #first = 0;
  #unsent = 0;
  /** The size of these messages, with messageOverheadBytes added for each. */
  bytes = 0;

  get sentCount(): number {
    return this.#unsent - this.#first;
  }

  get unsentCount(): number {
    return this.#messages.length - this.#unsent;
  }

  add(message: Message): void {
    this.#messages.push(message);
    this.bytes += costBytes(message);
  }

  /** The oldest unsent message. */
  get nextUnsent(): Message | undefined {
    return this.#messages[this.#unsent];
  }

  /** Marks `nextUnsent` as sent. */
  markSent(): void {
    this.#unsent += 1;
  }

  /** Removes the oldest messages, which the peer has acknowledged. @param count at most `sentCount` */
  acknowledge(count: number): void {
    for (let left = count; left > 0; left -= 1) {
      const message = this.#messages[this.#first];
      if (message !== undefined) this.bytes -= costBytes(message);
      message?.onReleased?.(message.data);
      this.#messages[this.#first] = undefined;
      this.#first += 1;
    }
    // The array shrinks only when half of it is empty, so the total cost is linear.
    if (2 * this.#first < this.#messages.length) return;
    this.#messages = this.#messages.slice(this.#first);
    this.#unsent -= this.#first;
    this.#first = 0;
  }

  /** All unacknowledged messages, oldest first. */
  undelivered(): readonly Message[] {
    return this.#messages.slice(this.#first).filter((message) => message !== undefined);
  }
}

/** What a message counts against the limits on memory. */
export function costBytes(message: Message): number {
  return message.data.length + messageOverheadBytes;
}
