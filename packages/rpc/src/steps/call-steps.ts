import { asDiagnosis, usageError } from '@rserpool/rpc-engine';
import type { Journal, ServedCall } from '@rserpool/rpc-engine';
import { CallError, errorOfCall } from '../calls/call-error.ts';
import type { Cancellation } from '../server/cancellation.ts';
import { asDiscardError, runScope } from './discarded-rejections.ts';
import { Invocation, outsideHandler } from './invocation.ts';
import type { InvocationOwner } from './invocation.ts';
import {
  changedMembers,
  dataMember,
  recordOf,
  restoredMembers,
  withoutCredentials,
} from './recorded-caller.ts';
import type { Members, Sender } from './recorded-caller.ts';
import type { CallFacts, Source } from './running-step.ts';
import { StatusReporter } from './status-reporter.ts';
import { enclosingStep } from './step-context.ts';
import type { StepContext } from './step-context.ts';
import type { StepExecution } from './step-execution.ts';
import { StepLog } from './step-log.ts';
import type { StepMonitor } from './step-monitor.ts';
import type { Step, StepOptions } from './step-types.ts';
import { TestChecks } from './test-checks.ts';
import type { StepTestOptions } from './test-checks.ts';
import { UnfinishedReport } from './unfinished-report.ts';

/** Under this name, a hook can give a Call a function that runs around each step. `@rserpool/opentelemetry` does. */
const aroundStep = Symbol.for('rserpool.aroundStep');
type StepHook = (name: string, run: () => Promise<unknown>, isCancelled: () => boolean) => Promise<unknown>;

/** How long the call's answer, or its next run, waits for the `finally` blocks of a discarded run. */
const maxUnwindWaitMs = 1_000;

/** What a method's steps depend on. */
export interface StepSettings {
  /** Defined under `testPool`. */
  readonly testing: StepTestOptions | undefined;
  readonly monitor: StepMonitor;
}

/** Invokes the handler of one call as often as its steps need it. A handler without steps is invoked once. */
export class CallSteps implements InvocationOwner {
  readonly served: ServedCall;
  /** The latest invocation. */
  invocation: Invocation | undefined;
  /** Functions of steps that have not ended, including those of discarded runs. */
  runningFunctions: Set<Promise<unknown>> | undefined;
  /** Defined under `testPool`. */
  readonly checks: TestChecks | undefined;
  readonly #call: CallFacts;
  readonly #cancellation: Cancellation;
  readonly #settings: StepSettings;
  /** What the hooks had put on the Call when the method was last called. Undefined if nothing can say who the caller is. */
  #members: Members | undefined;
  /** What the method has got in their place, if it is replayed. */
  #restored: Members | undefined;
  /** Defined if the hooks have rejected the first caller. */
  #rejectedMeta: Sender['meta'] | undefined;
  #recordedSender: Sender | undefined;
  // Created when they are needed, which for most calls is never.
  #context: StepContext | undefined;
  #report: UnfinishedReport | undefined;
  #stopError: Error | undefined;

  /** @param call the Call that hooks get */
  constructor(served: ServedCall, call: CallFacts, cancellation: Cancellation, settings: StepSettings) {
    this.served = served;
    this.#call = call;
    this.#cancellation = cancellation;
    this.#settings = settings;
    this.checks = settings.testing && new TestChecks(settings.testing);
  }

  /** Ends a handler for which nobody waits. For a stream, that is the same as being left at a `yield`. */
  get stopError(): Error {
    return (this.#stopError ??= Object.assign(
      asDiagnosis(new Error('the caller has aborted the call, timed out or disconnected')),
      {
        name: 'AbortError',
      },
    ));
  }

  /** Whom the hooks take for the caller. */
  get sender(): Sender {
    return this.served.finishing === 'as-caller' ? this.#firstSender : this.served;
  }

  get #firstSender(): Sender {
    const { journal } = this.served;
    return (this.#recordedSender ??= (journal && new StepLog(journal).sender) ?? { meta: {} });
  }

  isStop(thrown: unknown): boolean {
    return thrown !== undefined && thrown === this.#stopError;
  }

  /** Settles as `handle` does, or rejects earlier if a step leaves the call unfinished. */
  async drive(handle: (invocation: Invocation) => Promise<unknown>): Promise<unknown> {
    for (;;) {
      const invocation = (this.invocation = new Invocation(this));
      const result = await invocation.start(handle);
      if (result.type === 'ended') {
        this.#describeEnd();
        if ('value' in result.end) return result.end.value;
        this.#report?.onThrown(result.end.thrown);
        throw result.end.thrown;
      }
      const unwound = invocation.pendingHandler && this.#release(invocation.pendingHandler);
      // A handler unwinds only when its interrupted step has ended, for which the reads behind a Stop must not wait.
      const mayAwaitStep = result.type === 'halted' || (this.runningFunctions?.size ?? 0) > 0;
      const isStopped = mayAwaitStep && this.served.departure !== undefined;
      if (unwound !== undefined && !isStopped) await unwound;
      if (result.type === 'halted') throw result.error;
      const { delayMs } = result;
      if (delayMs !== undefined)
        await new Promise<void>((resolve) => this.served.host.setTimer(delayMs, resolve));
    }
  }

  /**
   * The method is about to be called.
   * @param context the server's option
   * @returns the members that the method gets instead of those of the present hooks, if this is a replay
   */
  restoreCaller(invocation: Invocation, members: Members, context: unknown): Members | undefined {
    this.#members = members;
    if (this.#context === undefined) return undefined;
    const onUnavailable = (name: string): never => {
      const text = `the hooks now reject its first caller, and it reads 'call.${name}', which only that caller can supply. Resume it as its first caller. Let hooks put plain data on 'call', and pass resources in the option 'context'.`;
      invocation.run?.onPlaceholderUsed('caller unavailable', text);
      throw asDiscardError(usageError(`${this.served.method}: ${text}`));
    };
    const finishing = this.served.finishing === 'for-caller' ? { context, onUnavailable } : undefined;
    const restored = restoredMembers(this.#context.log.caller, members, finishing);
    if (finishing !== undefined) {
      const { meta, identity } = this.#firstSender;
      this.#rejectedMeta = withoutCredentials(meta, onUnavailable);
      restored.set('meta', dataMember(this.#rejectedMeta)).getOrInsert('identity', dataMember(identity));
    }
    return (this.#restored = restored);
  }

  /** The method has ended. A hook that has given it an object to fill, as for an audit, finds that on its Call. */
  handBackChanges(): void {
    if (this.#restored === undefined) return;
    for (const [name, value] of changedMembers(this.#restored)) Reflect.set(this.#call, name, value);
  }

  step(name: string, action: (step: Step) => unknown, options?: StepOptions): Promise<unknown> {
    return this.#callingInvocation().step(name, action, options);
  }

  stream(name: string, source: Source, options?: StepOptions): AsyncIterableIterator<unknown> {
    return this.#callingInvocation().stream(name, source, options);
  }

  onRemovedStep(name: string): void {
    this.#callingInvocation().onRemovedStep(name);
  }

  /** As {@link Invocation.exclude}. A hook may use anything while the handler is not running. */
  exclude(what: string): void {
    if (this.invocation?.isRunning === true) this.invocation.exclude(what);
  }

  openSteps(conflict: string | undefined): StepContext | Error {
    const { served } = this;
    const isUnwanted = this.#cancellation.hasFired && (served.departure?.items ?? 0) === 0;
    const refusal = isUnwanted ? this.stopError.message : this.#whyNoSteps(conflict);
    if (refusal === undefined && served.journal === undefined) served.beginJournal();
    const { journal, method } = served;
    if (refusal !== undefined || journal === undefined || journal.isClosed) {
      const error = new CallError('failed', `${method}: ${refusal ?? 'the call has ended'}`);
      // As the application's own error, it would be terminal for a step that has made this call.
      return errorOfCall({ target: { pool: { name: this.#call.pool } }, method }, error, 'server');
    }
    journal.outcome = undefined;
    this.#context ??= this.#newContext(journal);
    this.#report ??= new UnfinishedReport(this.#context, this.#settings.monitor);
    return this.#context;
  }

  onCancel(hasMoved: boolean): void {
    this.#report?.onCancel(hasMoved);
    this.invocation?.run?.onCancel(hasMoved);
  }

  /** The call has been answered. */
  onEnd(): void {
    this.#context?.status.stop();
  }

  /** This decides what a repeat of the call's `key` gets. */
  #describeEnd(): void {
    if (this.#context === undefined) return;
    const { journal, log } = this.#context;
    journal.mayHaveCompensated = log.mayHaveCompensated;
    journal.wasStopped = log.isStopRecorded;
  }

  #whyNoSteps(conflict: string | undefined): string | undefined {
    if (conflict !== undefined) return `steps cannot be used in a call with ${conflict}`;
    if (this.served.isResumable) return undefined;
    return "a call with steps needs a session, a 'key' or a 'parent', or a retry would run its steps again. Pass '{ key }' as the call's second argument, with the same key in each retry.";
  }

  /** The handler's own Call is bound to its invocation. The Call of the hooks is shared, so there the async context decides. */
  #callingInvocation(): Invocation {
    const invocation = runScope.getStore();
    if (invocation instanceof Invocation && invocation.owner === this) return invocation;
    throw outsideHandler(this.served);
  }

  /** Deals with a handler whose run was discarded before it had ended. */
  async #release(handlerEnded: Promise<void>): Promise<void> {
    const unwound = new Promise<void>((resolve) => {
      const timer = this.served.host.setTimer(maxUnwindWaitMs, resolve);
      void handlerEnded.then(() => {
        timer.cancel();
        resolve();
      });
    });
    this.#settings.monitor.track(unwound);
    await unwound;
  }

  #newContext(journal: Journal): StepContext {
    const { served } = this;
    const log = new StepLog(journal);
    if (journal.origin === 'new' && this.#members !== undefined) log.recordCaller(recordOf(this.#members));
    if (journal.origin === 'new' && served.isNamed) log.recordSender(served);
    return {
      served,
      call: this.#call,
      meta: () => this.#rejectedMeta ?? this.#call.meta,
      journal,
      log,
      cancellation: this.#cancellation,
      status: new StatusReporter(served),
      checks: this.checks,
      stopError: () => this.stopError,
      runFunction: (execution, run) =>
        this.#runFunction(execution, () =>
          enclosingStep.run({ served, name: execution.definition.name }, run),
        ),
    };
  }

  #runFunction(execution: StepExecution, run: () => Promise<unknown>): Promise<unknown> {
    const { kind, name, options } = execution.definition;
    const onEnd = kind === 'step' ? this.served.onStep(options.timeoutMs) : undefined;
    const hook = Reflect.get(this.#call, aroundStep) as StepHook | undefined;
    const running = hook === undefined ? run() : hook(name, run, () => execution.isCancelled);
    if (kind === 'step') {
      const functions = (this.runningFunctions ??= new Set()).add(running);
      this.#settings.monitor.track(running, () => functions.delete(running));
      if (onEnd !== undefined)
        running.then(
          () => onEnd(false),
          () => onEnd(true),
        );
    }
    return running;
  }
}
