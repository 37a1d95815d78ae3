import { IncomingQueue } from '@rserpool/transport';
import type { OutgoingCall } from './outgoing-call.ts';

/** What callers get: for most methods a promise of the result, for streams something to iterate over. */
export type Answer = Promise<unknown> & AsyncIterable<unknown>;

export type ItemQueue = IncomingQueue<{ readonly value: unknown }>;

/** A queue whose source is slowed down by counting what was taken. */
export function itemQueue(): ItemQueue {
  const flow = { pause: () => undefined, resume: () => undefined };
  return new IncomingQueue({ costOf: () => 0, highWater: 1, flow });
}

/** Hands the items of a stream to the application. */
export class ItemReader {
  /** The last try of the call. */
  call: OutgoingCall | undefined;
  isIterated = false;
  /** The application has left its loop. */
  hasLeft = false;
  /** The call has turned out to be a stream. */
  onStream: (() => void) | undefined;
  /** Items that the application has asked for. */
  asked = 0;
  #queue: ItemQueue | undefined;
  #iterator: AsyncIterator<unknown> | undefined;
  #onFirstItem: (() => unknown) | undefined;

  push(value: unknown): void {
    (this.#queue ??= itemQueue()).push({ value });
    this.onStream?.();
    this.#onFirstItem?.();
    this.#onFirstItem = undefined;
  }

  /** To await a stream gives the stream, as with a local generator. So an async function can return one. */
  answerOf(result: Promise<unknown>): Answer {
    const iterate = (): AsyncIterator<unknown> => {
      answer.catch(() => undefined); // the loop gets the error
      return (this.#iterator ??= this.#iterate(result));
    };
    const answer = new Promise((resolve, reject) => {
      this.#onFirstItem = () => this.isIterated || resolve({ [Symbol.asyncIterator]: iterate });
      result.then(resolve, reject);
    }) as Answer;
    answer[Symbol.asyncIterator] = iterate;
    return answer;
  }

  /** The items of a stream; for other methods the result. */
  #iterate(result: Promise<unknown>): AsyncIterator<unknown, undefined> {
    const queue = (this.#queue ??= itemQueue());
    result.then(
      (value) => {
        if (value !== undefined) queue.push({ value });
        queue.end();
      },
      (error: unknown) => queue.end(error instanceof Error ? error : new Error(String(error))),
    );
    this.isIterated = true;
    this.call?.onAsked();
    return {
      next: async () => {
        this.asked++;
        this.call?.onAsked();
        const next = await queue.next();
        return next.done === true ? next : { done: false, value: next.value.value };
      },
      return: async () => {
        this.hasLeft = true;
        await this.call?.leave();
        return { done: true, value: undefined };
      },
    };
  }
}
