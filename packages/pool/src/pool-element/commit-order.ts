import type { ApplicationMessage } from '../messages/application-message.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

/** Checks that a server commits a session's messages once each, in the order of their arrival. */
export class CommitOrder {
  /** Counted from 1. Weak, so that a server that never commits does not keep its messages. */
  readonly #positions = new WeakMap<ApplicationMessage, number>();
  #takenCount = 0;
  #committedCount = 0;

  /** The messages that the application has committed, even if the session had ended by then. */
  get committedCount(): number {
    return this.#committedCount;
  }

  onTaken(message: ApplicationMessage): void {
    this.#positions.set(message, ++this.#takenCount);
  }

  onCommitted(count: number): void {
    this.#committedCount += count;
  }

  /** @throws RSerPoolError invalid-argument unless these are the oldest uncommitted messages, in order */
  check(messages: readonly ApplicationMessage[]): void {
    let expected = this.#committedCount + 1;
    for (const message of messages) {
      const position = this.#positions.get(message);
      if (position !== expected)
        throw new RSerPoolError(ErrorCode.invalidArgument, `commit: ${mistakeText(position, expected)}`);
      expected++;
    }
  }
}

function mistakeText(position: number | undefined, expected: number): string {
  if (position === undefined)
    return "expected a message of this session, or an array of them; pass the objects that 'for await' has yielded, not copies or their data";
  if (position < expected)
    return `message ${position} is committed twice; empty a batch when you commit it, as in commit(batch.splice(0))`;
  return `message ${position} cannot be committed before message ${expected}; commit every message in the order of arrival, including those that you skip, and pass a batch as an array`;
}
