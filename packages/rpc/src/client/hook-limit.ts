import { callFailures } from '@rserpool/rpc-engine';
import { ErrorCode } from '@rserpool/pool';
import { nextTurn, onAbort, performance } from '@rserpool/runtime';
import type { CallTries } from './call-tries.ts';
import type { WaitingHooks } from './calling-pool.ts';
import { longestTimerMs } from './outgoing-call.ts';
import type { OutgoingCall } from './outgoing-call.ts';

type Phase =
  /** The hooks have not yet awaited anything. Most call `next` at once, and then need no timer before their first try. */
  | { readonly name: 'starting' }
  /** A try is open. It has its own timeout, and obeys the call's signals. */
  | { readonly name: 'trying' }
  /** Only hooks are running: before the first try, between two, or after the last. `stop` ends the watch over them. */
  | { readonly name: 'waiting'; readonly stop: () => void }
  | { readonly name: 'interrupted'; readonly error: Error }
  | { readonly name: 'ended' };

/**
 * Fails a call whose hooks are still running at its timeout, its abort, or the `close()` of its client. A `timeoutMs` of the call covers all
 * hooks and tries together. The default timeout counts from the last progress, so it starts again whenever a try begins or ends.
 */
export class HookLimit implements WaitingHooks {
  readonly #tries: CallTries;
  #phase: Phase = { name: 'starting' };
  #reject: ((error: Error) => void) | undefined;

  constructor(tries: CallTries) {
    const { timeoutMs = Infinity } = tries.request.options;
    this.#tries = tries;
    tries.request.deadlineMs = performance.now() + timeoutMs;
  }

  get session(): WaitingHooks['session'] {
    return this.#tries.request.target.session;
  }

  run(startHooks: () => Promise<unknown>): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#reject = reject;
      const hooks = startHooks();
      const end = (): void => {
        if (this.#phase.name !== 'interrupted') this.#enter({ name: 'ended' });
      };
      hooks.then(end, end);
      hooks.then(resolve, reject);
      if (this.#phase.name === 'starting') this.#wait();
    });
  }

  /**
   * The caller's error, if it is too late for another try. It comes in a later turn, so that a hook which retries without a pause cannot
   * block the event loop.
   */
  rejectionOfTry(): Promise<never> | undefined {
    const phase = this.#phase;
    const { request } = this.#tries;
    if (phase.name === 'interrupted') return nextTurn().then(() => Promise.reject(phase.error));
    const isRetryTooLate =
      request.reader.call !== undefined && (request.leftMs === 0 || this.#firedSignal !== undefined);
    if (phase.name !== 'waiting' || !isRetryTooLate) return undefined;
    this.#onExpiry();
    return this.rejectionOfTry();
  }

  onTry(outgoing: OutgoingCall): void {
    const onSettled = (): void => {
      if (this.#phase.name === 'trying') this.#wait();
    };
    this.#enter({ name: 'trying' });
    outgoing.result.then(onSettled, onSettled);
  }

  onClose(): void {
    this.#interrupt(
      callFailures.closed,
      "its session or client was closed while an 'around' hook was running",
    );
  }

  get #signals(): AbortSignal[] {
    const { options, parent } = this.#tries.request;
    return [options.signal, parent?.innerSignal].filter((signal) => signal !== undefined);
  }

  get #firedSignal(): AbortSignal | undefined {
    return this.#signals.find(({ aborted }) => aborted);
  }

  #wait(): void {
    const { options, parent, target, leftMs } = this.#tries.request;
    const { timers, waitingHooks, timeoutMs } = target.pool;
    const hasDeadline = options.timeoutMs !== undefined || leftMs < Infinity;
    const limitMs = hasDeadline ? leftMs : (parent?.innerTimeoutMs ?? timeoutMs);
    // Also if the limit has passed, only a timer interrupts. So a hook can still log or replace the error of the try that has just failed.
    const delayMs = this.#firedSignal === undefined ? limitMs : 0;
    const timer = delayMs > longestTimerMs ? undefined : timers.setTimeout(() => this.#onExpiry(), delayMs);
    const unsubscribes = this.#signals
      .filter(({ aborted }) => !aborted)
      .map((signal) => onAbort(signal, () => this.#onExpiry()));
    const stop = (): void => {
      timers.clearTimeout(timer);
      for (const unsubscribe of unsubscribes) unsubscribe();
      waitingHooks.delete(this);
    };
    waitingHooks.add(this);
    this.#enter({ name: 'waiting', stop });
  }

  #onExpiry(): void {
    const signal = this.#firedSignal;
    if (signal !== undefined) this.#interrupt(ErrorCode.aborted, 'the call was aborted', signal.reason);
    else this.#interrupt(ErrorCode.timeout, "the call timed out before its 'around' hooks had ended");
  }

  #interrupt(code: string, text: string, cause?: unknown): void {
    const error = this.#tries.errorOf(code, text, cause);
    this.#enter({ name: 'interrupted', error });
    this.#reject?.(error);
  }

  #enter(phase: Phase): void {
    if (this.#phase.name === 'waiting') this.#phase.stop();
    this.#phase = phase;
  }
}
