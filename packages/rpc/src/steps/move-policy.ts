import type { StepContext } from './step-context.ts';

/** Each move repeats all the time that the handler has spent outside of steps, so a long one would make the call quadratically slow. */
const maxReplayMs = 500;

/** Decides whether a browser client may end one run between two steps, only to save requests. The application should not notice that. */
export class MovePolicy {
  readonly #context: StepContext;
  /** Steps and sources that are running, or waiting for the caller's confirmation. */
  #openSteps = 0;
  #outsideSinceMs: number;
  #outsideMs = 0;

  constructor(context: StepContext, handlerStartMs: number) {
    this.#context = context;
    this.#outsideSinceMs = handlerStartMs;
  }

  get allowsMove(): boolean {
    // A move fires `call.signal`, which tells the handler that its caller has given up.
    return !this.#context.cancellation.isObserved && this.#outsideMs <= maxReplayMs;
  }

  onStepOpen(): void {
    if (this.#openSteps++ === 0) this.#outsideMs += this.#context.served.host.nowMs() - this.#outsideSinceMs;
  }

  onStepEnd(): void {
    if (--this.#openSteps === 0) this.#outsideSinceMs = this.#context.served.host.nowMs();
  }
}
