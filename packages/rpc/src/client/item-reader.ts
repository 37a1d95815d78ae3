import { callFailures } from '@rserpool/rpc-engine';
import { ErrorCode } from '@rserpool/pool';
import { IncomingQueue } from '@rserpool/runtime';
import { notAStream } from '../browser/protocol.ts';
import { returnOnce } from '../browser/return-once.ts';
import { CallError, errorOfCall, retraced } from '../calls/call-error.ts';
import { isStream } from '../calls/hooks.ts';
import type { CallRequest } from './call-request.ts';
import type { OutgoingCall } from './outgoing-call.ts';

/** What callers get: for most methods a promise of the result, for streams something to iterate over. */
export type Answer = Promise<unknown> & AsyncIterable<unknown>;

export type ItemQueue = IncomingQueue<{ readonly value: unknown }>;

/** A queue whose source is slowed down by counting what was taken. */
export function itemQueue(): ItemQueue {
  const flow = { pause: () => undefined, resume: () => undefined };
  return new IncomingQueue({ costOf: () => 0, highWater: 1, flow });
}

/** For commands that print any answer: the items of a stream, or else the result as the only item, if there is one. @internal */
export function itemsOf(result: unknown): AsyncIterable<unknown> | unknown[] {
  if (isStream(result)) return result;
  return result === undefined ? [] : [result];
}

type NamedCall = Pick<CallRequest, 'target' | 'method'>;

/** Hands the items of a stream to the application. */
export class ItemReader {
  /** The last try. Only it feeds the stream. */
  call: OutgoingCall | undefined;
  isIterated = false;
  /** A server has said that the call is a stream. */
  isStream = false;
  /** The application has left its loop. */
  hasLeft = false;
  /** Its steps end behind the items that were read, so it gets none of those that have arrived ahead. */
  isCutShort = false;
  /** The call has turned out to be a stream. */
  onStream: (() => void) | undefined;
  /** Items that the application has asked for. */
  asked = 0;
  readonly #request: NamedCall;
  #queue: ItemQueue | undefined;
  #iterator: AsyncIterator<unknown> | undefined;
  #giveStream: (() => void) | undefined;
  #end: Promise<unknown> | undefined;

  constructor(request: NamedCall) {
    this.#request = request;
  }

  push(value: unknown): void {
    (this.#queue ??= itemQueue()).push({ value });
    this.beginStream();
  }

  /** The server says that the call is a stream. */
  beginStream(): void {
    this.isStream = true;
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
      const giveStream = (): void => {
        if (this.isIterated) return;
        this.#endOf(result).catch(() => undefined); // the loop gets the error
        resolve({ [Symbol.asyncIterator]: iterate });
      };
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

  /**
   * Resolves when no more items will arrive, with the server's result. It rejects unless the stream is complete, whatever the hooks have
   * returned.
   */
  #endOf(result: Promise<unknown>): Promise<unknown> {
    return (this.#end ??= result.then(
      () => this.call?.result ?? Promise.reject(skippedStreamError(this.#request)),
    ));
  }

  #iterate(result: Promise<unknown>): AsyncIterator<unknown> {
    const queue = (this.#queue ??= itemQueue());
    const fail = (error: unknown): void =>
      queue.end(error instanceof Error ? error : new Error(String(error)));
    const end = (value: unknown): void =>
      queue.end(value === undefined ? undefined : notAStreamError(this.#request));
    this.#endOf(result).then(end, fail);
    this.isIterated = true;
    this.call?.onAsked();
    const next = async (): Promise<IteratorResult<unknown, undefined>> => {
      this.asked++;
      this.call?.onAsked();
      try {
        if (this.isCutShort) return await this.#endOf(result).then(() => ({ done: true, value: undefined }));
        const item = await queue.next();
        return item.done === true ? item : { done: false, value: item.value.value };
      } catch (thrown) {
        throw retraced(thrown, next);
      }
    };
    return {
      next,
      return: returnOnce(async () => {
        this.hasLeft = true;
        await this.call?.leave();
        return { done: true, value: undefined };
      }),
    };
  }
}

function skippedStreamError(request: NamedCall): CallError {
  const message = `${request.method}: an 'around' hook has returned before the stream was requested. Exclude streams from a hook that caches or deduplicates calls.`;
  return errorOfCall(request, new CallError(ErrorCode.aborted, message));
}

function notAStreamError(request: NamedCall): CallError {
  const done = Promise.resolve(true);
  return errorOfCall(
    request,
    new CallError(callFailures.notData, `${request.method}: ${notAStream}`, { done }),
  );
}
