import { IncomingQueue } from '@rserpool/transport';
import { retraced } from '../call-error.ts';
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
  /** Its steps end behind the items that were read, so it gets none of those that have arrived ahead. */
  isCutShort = false;
  /** The call has turned out to be a stream. */
  onStream: (() => void) | undefined;
  /** Items that the application has asked for. */
  asked = 0;
  #queue: ItemQueue | undefined;
  #iterator: AsyncIterator<unknown> | undefined;
  #giveStream: (() => unknown) | undefined;

  push(value: unknown): void {
    (this.#queue ??= itemQueue()).push({ value });
    this.beginStream();
  }

  /** The server says that the call is a stream. */
  beginStream(): void {
    this.onStream?.();
    this.#giveStream?.();
    this.#giveStream = undefined;
  }

  /** To await a stream gives the stream, as with a local generator. So an async function can return one. */
  answerOf(result: Promise<unknown>): Answer {
    const iterate = (): AsyncIterator<unknown> => {
      answer.catch(() => undefined); // the loop gets the error
      return (this.#iterator ??= this.#iterate(result));
    };
    const answer = new Promise((resolve, reject) => {
      // V8 puts a function that is written straight into a property in the old generation, where it would keep the result alive.
      const giveStream = (): unknown => this.isIterated || resolve({ [Symbol.asyncIterator]: iterate });
      this.#giveStream = giveStream;
      const fail = (thrown: unknown): void => {
        void handled.then(resolve); // never takes effect, but leads V8 from this function to those that await the answer
        // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- a hook may throw anything
        reject(this.call === undefined ? thrown : retraced(thrown, fail)); // without a try, it has its caller already
      };
      const handled = result.then(resolve, fail);
    }) as Answer;
    answer[Symbol.asyncIterator] = iterate;
    return answer;
  }

  /** The items of a stream; for other methods the result. */
  #iterate(result: Promise<unknown>): AsyncIterator<unknown, undefined> {
    const queue = (this.#queue ??= itemQueue());
    const fail = (error: unknown): void =>
      queue.end(error instanceof Error ? error : new Error(String(error)));
    const end = (value: unknown): void => {
      if (value !== undefined) queue.push({ value });
      // A hook may return without waiting for its last try, whose items are still to come.
      if (value === undefined && this.call?.isSettled === false) this.call.result.then(end, fail);
      else queue.end();
    };
    result.then(end, fail);
    this.isIterated = true;
    this.call?.onAsked();
    const next = async (): Promise<IteratorResult<unknown, undefined>> => {
      this.asked++;
      this.call?.onAsked();
      try {
        if (this.isCutShort) return await result.then(() => ({ done: true, value: undefined }));
        const item = await queue.next();
        return item.done === true ? item : { done: false, value: item.value.value };
      } catch (thrown) {
        throw retraced(thrown, next);
      }
    };
    return {
      next,
      return: async () => {
        this.hasLeft = true;
        await this.call?.leave();
        return { done: true, value: undefined };
      },
    };
  }
}
