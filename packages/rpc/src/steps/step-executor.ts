import { isDiagnosis, maxConfirmationMs, textOfValue } from '@rserpool/rpc-engine';
import { redactCredentials } from '@rserpool/pool-engine';
import { deferred, formatThrown } from '@rserpool/pool/internal';
import { isTerminalError } from '../server/inner-errors.ts';
import { shownMessage } from '../server/shown-message.ts';
import type { MovePolicy } from './move-policy.ts';
import { ReconciliationRequired, checkKeyAge } from './reconciliation.ts';
import { encodeError, encodeExhaustion, plainTextOf } from './recorded-value.ts';
import type { ReplayCheck } from './replay-check.ts';
import { RunningStep } from './running-step.ts';
import type { Source } from './running-step.ts';
import type { StepContext } from './step-context.ts';
import { StepExecution } from './step-execution.ts';
import type { StepDefinition, StepKind } from './step-execution.ts';
import type { EncodedOutcome } from './step-log.ts';
import type { Step } from './step-types.ts';
import type { StopGate } from './stop-gate.ts';
import type { StreamCursor } from './stream-cursor.ts';

/** How often a step in a named session asks again for a confirmation that has come too late. */
const maxLateConfirmations = 2;

/** What an executor needs from its run. */
export interface ExecutorOwner {
  readonly startsSteps: boolean;
  readonly recordsOutcomes: boolean;
  readonly stopGate: StopGate;
  readonly replayCheck: ReplayCheck;
  onOutcome(name: string, outcome: EncodedOutcome): void;
  halt(reason: string, cause?: unknown): void;
  schedule(): void;
}

const endOfSource: EncodedOutcome = { kind: 'end', text: textOfValue(undefined, 'end') };

/**
 * Runs the functions of one run's steps and sources. A function starts only when the caller holds the journal so far, and the reader has
 * asked for what follows all items so far.
 */
export class StepExecutor {
  readonly #context: StepContext;
  readonly #cursor: StreamCursor;
  readonly #moves: MovePolicy;
  readonly #run: ExecutorOwner;
  /** The executions that have started and not ended. Each promise resolves at the end. */
  readonly #active = {
    step: new Map<StepExecution, Promise<void>>(),
    source: new Map<StepExecution, Promise<void>>(),
  };

  constructor(context: StepContext, cursor: StreamCursor, moves: MovePolicy, run: ExecutorOwner) {
    this.#context = context;
    this.#cursor = cursor;
    this.#moves = moves;
    this.#run = run;
  }

  get hasActiveSteps(): boolean {
    return this.#active.step.size > 0;
  }

  /** No step or source is running that a new run would have to start again. */
  get isIdle(): boolean {
    return !this.hasActiveSteps && this.active('source').every(({ isCancelled }) => isCancelled);
  }

  /** A browser client may end this run now, and continue the call elsewhere. */
  get canMove(): boolean {
    return this.isIdle && this.#moves.allowsMove;
  }

  /** When each active step ends, by its name. */
  get stepEndings(): Map<string, Promise<void>> {
    return new Map(Array.from(this.#active.step, ([{ definition }, ended]) => [definition.name, ended]));
  }

  /** The executions of both kinds. */
  get allActive(): StepExecution[] {
    return [...this.active('step'), ...this.active('source')];
  }

  active(kind: StepKind): StepExecution[] {
    return [...this.#active[kind].keys()];
  }

  startStep(definition: StepDefinition, action: (step: Step) => unknown): void {
    void this.#execute(this.#newExecution(definition), async (step) => await action(step));
  }

  /** The source produces one part, and another for each `demand()` of the returned execution. */
  startSource(definition: StepDefinition, source: Source): StepExecution {
    const { name } = definition;
    const execution = this.#newExecution(definition);
    void this.#execute(execution, async (step) => {
      const { signal } = step;
      for await (const part of step.newParts(source)) {
        if (signal.aborted) break;
        const text = plainTextOf(part, 'part');
        const demanded = execution.pause();
        if (!step.hasReadParts) this.#context.checks?.onRepeatingSource(name);
        this.#run.onOutcome(name, { kind: 'part', text });
        await demanded;
        if (step.cancellation.hasFired) break;
      }
    });
    return execution;
  }

  #newExecution(definition: StepDefinition): StepExecution {
    const context = this.#context;
    const { served, log, status } = context;
    const { name, kind, options } = definition;
    // Read before this run records its own start.
    const earlierStart = log.hasStarted(name) ? { atMs: log.startedAtMs(name) } : undefined;
    const execution: StepExecution = new StepExecution(definition, {
      served,
      newAttempt(isRetry) {
        if (isRetry) checkKeyAge(served, definition, log.startedAtMs(name));
        else if (earlierStart !== undefined) checkKeyAge(served, definition, earlierStart.atMs);
        return new RunningStep(
          context,
          name,
          [...log.outcomesOf(name)],
          kind === 'step' ? options.timeoutMs : undefined,
        );
      },
      onStateChange: () => status.setHold(execution, execution.hasOwnTimeLimit),
      whenRetryAllowed: () => (served.isNamed ? this.#whenConfirmed(0) : Promise.resolve()),
      onRetry: (reason, delayMs) =>
        served.host.log('warn', 'step retried', {
          text: redactCredentials(reason),
          method: served.method,
          step: name,
          delayMs,
        }),
    });
    return execution;
  }

  async #execute(execution: StepExecution, action: (step: RunningStep) => Promise<unknown>): Promise<void> {
    const { definition } = execution;
    const { status } = this.#context;
    this.#moves.onStepOpen();
    if (!(await this.#whenAllowed(definition)) || !this.#mayStart(definition)) return;
    const ended = deferred();
    this.#active[definition.kind].set(execution, ended.promise);
    status.onStepStart(definition);
    try {
      const outcome = await this.#outcomeOf(execution, action);
      if (outcome !== undefined) this.#run.onOutcome(definition.name, outcome);
    } catch (thrown) {
      if (!execution.isCancelled) await this.#onFailure(definition, thrown);
      else this.#logFailure('error', definition.name, thrown);
    }
    status.onStepEnd(definition);
    this.#run.stopGate.onEnd(definition.name);
    this.#active[definition.kind].delete(execution);
    this.#moves.onStepEnd();
    ended.resolve();
    this.#run.schedule();
  }

  /** Records that a step starts, and waits until the caller holds that record. @returns false if the step does not start */
  async #whenAllowed(step: StepDefinition): Promise<boolean> {
    const { journal, log } = this.#context;
    const { items, itemsToAwait } = this.#cursor;
    const { kind, name, group } = step;
    // After a Stop, only a replay that has caught up knows whether another branch of a group has begun it.
    const isUndecided = group !== undefined && !log.isStopRecorded && !this.#run.replayCheck.hasCaughtUp;
    if (!isUndecided && !this.#mayStart(step)) return false;
    const caughtUp = this.#run.replayCheck.waitBefore(name);
    if (caughtUp !== undefined) await caughtUp;
    // The journal names a step exactly if it may have run, so the reader has to ask first. Other sources can be dropped at a Stop.
    const isBinding = kind === 'step' || group !== undefined;
    if (isBinding && journal.taken < itemsToAwait) await this.#cursor.whenRead();
    if (!this.#mayStart(step)) return false;
    this.#run.stopGate.onStart(step);
    if (isBinding) log.onReached(name, items);
    log.onStarted(name, Date.now());
    await this.#whenConfirmed(itemsToAwait);
    return true;
  }

  /**
   * Waits until the caller holds the journal, and the reader has asked for what follows these items.
   *
   * A named session's holder confirms a new entry with a write, which fails once the call is abandoned. That write also renews the lease,
   * whose end `abandon` awaits. So a confirmation counts only while that lease must still be live, unless the store is always too slow.
   */
  async #whenConfirmed(items: number, repeatsLeft = maxLateConfirmations): Promise<void> {
    const { journal, log, served } = this.#context;
    const askedAtMs = served.host.nowMs();
    if (served.isNamed) log.onAttempt();
    await new Promise<void>((resolve) => {
      journal.whenHeld(items, this.canMove, resolve);
      if (journal.isSettling) this.#run.schedule();
    });
    const isLate = served.isNamed && served.host.nowMs() - askedAtMs > maxConfirmationMs;
    if (isLate && repeatsLeft > 0 && this.#run.startsSteps) await this.#whenConfirmed(items, repeatsLeft - 1);
  }

  #mayStart(step: StepDefinition): boolean {
    return this.#run.startsSteps && this.#run.stopGate.admits(step);
  }

  /** @returns undefined if the outcome must not be recorded @throws what leaves the step without an outcome */
  async #outcomeOf(
    execution: StepExecution,
    action: (step: RunningStep) => Promise<unknown>,
  ): Promise<EncodedOutcome | undefined> {
    const { definition } = execution;
    try {
      const value = await execution.run((step) => this.#context.runFunction(execution, () => action(step)));
      if (!this.#isOutcomeValid(execution)) return undefined;
      return definition.kind === 'step' ? { kind: 'value', text: plainTextOf(value, 'result') } : endOfSource;
    } catch (thrown) {
      if (!this.#isOutcomeValid(execution)) return undefined;
      if (this.#context.served.finishing === 'for-caller') throw thrown;
      if (isTerminalError(thrown)) return encodeError(thrown);
      if (definition.options.whenExhausted !== 'throw' || !execution.isExhausted || isMisuse(thrown))
        throw thrown;
      const outcome = encodeExhaustion(definition.name, thrown);
      execution.cancel('interrupted'); // ends the requests that the last attempt still has open
      this.#logFailure('warn', definition.name, thrown);
      return outcome;
    }
  }

  /** A function that has noticed its cancellation may return early, or turn the abort into a CallError. */
  #isOutcomeValid(execution: StepExecution): boolean {
    const mayHaveNoticed = execution.observesSignal || this.#context.cancellation.isObserved;
    return this.#run.recordsOutcomes && !(execution.isCancelled && mayHaveNoticed);
  }

  async #onFailure({ kind, name }: StepDefinition, thrown: unknown): Promise<void> {
    if (thrown instanceof ReconciliationRequired) {
      this.#run.halt(thrown.message, thrown);
      return;
    }
    this.#logFailure('error', name, thrown);
    if (kind === 'source') await this.#cursor.whenRead(); // the reader may leave before it gets to the failure
    this.#run.halt(`step '${name}': ${shownMessage(thrown, this.#context.checks !== undefined)}`, thrown);
  }

  #logFailure(level: 'warn' | 'error', step: string, thrown: unknown): void {
    const { host, method, key } = this.#context.served;
    host.log(level, 'step threw', { text: formatThrown(thrown), method, step, key });
  }
}

/** A bug in the use of steps, such as a part that is not plain data. No fallback may hide it. */
function isMisuse(thrown: unknown): boolean {
  return isDiagnosis(thrown) && thrown.name !== 'TimeoutError';
}
