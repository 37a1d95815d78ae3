import { decodeText, textOfValue } from '@rserpool/core';
import { CallError } from './call-error.ts';
import { CallRecord } from './call-record.ts';
import { Lost, timerOf } from './page-link.ts';
import type { PageLink } from './page-link.ts';
import { PageSession, sleep } from './page-session.ts';
import type { Frame } from './protocol.ts';
import type { CallOptions } from './types.ts';

/** A step that is cut off every time, as by the time limit of a serverless function, must not hold the timeout forever. */
const maxLostHolds = 5;

/** Where calls go. */
export interface Target {
  readonly url: string;
  readonly link: PageLink;
  /** The signals of its pool and its session. */
  readonly closings: readonly AbortSignal[];
  readonly session: PageSession | undefined;
  /** The journals of unfinished calls that have a key and no session. */
  readonly shelf: Map<string, PageSession>;
}

/** Lets a stream with steps end where its reader has left, if there is one. The caller has the turn. */
async function finishLeft(target: Target, holder: PageSession): Promise<void> {
  const { call, leftAt } = holder.entry.head.steps ?? {};
  if (call && leftAt) await new PageCall(target, call.method, decodeText(call.input), call, holder).answer();
}

/**
 * A call, whose request is repeated until it has ended. A call of a session has the turn until it ends or turns out to be a stream. A stream
 * then takes a turn for each frame, and uses it only when its reader asks: so what is stored always fits the items that were taken.
 */
export class PageCall {
  readonly #target: Target;
  readonly #method: string;
  readonly #values: AsyncGenerator<unknown, unknown>;
  readonly #ended = new AbortController();
  /** It only ends a stream that was left, in another's turn. */
  readonly #isFinishing: boolean;
  /** The application has set the deadline, so it also holds for a stream, and steps do not renew it. */
  readonly #isFirm: boolean;
  /** Its session, or without one a holder of its own for a journal. */
  #holder: PageSession;
  #record: CallRecord | undefined;
  #limitMs: number;
  #deadlineMs = Infinity;
  #timer: ReturnType<typeof timerOf> | undefined;
  /** The default timeout is stopped, because a step has its own time limit. */
  #isTimeoutHeld = false;
  /** Runs that have ended during such a hold since the journal last grew. */
  #lostHolds = 0;
  #tries = 0;
  /** Before the next request. It doubles until the call gets on. */
  #backOffMs = 0;
  /** The relay has said so. */
  #isStream = false;
  #isIterated = false;
  #run: AbortController | undefined;
  /** Why the last request has failed, until another one is answered. */
  #lost: Error | undefined;
  #failure: CallError | undefined;
  #rejectNext: ((error: unknown) => void) | undefined;
  #endTurn: (() => void) | undefined;
  #isLeaving = false;
  /** Settles when a stream with steps has ended behind its reader. */
  #left: Promise<void> | undefined;

  /** @param finishing holds the stream that this call only ends */
  constructor(
    target: Target,
    method: string,
    value: unknown,
    { timeoutMs, signal, key }: CallOptions = {},
    finishing?: PageSession,
  ) {
    this.#target = target;
    this.#method = method;
    this.#holder = finishing ?? target.session ?? new PageSession();
    this.#isFinishing = !!finishing;
    this.#isFirm = timeoutMs !== undefined;
    this.#limitMs = timeoutMs ?? target.link.options.timeoutMs ?? 10_000;
    if (finishing) this.#limitMs = Math.max(this.#limitMs, 10_000); // signs of life renew it
    this.#startTimer();
    for (const each of [signal, ...target.closings]) {
      const code = each === signal ? 'aborted' : 'closed';
      const abort = (): unknown => this.#stop(code, code, each?.reason);
      if (each?.aborted) abort();
      each?.addEventListener('abort', abort, { signal: this.#ended.signal });
    }
    this.#values = this.#call(value, key);
  }

  /** Begins the call. @returns a promise of the result, which can also be iterated. To await a stream gives the stream. */
  answer(): Promise<unknown> & AsyncIterable<unknown> {
    const start = this.#next();
    let isAtItem = false;
    const iterator: AsyncIterator<unknown> = {
      next: async () => {
        isAtItem = false;
        const first = await start;
        // The result of a method that is no stream is its only item.
        const next = first.value === undefined ? await this.#next() : { done: false, value: first.value };
        first.value = undefined;
        isAtItem = !next.done;
        return next;
      },
      return: async () => {
        const code = this.#failure?.code;
        this.#isLeaving = true;
        if (isAtItem && (code ? code !== 'aborted' : !this.#record?.hasSteps)) await this.#next();
        else this.#stop('aborted');
        if (!code) await this.#left;
        return { done: true, value: undefined };
      },
    };
    const stream = {
      [Symbol.asyncIterator]: () => {
        this.#expectStream();
        answer.catch(() => undefined); // the loop gets the error
        return iterator;
      },
    };
    const answer = start.then((first) => (first.done ? first.value : stream));
    return Object.assign(answer, stream);
  }

  /** Yields once if the call is a stream, and then its items. */
  async *#call(value: unknown, key?: string): AsyncGenerator<unknown, unknown> {
    const { url, link } = this.#target;
    const patience = { ms: 0 };
    let code = 'invalid-argument';
    try {
      const input = textOfValue(value, 'input');
      code = 'failed';
      const record = await this.#begin(input, key, this.#method === 'save' && 'abandon' in Object(value));
      for (;;) {
        this.#throwIfStopped();
        const leftMs = this.#deadlineMs - performance.now();
        const request = {
          ...record.request(this.#isStream),
          tries: this.#tries++,
          leftMs,
          firm: this.#isFirm,
        };
        const { signal } = (this.#run = new AbortController());
        this.#backOffMs = Math.min(2 * this.#backOffMs + 100, 2_000);
        try {
          const run = { url: `${url}/${encodeURIComponent(this.#method)}`, request, signal, patience };
          const end = yield* this.#follow(link.frames(run), record);
          if (end) return end[0];
          this.#backOffMs = 0;
        } catch (thrown) {
          if (this.#failure || !(thrown instanceof Lost)) throw thrown;
          // A page that unloads loses its requests too. It runs no more timers, and so starts no step again.
          this.#backOffMs ||= 1;
          link.report(this, (this.#lost = thrown));
        }
        this.#run.abort();
        if (this.#isTimeoutHeld) this.#onHoldLost();
        if (this.#isStream) this.#passTurn();
        if (this.#backOffMs) await sleep(this.#backOffMs * (1 - Math.random() / 2));
      }
    } catch (thrown) {
      throw this.#stop(thrown instanceof CallError ? thrown.code : code, (thrown as Error).message, thrown);
    } finally {
      this.#passTurn();
      this.#rejectNext = undefined;
      this.#stop('closed');
    }
  }

  async #begin(input: string, key: string | undefined, abandons: boolean): Promise<CallRecord> {
    const { session, shelf } = this.#target;
    const [call, { signal }] = [{ method: this.#method, input, key }, this.#ended];
    if (key && !session && !this.#isFinishing) {
      const name = JSON.stringify(call);
      this.#holder = shelf.get(name) ?? this.#holder;
      shelf.delete(name);
      signal.addEventListener(
        'abort',
        () => this.#holder.entry.head.steps && !this.#left && shelf.set(name, this.#holder),
      );
    }
    const record = (this.#record = new CallRecord(this.#holder, !!session, call, signal));
    await this.#takeTurn();
    // If that fails, this call can still read, or learns that the session is unfinished.
    if (!this.#isFinishing && !abandons) await finishLeft(this.#target, this.#holder).catch(() => undefined);
    record.begin(this.#isFinishing);
    return record;
  }

  /** Uses the frames of one run. @returns undefined if the call needs another at once */
  async *#follow(
    frames: AsyncIterable<Frame>,
    record: CallRecord,
  ): AsyncGenerator<unknown, [result?: unknown] | undefined> {
    for await (const frame of frames) {
      const { first, item, result, error, segments } = frame;
      if (frame.full ?? first) this.#tries = first ? 0 : this.#tries - 1;
      if (frame.full) throw new Lost(error?.message);
      this.#target.link.report(this, (this.#lost = undefined));
      await this.#takeTurn();
      if (!record.take(frame, this.#isStream) || first) break;
      if (item ?? segments) this.#backOffMs = 0;
      // The steps of a stream may take any time, also behind its reader.
      if ((segments ?? this.#isFinishing) && !this.#isFirm) this.#startTimer();
      this.#followHold(frame);
      if (this.#isStream || frame.stream) this.#passTurn();
      if (frame.stream && !this.#isStream && !this.#isFinishing) {
        this.#isStream = true;
        this.#expectStream();
        yield;
      }
      if (item) {
        yield decodeText(item);
        this.#throwIfStopped();
        if (this.#isLeaving) {
          await this.#takeTurn();
          return record.leaveAt(frame) ? [] : undefined;
        }
      }
      if (result) return [decodeText(result)];
      if (error) {
        const [data, done] = [error.data && decodeText(error.data), Promise.resolve(error.done)];
        throw (this.#failure = new CallError(error.code, error.message, {
          data,
          done,
          method: this.#method,
        }));
      }
    }
    return undefined;
  }

  /** Does not wait for a turn or a back-off if the call is given up. */
  #next(): Promise<IteratorResult<unknown, unknown>> {
    return new Promise((resolve, reject) => {
      this.#rejectNext = reject;
      this.#values.next().then(resolve, reject);
    });
  }

  /** @returns why the call has stopped first */
  #stop(code: string, text = code, cause?: unknown): CallError {
    const [method, done] = [this.#method, Promise.resolve(this.#tries ? undefined : false)];
    if (!this.#failure && code === 'aborted' && this.#isIterated && this.#record?.hasSteps) {
      this.#left = this.#leaveSteps(this.#record);
      this.#left.catch(() => undefined); // after a signal nobody waits, and the session's next call tries again
    }
    this.#failure ??= new CallError(code, `${method}: ${text}`, { done, cause, method });
    // Not enumerable, as in the Node client.
    if (this.#record?.hasSteps && !this.#left)
      Object.defineProperty(this.#failure, 'unfinished', { value: true });
    clearTimeout(this.#timer);
    this.#target.link.report(this);
    this.#ended.abort();
    this.#run?.abort();
    this.#rejectNext?.(this.#failure);
    return this.#failure;
  }

  async #leaveSteps(record: CallRecord): Promise<void> {
    record.noteLeft();
    const endTurn = await this.#holder.turn();
    try {
      record.leaveSteps();
      await finishLeft(this.#target, this.#holder);
    } finally {
      endTurn();
    }
  }

  #throwIfStopped(): void {
    if (this.#failure) throw this.#failure;
  }

  #followHold({ holdsTimeout, segments }: Frame): void {
    if (segments) this.#lostHolds = 0;
    if (holdsTimeout === undefined || this.#isFirm || this.#lostHolds >= maxLostHolds) return;
    this.#isTimeoutHeld = holdsTimeout;
    this.#startTimer();
  }

  #onHoldLost(): void {
    this.#lostHolds++;
    this.#isTimeoutHeld = false;
    this.#startTimer();
  }

  #startTimer(): void {
    const limitMs = this.#limitMs;
    const expire = (): void => {
      // Step names can hold other users' data, so a browser is not told them.
      const hint =
        !this.#isFirm && this.#record?.hasSteps
          ? "a slow step may need the option 'timeoutMs'; the server's log names it"
          : undefined;
      const reason = this.#lost?.message ?? hint;
      this.#stop('timeout', `no answer after ${limitMs} ms${reason ? `: ${reason}` : ''}`, this.#lost);
    };
    clearTimeout(this.#timer);
    this.#deadlineMs = performance.now() + limitMs;
    if (limitMs < Infinity && !this.#isTimeoutHeld) this.#timer = timerOf(expire, limitMs);
  }

  #expectStream(): void {
    this.#isIterated = true;
    if (this.#isFirm) return;
    this.#limitMs = Infinity;
    this.#startTimer();
  }

  async #takeTurn(): Promise<void> {
    if (!this.#isFinishing) this.#endTurn ??= await this.#holder.turn();
    this.#throwIfStopped();
  }

  #passTurn(): void {
    this.#endTurn?.();
    this.#endTurn = undefined;
  }
}
