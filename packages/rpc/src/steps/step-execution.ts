import { asDiagnosis } from '@rserpool/rpc-engine';
import type { ServedCall } from '@rserpool/rpc-engine';
import type { Timer } from '@rserpool/pool-engine';
import { deferred } from '@rserpool/pool/internal';
import { messageOf } from '@rserpool/runtime';
import { isPerhapsDone, isTerminalError } from '../server/inner-errors.ts';
import type { RunningStep } from './running-step.ts';
import type { CheckedStepOptions } from './step-arguments.ts';
import type { StepGroup } from './stop-exemptions.ts';

const defaultRetryDelayMs = 250;
const maxRetryDelayMs = 10_000;

/** `step` is the function of `call.step`, and `source` that of `call.stream`. */
export type StepKind = 'step' | 'source';

export interface StepDefinition {
  readonly kind: StepKind;
  readonly name: string;
  readonly options: CheckedStepOptions;
  /** Defined if the handler has called it in `uninterrupted`. */
  readonly group: StepGroup | undefined;
  /** The handler has called it on its way out of a stopped stream. */
  readonly isCleanup: boolean;
}

/** What an execution needs from its run. */
export interface ExecutionOwner {
  readonly served: ServedCall;
  /** Creates the argument of the step's function. It is called before each attempt, and throws if there must be none. */
  newAttempt(isRetry: boolean): RunningStep;
  onStateChange(): void;
  onRetry(reason: string, delayMs: number): void;
  /** Resolves when a retry may start, and never if the caller has gone. */
  whenRetryAllowed(): Promise<void>;
}

type ExecutionState =
  /** Before the first attempt, and after the last. */
  | { readonly name: 'idle' }
  /** The function is running. The timer is that of `timeoutMs`. */
  | { readonly name: 'working'; readonly timer: Timer | undefined }
  /** A source waits until the handler asks for its next part. */
  | { readonly name: 'paused'; readonly resume: () => void }
  | { readonly name: 'backing-off'; readonly timer: Timer; readonly giveUp: () => void };

/** The attempts of one step or source in one run: their timeouts, retries and cancellation. */
export class StepExecution {
  readonly definition: StepDefinition;
  readonly #owner: ExecutionOwner;
  #state: ExecutionState = { name: 'idle' };
  #attempt: { readonly step: RunningStep; readonly fail: (error: Error) => void } | undefined;
  #retriesLeft: number;
  #isCancelled = false;
  #isExhausted = false;

  constructor(definition: StepDefinition, owner: ExecutionOwner) {
    this.definition = definition;
    this.#owner = owner;
    this.#retriesLeft = definition.options.retries ?? 0;
  }

  get isCancelled(): boolean {
    return this.#isCancelled;
  }

  /** Every attempt that its options allow has failed. */
  get isExhausted(): boolean {
    return this.#isExhausted;
  }

  /** Whether the function, or one of its inner calls, can notice a cancellation. */
  get observesSignal(): boolean {
    return this.#attempt?.step.cancellation.isObserved === true;
  }

  /** True while the step's options limit the wait, so that the call's default timeout need not. */
  get hasOwnTimeLimit(): boolean {
    const { name } = this.#state;
    return name === 'backing-off' || (name === 'working' && this.definition.options.timeoutMs !== undefined);
  }

  /** Runs the function until it returns, throws a terminal error, or has no retries left. */
  async run(action: (step: RunningStep) => Promise<unknown>): Promise<unknown> {
    try {
      for (let failures = 0; ; failures++) {
        const step = this.#owner.newAttempt(failures > 0);
        try {
          return await this.#runAttempt(step, action);
        } catch (thrown) {
          if (isTerminalError(thrown) || isPerhapsDone(thrown)) throw thrown;
          this.#isExhausted = failures === (this.definition.options.retries ?? 0) && !this.#isCancelled;
          if (this.#retriesLeft === 0) throw thrown;
          this.#retriesLeft--;
          step.interrupt(); // ends the requests that the failed attempt still has open
          await this.#backOff(failures, thrown);
        }
      }
    } finally {
      this.#enter({ name: 'idle' });
    }
  }

  /** Suspends a source until {@link demand}. Time that the handler takes does not count against `timeoutMs`. */
  pause(): Promise<void> {
    return new Promise((resume) => this.#enter({ name: 'paused', resume }));
  }

  /** Lets a source produce its next part. */
  demand(): void {
    const state = this.#state;
    if (state.name !== 'paused') return;
    this.#startWork();
    state.resume();
  }

  /** Ends the running attempt without waiting for its function, whose signal fires and whose result is ignored. */
  failAttempt(error: Error): void {
    this.#attempt?.fail(error);
    this.#attempt?.step.interrupt(false, error);
  }

  stopRetrying(): void {
    this.#retriesLeft = 0;
    if (this.#state.name === 'backing-off') this.#state.giveUp();
  }

  /** @param reason `closed`: the handler wants no more parts. In the other cases the step will run again. */
  cancel(reason: 'closed' | 'interrupted' | 'moved'): void {
    this.#isCancelled = true;
    this.stopRetrying();
    if (reason === 'closed') this.#attempt?.step.cancellation.fire();
    else this.#attempt?.step.interrupt(reason === 'moved');
    this.demand();
  }

  #runAttempt(step: RunningStep, action: (step: RunningStep) => Promise<unknown>): Promise<unknown> {
    return new Promise((resolve, fail) => {
      this.#attempt = { step, fail };
      this.#startWork();
      action(step).then(resolve, fail);
    });
  }

  #startWork(): void {
    const { timeoutMs = Infinity } = this.definition.options;
    const onTimeout = (): void =>
      this.failAttempt(
        asDiagnosis(
          new DOMException(`timed out after ${timeoutMs} ms, which is its 'timeoutMs'`, 'TimeoutError'),
        ),
      );
    const timer = timeoutMs < Infinity ? this.#owner.served.host.setTimer(timeoutMs, onTimeout) : undefined;
    this.#enter({ name: 'working', timer });
  }

  /** Waits with exponential backoff. Jitter of up to a quarter keeps calls that failed together from retrying together. */
  async #backOff(earlierFailures: number, thrown: unknown): Promise<void> {
    const { host } = this.#owner.served;
    const { retryDelayMs = defaultRetryDelayMs } = this.definition.options;
    const grownMs = Math.min(retryDelayMs * 2 ** Math.min(earlierFailures, 30), maxRetryDelayMs);
    const delayMs = Math.round(Math.max(retryDelayMs, grownMs) * (1 + host.randomUint32() / 2 ** 32 / 4));
    const decision = deferred<'retry' | 'give-up'>();
    const retry = (): void => void this.#owner.whenRetryAllowed().then(() => decision.resolve('retry'));
    this.#enter({
      name: 'backing-off',
      timer: host.setTimer(delayMs, retry),
      giveUp: () => decision.resolve('give-up'),
    });
    this.#owner.onRetry(messageOf(thrown), delayMs);
    if ((await decision.promise) === 'give-up' || this.#isCancelled) throw thrown;
  }

  #enter(state: ExecutionState): void {
    if ('timer' in this.#state) this.#state.timer?.cancel();
    this.#state = state;
    this.#owner.onStateChange();
  }
}
