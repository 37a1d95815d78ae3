import { messageOverheadBytes } from '@rserpool/pool-engine';
import type { Host, Timer } from '@rserpool/pool-engine';
import type { ApplicationMessage } from '../messages/application-message.ts';
import { checkOptions, integer } from '../options/check-options.ts';
import type { Checks } from '../options/check-options.ts';
import type { BatchOptions } from './served-session-types.ts';

/** A quarter of what a client leaves uncommitted by default, so that it can send the next batch while this one is processed. */
const fullBatchBytes = 4 * 1024 * 1024;
/** A third of a client's default `commitTimeoutMs`, because a client with a small queue waits this long for each batch. */
const longestWaitMs = 10_000;

const batchChecks: Checks<BatchOptions> = { maxMessages: integer(1), maxWaitMs: integer(0, longestWaitMs) };

type Reader = AsyncIterator<ApplicationMessage, undefined>;
type BatchResult = IteratorResult<ApplicationMessage[], undefined>;

interface Limits {
  readonly maxMessages: number;
  readonly maxWaitMs: number;
}

interface BatchSource {
  readonly host: Host;
  /** An iterator over the session's messages. Its `return` ends a pending read without a message, and it can be read again afterwards. */
  reader(): Reader;
  /** Throws the error of the session's loops, if its messages were cut off and no commit counts any more. */
  throwIfCutOff(): void;
}

const done = { done: true, value: undefined } as const;

/** The loops over the batches of one session. A loop takes messages only while it waits for a batch, so it holds none at a `break`. */
export class Batches {
  readonly #source: BatchSource;
  #withheldCount = 0;

  constructor(source: BatchSource) {
    this.#source = source;
  }

  /** Messages that were taken from the session but not yielded, because their batch is incomplete or was dropped. */
  get withheldCount(): number {
    return this.#withheldCount;
  }

  /** @throws RSerPoolError invalid-argument */
  iterable(options: BatchOptions): AsyncIterable<ApplicationMessage[]> {
    const { maxMessages = 100, maxWaitMs = 100 } = checkOptions('batches', options, batchChecks);
    return { [Symbol.asyncIterator]: () => this.#loop({ maxMessages, maxWaitMs }) };
  }

  /** Not a generator, whose `return` would wait behind a pending `next`, and let that take the next loop's messages. */
  #loop(limits: Limits): AsyncIterator<ApplicationMessage[], undefined> {
    const reader = this.#source.reader();
    let isLeft = false;
    /** Concurrent reads take turns, so that each gets consecutive messages. */
    let lastRead: Promise<BatchResult> = Promise.resolve(done);
    return {
      next: () => {
        lastRead = lastRead.then(() => this.#collect(reader, limits, () => isLeft));
        return lastRead;
      },
      // A pending `next` resolves with the messages that it has taken so far.
      return: async () => {
        isLeft = true;
        await reader.return?.();
        return done;
      },
    };
  }

  async #collect(
    reader: Reader,
    { maxMessages, maxWaitMs }: Limits,
    isLeft: () => boolean,
  ): Promise<BatchResult> {
    const batch: ApplicationMessage[] = [];
    let sizeBytes = 0;
    let timer: Timer | undefined;
    while (batch.length < maxMessages && sizeBytes < fullBatchBytes && !isLeft()) {
      if (batch.length === 1) timer = this.#source.host.setTimer(maxWaitMs, () => void reader.return?.());
      let message;
      try {
        ({ value: message } = await reader.next());
      } catch (error) {
        // In a drain, the messages so far can still be committed. The next read throws again.
        if (batch.length === 0) throw error;
      }
      if (message === undefined) break;
      batch.push(message);
      sizeBytes += message.data.length + messageOverheadBytes;
      this.#withheldCount++;
    }
    timer?.cancel();
    if (batch.length === 0) return done;
    this.#source.throwIfCutOff();
    this.#withheldCount -= batch.length;
    return { done: false, value: batch };
  }
}
