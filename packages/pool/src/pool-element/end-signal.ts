import type { DownReason } from '@rserpool/pool-engine';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

/**
 * The `signal` of a served session. The signal and its reason are made only if somebody asks for them, since few applications do, and an
 * error's stack trace costs more than a message.
 */
export class EndSignal {
  #controller: AbortController | undefined;
  /** Undefined until the session is over. */
  #downReason: DownReason | undefined;

  get isAborted(): boolean {
    return this.#downReason !== undefined;
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.#downReason !== undefined) this.abort(this.#downReason);
    }
    return this.#controller.signal;
  }

  throwIfAborted(): void {
    if (this.isAborted) this.signal.throwIfAborted();
  }

  /** Only the first call counts. */
  abort(downReason: DownReason): void {
    this.#downReason ??= downReason;
    this.#controller?.abort(new RSerPoolError(ErrorCode.closed, `the session is over: ${this.#downReason}`));
  }
}
