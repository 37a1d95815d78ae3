import type { Message, SendResult } from '@rserpool/pool-engine';
import { lazy } from '../lazy.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

interface Waiting {
  /** Undefined if the engine has accepted the message and the caller only waits for room. */
  readonly message: Message | undefined;
  /** The message of the send, whether or not the engine has accepted it. */
  readonly original: Message;
  resolve(): void;
  reject(error: RSerPoolError): void;
}

/** Turns an engine's "accepted", "wait" and "refused" into promises that resolve, in order, when there is room for more. */
export class SendQueue {
  readonly #trySend: (message: Message) => SendResult;
  readonly #onEndReported: (() => void) | undefined;
  #waiting: Waiting[] = [];
  /** Sends that `handOver` has passed to a closing engine. They settle at the end. */
  readonly #handedOver: Waiting[] = [];
  #end: (() => RSerPoolError) | undefined;

  /** @param onEndReported is called whenever a send rejects with the error of `end` */
  constructor(trySend: (message: Message) => SendResult, onEndReported?: () => void) {
    this.#onEndReported = onEndReported;
    this.#trySend = trySend;
  }

  /** The number of sends that have not settled. */
  get waitingCount(): number {
    return this.#waiting.length;
  }

  send(message: Message): Promise<void> {
    if (this.#end !== undefined) {
      this.#onEndReported?.();
      return Promise.reject(this.#end());
    }
    const waitFor = (left: Message | undefined): Promise<void> =>
      new Promise((resolve, reject) =>
        this.#waiting.push({ message: left, original: message, resolve, reject }),
      );
    if (this.#waiting.at(-1)?.message !== undefined) return waitFor(message);
    const result = this.#offer(message);
    if (result instanceof RSerPoolError) return Promise.reject(result);
    switch (result) {
      case 'sent':
        return Promise.resolve();
      case 'wait':
        return waitFor(undefined);
      case 'refused':
        return waitFor(message);
    }
  }

  onWritable(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const [index, next] of waiting.entries()) {
      const result = next.message === undefined ? 'sent' : this.#offer(next.message);
      if (result === 'refused') {
        this.#waiting = this.#waiting.concat(waiting.slice(index));
        return;
      }
      if (result === 'sent') next.resolve();
      else if (result instanceof RSerPoolError) next.reject(result);
      else this.#waiting.push({ ...next, message: undefined });
    }
  }

  /** @returns an error if no transport could carry the message */
  #offer(message: Message): SendResult | RSerPoolError {
    try {
      return this.#trySend(message);
    } catch (thrown) {
      return RSerPoolError.from(thrown);
    }
  }

  /** Passes the refused messages to an engine that is about to close, so that it delivers them too. */
  handOver(queue: (message: Message) => void): void {
    for (const waiting of this.#waiting.splice(0)) {
      try {
        if (waiting.message !== undefined) queue(waiting.message);
        this.#handedOver.push(waiting);
      } catch (thrown) {
        waiting.reject(RSerPoolError.from(thrown));
      }
    }
  }

  /**
   * Nothing more can be sent. Sends that the engine had refused fail, unless they were handed over and delivered. After a
   * server's `fail`, so do those that wait for room with an undelivered message.
   */
  end(error?: RSerPoolError, undelivered: readonly Message[] = []): void {
    this.#end = lazy(() => error ?? sessionOver());
    const failed = new Set([...undelivered, ...this.#waiting.map(({ message }) => message)]);
    for (const waiting of [...this.#handedOver.splice(0), ...this.#waiting.splice(0)]) {
      const message = error?.failure === undefined ? waiting.message : waiting.original;
      const hasFailed = message !== undefined && failed.has(message);
      if (hasFailed) this.#onEndReported?.();
      if (hasFailed) waiting.reject(this.#end());
      else waiting.resolve();
    }
  }
}

function sessionOver(): RSerPoolError {
  return new RSerPoolError(ErrorCode.closed, 'the session is over, so no more messages can be sent on it');
}
