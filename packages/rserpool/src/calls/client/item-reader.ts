import { callFailures } from '@rserpool/call-engine';
import { warnOnce } from '@rserpool/pool/internal';
import { IncomingQueue } from '@rserpool/transport';
import { notAStream } from '../../browser/protocol.ts';
import { CallError, errorOfCall, retraced } from '../call-error.ts';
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

/** Hands the items of a stream to the application. */
export class ItemReader {
  /** The try that feeds the stream, or else the last one. */
  call: OutgoingCall | undefined;
  isIterated = false;
  /** A server has said that the call is a stream. */
  isStream = false;
  /** The application has left its loop. */
  hasLeft = false;
  /** The stream has ended with an error, so nothing reads the items of further tries. */
  hasFailed = false;
  /** Its steps end behind the items that were read, so it gets none of those that have arrived ahead. */
  isCutShort = false;
  /** The call has turned out to be a stream. */
  onStream: (() => void) | undefined;
  /** With `strictHooks`, replaces the result of the hooks. It rejects unless the stream is complete. */
  verifyEnd: (() => Promise<unknown>) | undefined;
  /** Items that the application has asked for. */
  asked = 0;
  readonly #streamOnly: CallRequest | undefined;
  #queue: ItemQueue | undefined;
  #iterator: AsyncIterator<unknown> | undefined;
  #giveStream: (() => void) | undefined;
  #end: Promise<unknown> | undefined;

  /** @param streamOnly the call, if a loop over it must fail unless it is a stream. Otherwise its result is the last item. */
  constructor(streamOnly?: CallRequest) {
    this.#streamOnly = streamOnly;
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

  /** Resolves when no more items will arrive, with a last one if there is any. It must watch the hooks from the stream's start. */
  #endOf(result: Promise<unknown>): Promise<unknown> {
    return (this.#end ??= result.then(
      (value) => this.verifyEnd?.() ?? this.#lastItemOf(value),
      (thrown: unknown) => this.#fail(thrown),
    ));
  }

  #fail(thrown: unknown): never {
    this.hasFailed = true;
    this.call?.onReaderFailed();
    throw thrown;
  }

  /** @param value what the hooks have returned, or without hooks the server's result */
  async #lastItemOf(value: unknown): Promise<unknown> {
    const { call } = this;
    if (call === undefined) {
      if (value === undefined)
        warnOnce(
          "a client's 'around' hook has returned nothing without calling 'next', so the stream is empty. Exclude streams from a hook that caches or deduplicates calls.",
          'Warning',
        );
      return value;
    }
    // A hook may return without waiting for its try, whose items are still to come.
    if (!call.isSettled && !this.isStream && value === undefined) return this.#lastItemOf(await call.result);
    // Released programs may end their streams in these ways on purpose, so neither can be an error.
    try {
      const served = call.isSettled ? await call.result : undefined;
      if (this.isStream && served === undefined && value !== undefined)
        warnOnce(
          "a client's 'around' hook has returned its own value, which ends the stream and becomes its last item. To leave a stream unchanged, return the result of 'next'.",
          'Warning',
        );
      else if (this.isStream && call.isRunning)
        warnOnce(
          "a client's 'around' hook has returned before its stream was complete, so its reader cannot tell that items are missing. Return the result of 'next'.",
          'Warning',
        );
      return value;
    } catch {
      if (!this.hasLeft)
        warnOnce(
          "a client's 'around' hook has caught the error of a stream, so its reader cannot tell that items are missing. Rethrow the error.",
          'Warning',
        );
      return value;
    }
  }

  /** The items of a stream; for other methods the result. */
  #iterate(result: Promise<unknown>): AsyncIterator<unknown, undefined> {
    const queue = (this.#queue ??= itemQueue());
    const fail = (error: unknown): void =>
      queue.end(error instanceof Error ? error : new Error(String(error)));
    const end = (value: unknown): void => {
      const request = this.#streamOnly;
      if (value !== undefined && request !== undefined) return fail(notAStreamError(request));
      if (value !== undefined) queue.push({ value });
      queue.end();
    };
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
      return: async () => {
        this.hasLeft = true;
        await this.call?.leave();
        return { done: true, value: undefined };
      },
    };
  }
}

function notAStreamError(request: CallRequest): CallError {
  const done = Promise.resolve(true);
  return errorOfCall(
    request,
    new CallError(callFailures.notData, `${request.method}: ${notAStream}`, { done }),
  );
}
