import { returnOnce } from './return-once.ts';
import { startTimer } from './timers.ts';

/** How long a stream may wait for its reader before `onUnread` is called. */
const unreadMs = 1_000;

/** What {@link answerOf} needs from a call. */
export interface CallOutput {
  /** The first value is the result, or says that the call is a stream. The items follow. */
  next(): Promise<IteratorResult<unknown, unknown>>;
  /** The application iterates the answer, so it expects a stream. */
  onIterated(): void;
  /** For a loop over the answer of a call that has returned a value. */
  notAStreamError(): Error;
  /** @param isAtItem the reader has got an item, and has not asked for the next one */
  leave(isAtItem: boolean): Promise<void>;
}

export type Answer = Promise<unknown> & AsyncIterable<unknown>;

/** Starts a call. Only the server knows whether a method is a stream, so the answer can be awaited and iterated. Awaiting a stream gives the stream. */
export function answerOf(call: CallOutput, onUnread?: () => void): Answer {
  const start = call.next();
  let isAtItem = false;
  let isIterated = false;
  let isFirstRead = true;
  const iterator: AsyncIterator<unknown> = {
    async next() {
      isAtItem = false;
      const { value: result } = await start;
      const isResult = isFirstRead && result !== undefined;
      isFirstRead = false;
      if (isResult) throw call.notAStreamError();
      const next = await call.next();
      isAtItem = next.done !== true;
      return next;
    },
    return: returnOnce(async () => {
      await call.leave(isAtItem);
      return { done: true, value: undefined };
    }),
  };
  const stream = {
    [Symbol.asyncIterator]() {
      isIterated = true;
      call.onIterated();
      answer.catch(() => undefined); // the loop gets the error
      return iterator;
    },
  };
  const answer = start.then((first) => {
    if (first.done === true) return first.value;
    if (onUnread !== undefined && !isIterated)
      startTimer(() => {
        if (!isIterated) onUnread();
      }, unreadMs);
    return stream;
  });
  return Object.assign(answer, stream);
}
