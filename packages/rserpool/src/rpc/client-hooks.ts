// The hooks of a client of `rserpool/rpc`: they cannot lose an outcome, and the call's timeout and signal include them.
import { addAbortListener } from 'node:events';
import { callFailures } from '@rserpool/call-engine';
import type { CallSession } from '@rserpool/call-engine';
import { ErrorCode } from '@rserpool/pool';
import { nextTurn, performance } from '@rserpool/transport';
import type { CallTries, HookLimit } from '../calls/client/call-tries.ts';
import type { WaitingHooks } from '../calls/client/calling-pool.ts';
import { strictChain } from '../calls/client/hook-chain.ts';
import type { HookChain } from '../calls/client/hook-chain.ts';
import { longestTimerMs } from '../calls/client/outgoing-call.ts';
import type { OutgoingCall } from '../calls/client/outgoing-call.ts';
import type { ClientCall, ClientHook } from '../calls/hooks.ts';
import { checkedHook } from '../calls/checked-hook.ts';

export function checkedChain(hooks: ClientHook | readonly ClientHook[]): HookChain {
  const list = [hooks].flat();
  return (tries) => {
    const errorOf = (_: ClientCall, text: string): Error => tries.errorOf(ErrorCode.invalidArgument, text);
    const chain = strictChain(list.map((hook) => checkedHook(hook, errorOf)));
    return new LimitedHooks(tries).run(chain);
  };
}

type Phase =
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
class LimitedHooks implements HookLimit, WaitingHooks {
  readonly #tries: CallTries;
  #phase: Phase = { name: 'trying' };
  #openTries = 0;
  #reject: ((error: Error) => void) | undefined;

  constructor(tries: CallTries) {
    const { timeoutMs = Infinity } = tries.request.options;
    this.#tries = tries;
    tries.limit = this;
    tries.request.deadlineMs = performance.now() + timeoutMs;
  }

  get session(): CallSession | undefined {
    return this.#tries.request.target.session;
  }

  run(chain: HookChain): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#reject = reject;
      const hooks = Promise.resolve(chain(this.#tries));
      const end = (): void => {
        if (this.#phase.name !== 'interrupted') this.#enter({ name: 'ended' });
      };
      hooks.then(end, end);
      hooks.then(resolve, reject);
      this.#watchIfWaiting();
    });
  }

  /** It rejects in a later turn, so that a hook which retries without a pause cannot block the event loop. */
  lateTry(): Promise<never> | undefined {
    const phase = this.#phase;
    const { request } = this.#tries;
    if (phase.name === 'interrupted') return nextTurn().then(() => Promise.reject(phase.error));
    const isRetryTooLate =
      request.reader.call !== undefined && (request.leftMs === 0 || this.#firedSignal !== undefined);
    if (phase.name !== 'waiting' || !isRetryTooLate) return undefined;
    this.#onExpiry();
    return this.lateTry();
  }

  onTry(outgoing: OutgoingCall): void {
    const onSettled = (): void => {
      this.#openTries--;
      this.#watchIfWaiting();
    };
    this.#openTries++;
    if (this.#phase.name === 'waiting') this.#enter({ name: 'trying' });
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
    return [options.signal, parent?.innerSignal ?? parent?.signal].filter((signal) => signal !== undefined);
  }

  get #firedSignal(): AbortSignal | undefined {
    return this.#signals.find(({ aborted }) => aborted);
  }

  #watchIfWaiting(): void {
    if (this.#phase.name !== 'trying' || this.#openTries > 0) return;
    const { options, parent, target, leftMs } = this.#tries.request;
    const { timers, waitingHooks, timeoutMs } = target.pool;
    const hasDeadline = options.timeoutMs !== undefined || leftMs < Infinity;
    const limitMs = hasDeadline ? leftMs : (parent?.innerTimeoutMs ?? timeoutMs);
    // Also if the limit has passed, only a timer interrupts. So a hook can still log or replace the error of the try that has just failed.
    const delayMs = this.#firedSignal === undefined ? limitMs : 0;
    const timer = delayMs > longestTimerMs ? undefined : timers.setTimeout(() => this.#onExpiry(), delayMs);
    const listeners = this.#signals
      .filter(({ aborted }) => !aborted)
      .map((signal) => addAbortListener(signal, () => this.#onExpiry()));
    const stop = (): void => {
      timers.clearTimeout(timer);
      for (const listener of listeners) listener[Symbol.dispose]();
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
