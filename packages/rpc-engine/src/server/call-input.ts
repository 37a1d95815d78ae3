import type { Host, Timer } from '@rserpool/pool-engine';
import { decodeUtf8, encodeUtf8 } from '@rserpool/pool-engine/internal';
import { uploadWindow } from '../call-messages.ts';
import type { Received } from '../call-messages.ts';
import { measureJson, textHeapBytes } from '../json-measure.ts';
import type { InputBudgets, Reservation } from '../memory-budget.ts';
import { decodeText } from '../values.ts';
import type { EncodedValue } from '../values.ts';
import { graceMs } from './client-link.ts';
import type { RunningCall } from './served-call.ts';

/** A smaller input is limited only by the number of calls. */
const minCountedBytes = 1_024;
/** A larger part of an upload waits for its handler outside the heap. */
const maxQueuedPartBytes = 262_144;
/** Waiting calls can pause their connection, and so hold back the cancellations that would free memory. */
const maxWaitMs = 5_000;

/** The input of a call at its server, and the heap that is reserved for it. Bytes are outside the heap, and do not count. */
export class CallInput {
  readonly encoded: EncodedValue;
  readonly #host: Host;
  readonly #budgets: InputBudgets | undefined;
  /** The heap for the head and the encoded input, and the same with the decoded input. */
  readonly #waitingBytes: number;
  readonly #runningBytes: number;
  readonly #waiting: Reservation = { sizeBytes: 0 };
  readonly #running: Reservation = { sizeBytes: 0 };
  #value: unknown;
  /** The encoded input, while the decoded one is dropped. */
  #undecoded: string | undefined;
  #timer: Timer | undefined;

  constructor(
    { value, encoded }: Received<unknown>,
    headHeapBytes: number,
    host: Host,
    budgets: InputBudgets | undefined,
  ) {
    const text = typeof encoded === 'string' ? encoded : '';
    this.encoded = encoded;
    this.#host = host;
    this.#budgets = budgets;
    this.#value = value;
    this.#waitingBytes = headHeapBytes + textHeapBytes(text);
    this.#runningBytes = this.#waitingBytes + measureJson(text).heapBytes;
  }

  get value(): unknown {
    this.#decode();
    return this.#value;
  }

  /** Undoes a handler's changes to the value. */
  reset(): void {
    if (typeof this.encoded === 'string') this.#undecoded = this.encoded;
    else if (this.encoded !== undefined) (this.#value as Uint8Array).set(this.encoded);
  }

  /** Keeps only the encoded input of a call that cannot start yet. @returns false if even that does not fit */
  reserveToWait(): boolean {
    if (this.#budgets === undefined || this.#runningBytes < minCountedBytes) return true;
    if (typeof this.encoded === 'string' && this.#value !== this.encoded) {
      this.#undecoded = this.encoded;
      this.#value = undefined;
    }
    if (this.#budgets.waiting.reserve(this.#waiting, this.#waitingBytes)) return true;
    this.#budgets.waiting.logRejection(this.#host);
    return false;
  }

  /** @returns false if the decoded input does not fit now */
  reserveToRun(): boolean {
    if (this.#budgets === undefined || this.#runningBytes < minCountedBytes) return true;
    const { waiting, running } = this.#budgets;
    if (!this.#reserveAhead(this.#runningBytes) && !running.reserve(this.#running, this.#runningBytes))
      return false;
    waiting.release(this.#waiting);
    this.#decode(); // at once, so that the next measurement of the heap includes it
    return true;
  }

  /** After {@link reserveToRun} has failed, calls one of the two functions later, unless the input is released first. */
  waitToRun(onReserved: () => void, onTimeout: () => void): void {
    this.#setTimer(maxWaitMs, () => {
      this.#budgets?.running.logRejection(this.#host);
      onTimeout();
    });
    this.#budgets?.running.wait(this.#running, this.#runningBytes, () => this.#setTimer(0, onReserved));
  }

  /** Reserves heap for an upload with parts of this size. @returns the part for the handler's queue; undefined if it does not fit */
  admitPart(
    { value, encoded }: Received<unknown>,
    done: boolean,
  ): IteratorResult<unknown, unknown> | undefined {
    if (typeof encoded !== 'string' || done) return { done, value };
    const { heapBytes } = measureJson(encoded);
    const isLarge = heapBytes > maxQueuedPartBytes;
    if (this.#reserveAhead(this.#runningBytes + (isLarge ? 1 : uploadWindow) * heapBytes))
      return isLarge ? lazyPart(encodeUtf8(encoded), value === encoded) : { done, value };
    if (this.#budgets?.running.hasSpareHeap(heapBytes) === true) return { done, value };
    this.#budgets?.running.logRejection(this.#host);
    return undefined;
  }

  /**
   * Releases the input once the handler has ended, which can be after its call. If it hangs, the input counts for a grace period.
   * @returns true if the handler still runs; `onEnd` is then called at its end
   */
  releaseAfter(handler: Pick<RunningCall, 'outlives'> | undefined, onEnd?: () => void): boolean {
    const outlives = handler?.outlives?.(() => {
      this.release();
      onEnd?.();
    });
    if (outlives !== true) this.release();
    else if (this.#running.sizeBytes > 0)
      this.#budgets?.running.expireAt(this.#running, this.#host.nowMs() + graceMs.alone);
    return outlives === true;
  }

  release(): void {
    this.#budgets?.waiting.release(this.#waiting);
    this.#budgets?.running.release(this.#running);
    this.#timer?.cancel();
  }

  #decode(): void {
    if (this.#undecoded !== undefined) this.#value = decodeText(this.#undecoded);
    this.#undecoded = undefined;
  }

  #reserveAhead(sizeBytes: number): boolean {
    const budget = this.#budgets?.running;
    if (budget === undefined || budget.reserveAhead(this.#running, sizeBytes)) return true;
    budget.releaseExpired(this.#host.nowMs());
    return budget.reserveAhead(this.#running, sizeBytes);
  }

  #setTimer(delayMs: number, onTime: () => void): void {
    this.#timer?.cancel();
    this.#timer = this.#host.setTimer(delayMs, onTime);
  }
}

function lazyPart(bytes: Uint8Array, isText: boolean): IteratorResult<unknown, unknown> {
  return {
    done: false,
    get value(): unknown {
      return isText ? decodeUtf8(bytes) : decodeText(decodeUtf8(bytes));
    },
  };
}
