import { streamWindow } from '../call-messages.ts';

/** The flow control of a stream at its client. All numbers count items from the stream's start. */
export class StreamCredit {
  /** What the application has taken. */
  taken = 0;
  /** The credit that the server was last sent. */
  sent = 0;
  /** The credit that the server has said it waits for. */
  awaited = 0;

  /** Credit goes out in batches, unless the server needs it now. @returns true if {@link sent} has grown, and must be sent */
  advance(isPaced: boolean, maxCredit = Infinity): boolean {
    const credit = Math.min(this.taken, maxCredit);
    const isUrgent = isPaced || this.sent < this.awaited || credit < this.taken;
    if (credit - this.sent < (isUrgent ? 1 : streamWindow / 2)) return false;
    this.sent = credit;
    return true;
  }

  /** Whether the server has to wait for more credit. */
  isUsedUp(isPaced: boolean, received: number): boolean {
    return this.sent < this.awaited || received >= this.sent + (isPaced ? 1 : streamWindow);
  }
}
