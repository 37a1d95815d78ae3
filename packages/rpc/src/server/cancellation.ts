import { asDiagnosis } from '@rserpool/rpc-engine';
import { AsyncContext } from '@rserpool/runtime';

/** The signals of a handler or a step. Most need none, so each is made when it is read. */
export class Cancellation {
  #phase: 'none' | 'moved' | 'cancelled' = 'none';
  #own: AbortController | undefined;
  #inner: AbortController | undefined;
  #reason: Error | undefined;
  /** Abort listeners run in the async context of their handler or step, whoever causes the cancellation. */
  #context = AsyncContext.capture();

  get context(): AsyncContext {
    return this.#context;
  }

  get hasFired(): boolean {
    return this.#phase !== 'none';
  }

  /** The application, or one of its inner calls, can notice it. */
  get isObserved(): boolean {
    return (this.#own ?? this.#inner) !== undefined;
  }

  get signal(): AbortSignal {
    this.#own ??= new AbortController();
    if (this.hasFired) this.#own.abort(this.#reason);
    return this.#own.signal;
  }

  /**
   * For an inner call that begins now. A move does not fail it, since the next run makes it too, with the same key. But a handler that can
   * notice the move may act on it, and so makes no further ones.
   */
  get innerSignal(): AbortSignal {
    if (this.#phase === 'cancelled' || (this.hasFired && this.#own !== undefined)) return this.signal;
    return (this.#inner ??= new AbortController()).signal;
  }

  /** Makes abort listeners run in the current async context, which includes what hooks have added to it. */
  captureContext(): void {
    this.#context = AsyncContext.capture();
  }

  /** @param hasMoved the call goes on at another server */
  fire(hasMoved = false, reason?: Error): void {
    if (!this.hasFired)
      this.#reason = hasMoved
        ? Object.assign(abortError('the call has moved to another server'), { moved: true })
        : reason;
    if (this.#phase !== 'cancelled') this.#phase = hasMoved ? 'moved' : 'cancelled';
    this.#context.run(() => {
      this.#own?.abort(this.#reason);
      if (!hasMoved) this.#inner?.abort();
    });
  }
}

export function abortError(text: string): Error {
  return asDiagnosis(new DOMException(text, 'AbortError'));
}
