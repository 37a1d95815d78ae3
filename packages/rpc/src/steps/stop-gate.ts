import { asDiagnosis } from '@rserpool/rpc-engine';
import type { StepStatus } from '@rserpool/rpc-engine';
import type { Timer } from '@rserpool/pool-engine';
import { asDiscardError } from './discarded-rejections.ts';
import type { StepContext } from './step-context.ts';
import type { StepDefinition } from './step-execution.ts';
import { exemptionOf } from './stop-exemptions.ts';

/** How long a stopped handler may wait outside of steps on its way from its last step to its next `yield`. The session's reads wait too. */
const maxRunOnMs = 3_000;

/** What a gate needs from its run. */
export interface GateOwner {
  readonly startsSteps: boolean;
  readonly replayCheck: { readonly hasCaughtUpToStop: boolean; readonly patienceMs: number };
  /** Rejects what the handler awaits of this step or source. */
  release(name: string): void;
  /** Discards the run, and leaves the call unfinished. */
  haltAsStopped(step: string | undefined): void;
  schedule(): void;
}

/**
 * Decides which steps of one run start after a Stop, and whether the call can end cleanly. It also tells the client beforehand what a Stop
 * would meet. docs/rpc/stopping.md has the rules.
 */
export class StopGate {
  readonly #context: StepContext;
  readonly #run: GateOwner;
  /**
   * How the handler is leaving its stop point. `returning`: from a `yield`, and cleanup is what runs in the async context of that. `thrown`:
   * by the error of a source, whose reader keeps its own context, so every later step counts as cleanup.
   */
  #cleanup: 'returning' | 'thrown' | undefined;
  #runningGroups = 0;
  /** Ordinary steps of this run that may have started, and have not ended. */
  readonly #openSteps = new Set<string>();
  /** Steps that do not start, and sources that get no further part. */
  readonly #prevented = new Set<string>();
  readonly #starved = new Set<string>();
  #preventedError: Error | undefined;
  /** Defined while the handler is held at the `yield` of its stop point. It lets the handler return. */
  #leave: (() => void) | undefined;
  /** Limits how long the handler may wait on its way to the stop point. */
  #timer: Timer | undefined;

  constructor(context: StepContext, run: GateOwner) {
    this.#context = context;
    this.#run = run;
  }

  get isCleaningUp(): boolean {
    return this.#cleanup !== undefined;
  }

  /** The step that keeps the call from ending cleanly, unless a group has to end first. */
  get blockingStep(): string | undefined {
    return this.#runningGroups > 0 ? undefined : this.#openSteps.values().next().value;
  }

  get preventedStep(): string | undefined {
    return this.#prevented.values().next().value;
  }

  /** What a prevented step rejects with. A handler that does not catch it has needed that step. */
  get preventedError(): Error {
    const text = 'The call was stopped, so this step does not start.';
    return (this.#preventedError ??= asDiscardError(asDiagnosis(new DOMException(text, 'AbortError'))));
  }

  isPreventedError(thrown: unknown): boolean {
    return thrown !== undefined && thrown === this.#preventedError;
  }

  isExempt({ isCleanup, group }: StepDefinition): boolean {
    return isCleanup || group?.isRunning === true;
  }

  /** The handler has called a step or a source. */
  define(given: Pick<StepDefinition, 'kind' | 'name' | 'options'>): StepDefinition {
    const { served, log } = this.#context;
    const exemption = exemptionOf(served);
    const isCleanup = exemption === 'cleanup' || this.#cleanup === 'thrown';
    const step = { ...given, isCleanup, group: exemption === 'cleanup' ? undefined : exemption };
    if (step.group !== undefined && log.hasStarted(step.name)) this.onStart(step);
    return step;
  }

  /** @returns false if the step is prevented */
  admits(step: StepDefinition): boolean {
    const { served, log } = this.#context;
    if (log.stop === undefined && served.departure === undefined) return true;
    // A call that is resumed for its cleanup can pass a step that a deploy has added on its way there.
    const isOnTheWay =
      served.departure === undefined && this.#cleanup === undefined && log.isOptional(step.name);
    if (isOnTheWay || this.isExempt(step)) return true;
    this.#prevented.add(step.name);
    this.#run.schedule();
    return false;
  }

  /** The journal says that the step may have started, or is about to. */
  onStart({ kind, name, group, isCleanup }: StepDefinition): void {
    if (group?.begin(() => this.#onGroupEnd()) === true) {
      this.#runningGroups++;
      this.close();
    }
    if (group === undefined && kind === 'step' && !isCleanup) this.#openSteps.add(name);
    this.#report();
  }

  onEnd(name: string): void {
    if (this.#openSteps.delete(name) && this.#context.log.outcomesOf(name).length > 0) this.#report();
  }

  /** The handler asks a source for a part that lies behind the stop point. */
  onStarved(name: string): void {
    this.#starved.add(name);
  }

  /** The handler is at the `yield` where its reader has left. @returns resolves when it may return from there, and never if the run halts */
  whenLeaving(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#cleanup === undefined) this.#leave = resolve;
      else resolve();
    });
  }

  /**
   * The handler has got every recorded outcome that it has asked for. Until it has yielded all items that were read, whatever waits here
   * belongs to a branch that has run ahead, and that the handler may not need.
   * @returns false if nothing has changed
   */
  onIdle(hasPassedLastItem: boolean): boolean {
    const { log, served } = this.#context;
    const { replayCheck } = this.#run;
    if (log.stop === undefined) return false;
    const isWaiting = this.#leave !== undefined || this.#prevented.size + this.#starved.size > 0;
    if (this.#cleanup !== undefined) return isWaiting && this.#releaseAll();
    if (this.#runningGroups > 0) return false;
    // A branch that is late may be in a group, and the cleanup would cut it off before its recorded steps.
    const isReplaying = !hasPassedLastItem || !replayCheck.hasCaughtUpToStop;
    if (isReplaying || !isWaiting) {
      if (isWaiting) this.#limitWait(replayCheck.patienceMs);
      else if (!isReplaying && served.departure !== undefined) this.#limitWait(maxRunOnMs);
      return false;
    }
    const needed = this.preventedStep;
    if (this.#leave !== undefined) {
      if (this.#beginCleanup('returning')) this.#leave();
      this.#leave = undefined;
    } else if (needed !== undefined) this.#run.haltAsStopped(needed);
    else if (this.#beginCleanup('thrown')) this.#releaseAll();
    return true;
  }

  close(): void {
    this.#timer?.cancel();
  }

  #limitWait(limitMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#context.served.host.setTimer(limitMs, () => this.#run.haltAsStopped(undefined));
  }

  #releaseAll(): true {
    for (const name of [...this.#prevented, ...this.#starved]) this.#run.release(name);
    this.#prevented.clear();
    this.#starved.clear();
    return true;
  }

  /** @returns false if the run has halted instead */
  #beginCleanup(how: 'returning' | 'thrown'): boolean {
    const { log, served } = this.#context;
    const [unknown] = log.stepsWithoutOutcome;
    if (!log.isStopRecorded && (unknown !== undefined || !served.isStream)) {
      this.#run.haltAsStopped(unknown);
      return false;
    }
    this.close();
    log.recordStop();
    this.#cleanup = how;
    return true;
  }

  #onGroupEnd(): void {
    this.#runningGroups--;
    this.#report();
    this.#run.schedule();
  }

  #report(): void {
    if (this.#run.startsSteps) this.#context.status.setSteps(this.#status);
  }

  get #status(): StepStatus | undefined {
    if (this.#runningGroups > 0) return 'uninterrupted';
    return this.#openSteps.size > 0 && this.#context.served.isStream ? 'running' : undefined;
  }
}
