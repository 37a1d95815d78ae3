import type { CallStatus, ServedCall, StepStatus } from '@rserpool/rpc-engine';
import type { Timer } from '@rserpool/pool-engine';
import type { StepDefinition } from './step-execution.ts';

/** A step that ends sooner costs no message. */
const reportDelayMs = 100;

/**
 * Tells the client what a slow call is waiting for. The client keeps the timeout and does not wait for the server when that expires, so it
 * must know beforehand which step to name, and whether to hold the timeout.
 */
export class StatusReporter {
  readonly #served: ServedCall;
  /** Oldest first. */
  readonly #runningSteps = new Set<StepDefinition>();
  /** Whoever currently keeps the default timeout from firing. */
  readonly #holds = new Set<object>();
  #steps: StepStatus | undefined;
  #sent: CallStatus = { holdsTimeout: false };
  #timer: Timer | undefined;

  constructor(served: ServedCall) {
    this.#served = served;
    this.#update();
  }

  get runningStep(): string | undefined {
    return this.#runningSteps.values().next().value?.name;
  }

  onStepStart(step: StepDefinition): void {
    this.#runningSteps.add(step);
    this.#update();
  }

  onStepEnd(step: StepDefinition): void {
    this.#runningSteps.delete(step);
    this.#update();
  }

  setHold(holder: object, holds: boolean): void {
    if (holds === this.#holds.has(holder)) return;
    if (holds) this.#holds.add(holder);
    else this.#holds.delete(holder);
    this.#send();
  }

  setSteps(status: StepStatus | undefined): void {
    if (status === this.#steps) return;
    this.#steps = status;
    this.#send();
  }

  /** The default timeout starts again whenever a hold ends. */
  restartTimeout(): void {
    this.setHold(this, true);
    this.setHold(this, false);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #update(): void {
    // A text that the client already has must not become stale.
    if (this.#sent.text !== undefined) this.#send();
    else
      this.#timer ??= this.#served.host.setTimer(Math.min(reportDelayMs, this.#served.timeoutMs / 4), () => {
        this.#timer = undefined;
        this.#send();
      });
  }

  #send(): void {
    const { runningStep } = this;
    const text =
      runningStep === undefined
        ? undefined
        : `Step '${runningStep}' was still running. To allow it more time, raise 'timeoutMs' of the ${this.#served.isDeadlineFirm && this.#served.timeoutMs < Infinity ? 'call' : 'step'}.`;
    const holdsTimeout = this.#holds.size > 0;
    const [sent, steps] = [this.#sent, this.#steps];
    if (text === sent.text && holdsTimeout === sent.holdsTimeout && steps === sent.steps) return;
    this.#sent = { text, holdsTimeout, steps };
    this.#served.sendStatus(this.#sent);
  }
}
