import { graceMs, usageError } from '@rserpool/rpc-engine';
import type { Timer } from '@rserpool/pool-engine';
import { never } from '@rserpool/pool/internal';
import { messageOf, nextTick } from '@rserpool/runtime';
import { isTerminalError } from '../server/inner-errors.ts';
import { asDiscardError } from './discarded-rejections.ts';
import { haltError, stoppedError } from './halt-error.ts';
import type { MovePolicy } from './move-policy.ts';
import { decodeOutcome, rejectionOfErrorData } from './recorded-value.ts';
import { ReplayCheck } from './replay-check.ts';
import { ReplayQueue } from './replay-queue.ts';
import type { Source } from './running-step.ts';
import { checkStepArguments } from './step-arguments.ts';
import { enclosingStep } from './step-context.ts';
import type { HandlerEnd, RunResult, StepContext } from './step-context.ts';
import type { StepDefinition, StepExecution, StepKind } from './step-execution.ts';
import { StepExecutor } from './step-executor.ts';
import type { ExecutorOwner } from './step-executor.ts';
import type { EncodedOutcome, Outcome } from './step-log.ts';
import type { Step, StepOptions } from './step-types.ts';
import { StopGate } from './stop-gate.ts';
import type { GateOwner } from './stop-gate.ts';
import { detectPlaceholders } from './stored-placeholders.ts';
import { StreamCursor } from './stream-cursor.ts';

/** How long the caller's error is delayed for parallel steps without `timeoutMs`, so that they need not run again. */
const haltGraceMs = 2_000;
/** How long a step waits for others that a roaming browser client would restart. A source may have no end. */
const maxSettlingMs = 60_000;
/** A long replay, or a source that never waits, lets the event loop turn this often. Otherwise the server would count as silent. */
const advancesPerTurn = 1_000;
/** Stands for a step or a part that a Stop has prevented. */
const prevented: Outcome = { kind: 'end', text: '', index: Infinity };

type Phase =
  | { readonly name: 'running' }
  /** The handler has ended. Steps that it has not awaited still run, and a stream waits for its reader. */
  | { readonly name: 'ending'; readonly end: HandlerEnd }
  /** The run will be discarded. No step starts and the handler gets no outcome, but steps that end in time are recorded. */
  | { readonly name: 'stopping'; readonly result: RunResult }
  | { readonly name: 'over' };

/**
 * The state machine of one run of a handler that has steps.
 *
 *     running → ending → stopping → over       the two in the middle can be skipped
 *
 * A step with an outcome in the journal is replayed, and any other goes to the {@link StepExecutor}. Either way, the handler gets one
 * outcome at a time from the {@link ReplayQueue}, when it can do nothing more without one. So every run takes the same path.
 */
export class StepRun implements ExecutorOwner, GateOwner {
  readonly executor: StepExecutor;
  readonly stopGate: StopGate;
  readonly replayCheck: ReplayCheck;
  readonly #context: StepContext;
  readonly #onOver: (result: RunResult) => void;
  readonly #queue = new ReplayQueue();
  readonly #cursor: StreamCursor;
  #phase: Phase = { name: 'running' };
  /** The steps and sources that the handler has called, or has declared as removed. */
  readonly #names = new Set<string>();
  /** How many things must end before the call may: steps, even if nobody awaits them, the reader of a stream, and checks in tests. */
  #openTasks = 0;
  /** Any running step may have caught the placeholder's error. If its outcome were recorded, a replay would continue with that. */
  #hasUsedPlaceholder = false;
  #isScheduled = false;
  #advances = 0;
  /** The journal index of the last outcome that `call.step` has delivered. */
  #lastStepIndex = -1;
  /** Limits `stopping`, or the wait of {@link #settle}. */
  #timer: Timer | undefined;

  /** @param items how many the handler has yielded before its first step */
  constructor(context: StepContext, items: number, moves: MovePolicy, onOver: (result: RunResult) => void) {
    this.#context = context;
    this.#onOver = onOver;
    const { served, journal, log } = context;
    // A run that has yielded nothing is not ahead of its reader, so it need not be rewound.
    if (served.departure !== undefined && items === 0) log.onDeparture(served.departure);
    this.#cursor = new StreamCursor(served, journal, log, items);
    this.stopGate = new StopGate(context, this);
    this.replayCheck = new ReplayCheck(context, this.#cursor, (cause) => {
      // A branch whose added step the Stop has prevented cannot reach its recorded ones.
      const { preventedStep } = this.stopGate;
      if (preventedStep === undefined) this.halt(cause.message, cause);
      else this.haltAsStopped(preventedStep);
    });
    this.executor = new StepExecutor(context, this.#cursor, moves, this);
  }

  get startsSteps(): boolean {
    return this.#phase.name === 'running' || this.#phase.name === 'ending';
  }

  get recordsOutcomes(): boolean {
    return this.#phase.name !== 'over' && !this.#hasUsedPlaceholder;
  }

  get #isTested(): boolean {
    return this.#context.checks !== undefined;
  }

  // What the handler does. In a run that is discarded, none of these promises settles.

  async step(name: string, action: (step: Step) => unknown, options?: StepOptions): Promise<unknown> {
    const definition = this.#admit('step', name, action, options);
    if (definition === undefined) return never();
    const [recorded] = this.#context.log.outcomesOf(name);
    const delivered = this.#request(name, recorded);
    if (recorded === undefined) this.executor.startStep(definition, action);
    this.#openTasks++;
    const outcome = await delivered;
    this.#openTasks--;
    if (outcome === prevented) throw this.stopGate.preventedError;
    if (outcome.index < this.#lastStepIndex) this.#logReordered(name);
    this.#lastStepIndex = outcome.index;
    return this.#decode(name, outcome);
  }

  async *stream(name: string, source: Source, options?: StepOptions): AsyncGenerator<unknown, undefined> {
    const definition = this.#admit('source', name, source, options);
    if (definition === undefined) return never();
    const { log, checks } = this.#context;
    let execution: StepExecution | undefined;
    try {
      for (let count = 0; ; count++) {
        const recorded = log.outcomesOf(name)[count];
        if (!this.#cursor.wants(recorded) && !this.stopGate.isExempt(definition)) {
          this.stopGate.onStarved(name);
          await this.#request(name, undefined);
          throw asDiscardError(this.#context.stopError());
        }
        const delivered = this.#request(name, recorded);
        if (recorded === undefined && this.startsSteps) {
          execution ??= this.executor.startSource(definition, source);
          execution.demand();
        }
        const outcome = await delivered;
        if (outcome === prevented) throw this.stopGate.preventedError;
        if (outcome.kind === 'end') return;
        yield this.#decode(name, outcome);
      }
    } finally {
      execution?.cancel('closed');
      const check = checks?.checkSource(this.#context, name, source);
      if (check !== undefined)
        this.#keepOpen(check).catch((thrown: unknown) =>
          this.halt(`step '${name}': ${messageOf(thrown)}`, thrown),
        );
    }
  }

  /**
   * The handler has yielded an item.
   * @param send returns a promise if the handler has to wait for credit
   * @returns false if the handler must return from its `yield`
   */
  async onItem(item: unknown, send: () => Promise<void> | undefined): Promise<boolean> {
    const cursor = this.#cursor;
    cursor.onYield();
    if (this.#isTested) this.#compare(`item ${cursor.items}`, item);
    this.schedule();
    if (this.startsSteps && cursor.isItemWanted) await send();
    if (!this.startsSteps || cursor.mustRewind) return never();
    this.schedule();
    if (cursor.onResume() && !this.stopGate.isCleaningUp) return true;
    await this.stopGate.whenLeaving();
    return false;
  }

  onRemovedStep(name: string): void {
    this.#context.log.mark(`optional ${name}`);
    this.#names.add(name);
    this.replayCheck.onReached(name);
  }

  onHandlerEnd(end: HandlerEnd): void {
    if (this.#names.size === 0 && this.#context.log.stop === undefined && 'value' in end)
      this.halt(
        "the call started with steps, but this server's handler ran none. Deploy a version of the handler that has those steps. If it calls 'call.stream', it must iterate the result.",
      );
    if ('thrown' in end && this.#context.log.hasDroppedResult) detectPlaceholders(end.thrown);
    if (this.#hasUsedPlaceholder) return;
    this.#compare('its end', 'value' in end ? end.value : messageOf(end.thrown));
    if (this.#phase.name !== 'running') return;
    this.#phase = { name: 'ending', end };
    const caughtUp = 'value' in end ? this.replayCheck.waitBefore(undefined) : undefined;
    if (caughtUp !== undefined) void this.#keepOpen(caughtUp);
    // A stream commits only when its reader has asked for what follows the last item.
    if (this.#cursor.itemsToAwait > 0) void this.#keepOpen(this.#cursor.whenRead());
    this.schedule();
  }

  // What happens to the call and its steps.

  onOutcome(name: string, outcome: EncodedOutcome): void {
    const { log, checks, status } = this.#context;
    const isInterrupted = checks?.interrupts(name) === true;
    // An interrupted step loses its result, and an interrupted source has to continue after its first part.
    if (!isInterrupted || outcome.kind === 'part') this.#queue.onRecorded(name, log.record(name, outcome));
    if (isInterrupted && this.startsSteps) {
      checks.onInterrupted();
      status.restartTimeout();
      this.#stop({ type: 'rerun' });
    }
    this.schedule();
  }

  /** The caller has stopped the call, and waits to hear how it ends. */
  onDeparture(): void {
    const { journal, log } = this.#context;
    const { blockingStep } = this.stopGate;
    for (const execution of this.executor.allActive)
      if (!this.stopGate.isExempt(execution.definition)) execution.cancel('interrupted');
    if (journal.isUnused) log.forgetStarts();
    else if (blockingStep !== undefined) this.haltAsStopped(blockingStep);
    this.schedule();
  }

  release(name: string): void {
    this.#queue.onRecorded(name, prevented);
  }

  haltAsStopped(step: string | undefined): void {
    if (this.#phase.name !== 'over')
      this.#finish({ type: 'halted', error: stoppedError(this.#context.served.method, step) });
  }

  onCancel(hasMoved: boolean): void {
    this.halt(
      hasMoved
        ? 'the call has moved to another server'
        : 'the caller has aborted the call, timed out or disconnected',
      undefined,
      { needsFix: false },
    );
    // A caller that has given up still stores the outcomes that arrive, as long as it is connected.
    if (this.#phase.name === 'stopping')
      this.#limitStopping(this.#context.journal.isClosed ? haltGraceMs : graceMs.alone);
    for (const step of this.executor.active('step')) step.cancel(hasMoved ? 'moved' : 'interrupted');
  }

  /** Discards the run, and leaves the call unfinished. Only the first reason counts. A reason without a cause is normally a handler's bug. */
  halt(reason: string, cause?: unknown, { needsFix = cause === undefined } = {}): void {
    const phase = this.#phase;
    if (phase.name === 'over' || (phase.name === 'stopping' && phase.result.type === 'halted')) return;
    this.#stop({ type: 'halted', error: haltError(this.#context.served.method, reason, cause, needsFix) });
    for (const step of this.executor.active('step')) step.stopRetrying();
  }

  /** The handler has used a value that the journal lacks. The call may have ended already, and then only the log can report this. */
  onPlaceholderUsed(event: string, text: string, step?: string): void {
    const { host, method, key } = this.#context.served;
    if (!this.#hasUsedPlaceholder) host.log('error', event, { text, method, key, ...(step && { step }) });
    this.#hasUsedPlaceholder = true;
    this.halt(text);
  }

  /** Advances when no promise is left to settle: a tick that a microtask asks for comes after all microtasks. */
  schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    if (++this.#advances % advancesPerTurn === 0)
      this.#context.served.host.setTimer(0, () => this.#advance());
    else void Promise.resolve().then(() => nextTick(() => this.#advance()));
  }

  #advance(): void {
    const { journal, served, log } = this.#context;
    const phase = this.#phase;
    this.#isScheduled = false;
    if (phase.name === 'over') return;
    if (phase.name === 'stopping') {
      journal.flush();
      if (!this.executor.hasActiveSteps) this.#finish(phase.result);
      return;
    }
    const isWorking = this.#cursor.handler === 'working';
    if (served.departure !== undefined && this.#cursor.mustRewind && !this.#runsGroupedStep) {
      log.onDeparture(served.departure);
      this.#finish({ type: 'rerun' });
    } else if (isWorking && this.#queue.deliverNext()) this.schedule();
    else if (phase.name === 'ending' && this.#openTasks === 0) this.#conclude(phase.end);
    else if (isWorking && this.stopGate.onIdle(this.#cursor.hasPassedLastItem || phase.name === 'ending'))
      this.schedule();
    else {
      this.replayCheck.onIdle();
      if (journal.isSettling) this.#settle();
      else journal.flush();
    }
  }

  /** A rewind would interrupt it. */
  get #runsGroupedStep(): boolean {
    const isAwaited = ({ kind }: StepDefinition): boolean =>
      kind === 'step' || this.#phase.name === 'running';
    return this.executor.allActive.some(
      ({ definition }) => this.stopGate.isExempt(definition) && isAwaited(definition),
    );
  }

  /** Lets steps and sources end before a roaming browser client is asked to confirm, since its next request would start them again. */
  #settle(): void {
    const { journal, served } = this.#context;
    const sources = this.executor.active('source').filter(({ isCancelled }) => !isCancelled);
    for (const source of sources) source.demand();
    if (this.executor.isIdle && !journal.awaitsReader) journal.askHolder(this.executor.canMove);
    else {
      journal.flush();
      if (this.#timer === undefined) journal.reportDelay();
      this.#timer ??= served.host.setTimer(maxSettlingMs, () => journal.askHolder(false));
    }
  }

  /** Decides whether the handler's end finishes the call. A call that stays unfinished keeps its journal and its idempotency keys. */
  #conclude(end: HandlerEnd): void {
    const { journal, served, checks } = this.#context;
    // A handler that rejects its caller before the first step has not continued anything.
    if (this.#names.size === 0 && 'thrown' in end) return this.#finish({ type: 'ended', end });
    // The caller of a stopped call that is no stream would never learn its answer, and might pay again.
    const isAnswerLost = served.departure !== undefined && !served.isStream;
    if (isAnswerLost || ('thrown' in end && this.stopGate.isPreventedError(end.thrown)))
      return this.haltAsStopped(undefined);
    const replay = checks?.requestReplay();
    if (replay !== undefined) return this.#finish(replay);
    if ('value' in end) journal.outcome = 'returned';
    else if (finishesCall(end.thrown, served) && this.replayCheck.hasCaughtUp) journal.outcome = 'threw';
    this.#finish({ type: 'ended', end });
  }

  /** Waiting for the late step instead could deadlock: it may need a lock that another branch holds until that gets its outcome. */
  #logReordered(step: string): void {
    const { host, method, key } = this.#context.served;
    const text =
      'A replay reached this step late, so steps completed in another order than before. That is harmless unless the handler depends on the order, as with Promise.race.';
    host.log('warn', 'steps reordered', { text, method, key, step });
  }

  #stop(result: RunResult): void {
    this.#phase = { name: 'stopping', result };
    this.replayCheck.stop();
    this.#limitStopping(haltGraceMs);
    for (const source of this.executor.active('source')) source.cancel('interrupted');
    this.schedule();
  }

  #limitStopping(limitMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#context.served.host.setTimer(limitMs, () => {
      const steps = this.executor.active('step');
      if (steps.some((step) => step.hasOwnTimeLimit && !step.isCancelled)) this.#limitStopping(limitMs);
      else if (this.#phase.name === 'stopping') this.#finish(this.#phase.result);
    });
  }

  #finish(result: RunResult): void {
    this.#phase = { name: 'over' };
    this.stopGate.close();
    this.replayCheck.stop();
    this.#timer?.cancel();
    for (const source of this.executor.active('source')) source.cancel('closed');
    // A step can outlast its group, as the loser of a race does. The Stop reaches it only now.
    const isStopped = this.#context.served.departure !== undefined;
    for (const step of this.executor.active('step'))
      if (isStopped) step.cancel('interrupted');
      else step.stopRetrying();
    this.#onOver(result);
  }

  /** Checks a call of `call.step` or `call.stream`. @returns undefined if the run has halted */
  #admit(
    kind: StepKind,
    name: string,
    action: unknown,
    given: StepOptions | undefined,
  ): StepDefinition | undefined {
    const outer = enclosingStep.getStore();
    if (outer?.served === this.#context.served) {
      this.#rejectNesting(name, outer.name);
      return undefined;
    }
    let options;
    try {
      options = checkStepArguments(name, action, given);
    } catch (thrown) {
      this.halt(messageOf(thrown));
      return undefined;
    }
    const [recorded] = this.#context.log.outcomesOf(name);
    if (this.#names.has(name))
      this.halt(
        `the step name '${name}' is used twice. Names must be unique within a call; add an index or an id.`,
      );
    else if (recorded !== undefined && !outcomeKinds[kind].includes(recorded.kind))
      this.halt(
        `'${name}' is a step in one version of the handler, and a stream in another. Use different names for 'call.step' and 'call.stream'.`,
      );
    this.#names.add(name);
    this.#compare(`step '${name}'`);
    if (!this.startsSteps) return undefined;
    if (options.added === true) this.#context.log.mark(`optional ${name}`);
    this.replayCheck.onReached(name);
    return this.stopGate.define({ kind, name, options });
  }

  /** The outer function may wait for the inner step, which rejects only when the run is over. So the run cannot wait for that function. */
  #rejectNesting(name: string, outerName: string): void {
    const text = `step '${name}' starts inside the function of step '${outerName}', which a replay skips. Group steps with an ordinary function instead.`;
    this.halt(text);
    const outer = this.executor.active('step').find(({ definition }) => definition.name === outerName);
    outer?.failAttempt(usageError(text));
  }

  #request(name: string, recorded: Outcome | undefined): Promise<Outcome> {
    this.schedule();
    return new Promise((resolve) => {
      this.#queue.request(name, recorded, (outcome) => {
        if (this.#isTested) this.#compare(`the ${outcome.kind} of step '${name}'`);
        if (this.startsSteps) resolve(outcome);
      });
    });
  }

  /** @throws CallError the recorded one */
  #decode(name: string, outcome: Outcome): unknown {
    return decodeOutcome(name, outcome, {
      onMisuse: (text) => this.onPlaceholderUsed('step outcome unavailable', text, name),
      isAmbiguous: (className) => this.#context.log.hasMark(`ambiguous ${outcome.index} ${className}`),
    });
  }

  async #keepOpen<T>(task: Promise<T>): Promise<T> {
    this.#openTasks++;
    try {
      return await task;
    } finally {
      this.#openTasks--;
      this.schedule();
    }
  }

  /** In a test, compares this point of a replay with the run before it. */
  #compare(label: string, value?: unknown): void {
    // Before its first step, the first run was not known to have any.
    if (!this.startsSteps || this.#names.size === 0) return;
    const difference = this.#context.checks?.compare(label, value);
    if (difference !== undefined) this.halt(difference);
  }
}

/** Only the application's own CallError finishes a call, and only if its caller can get it. */
function finishesCall(thrown: unknown, { finishing }: StepContext['served']): boolean {
  if (finishing === 'for-caller') return false;
  return isTerminalError(thrown) && rejectionOfErrorData(thrown.data) === undefined;
}

const outcomeKinds: Record<StepKind, readonly Outcome['kind'][]> = {
  step: ['value', 'unserialisable', 'error'],
  source: ['part', 'end', 'error'],
};
