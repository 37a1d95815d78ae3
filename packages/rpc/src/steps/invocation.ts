import { usageError } from '@rserpool/rpc-engine';
import type { ServedCall } from '@rserpool/rpc-engine';
import { formatThrown, never } from '@rserpool/pool/internal';
import { returnOnce } from '../browser/return-once.ts';
import { isCausedByDiscard, runScope } from './discarded-rejections.ts';
import type { RunScope } from './discarded-rejections.ts';
import type { Source } from './running-step.ts';
import type { HandlerEnd, RunResult, StepContext } from './step-context.ts';
import { MovePolicy } from './move-policy.ts';
import { StepRun } from './step-run.ts';
import type { Step, StepOptions } from './step-types.ts';
import { Unwinder } from './unwinder.ts';

/** What an invocation needs from its call. */
export interface InvocationOwner {
  readonly served: ServedCall;
  /** @param conflict what the handler has used that steps cannot be combined with @returns an error if the call can have no steps */
  openSteps(conflict: string | undefined): StepContext | Error;
}

/**
 * One invocation of a handler. Most have no steps, and cost only this object; the first step creates a {@link StepRun}.
 *
 *     running → ended | discarded
 *
 * The code of a discarded invocation may continue beside the next one, so it must not reach anything that the two share.
 */
export class Invocation implements RunScope {
  readonly owner: InvocationOwner;
  /** Defined from the first step on. */
  run: StepRun | undefined;
  /** Items that the handler has yielded before that. */
  plainItems = 0;
  /** Resolves when the handler's own promise has settled, and is undefined afterwards. */
  pendingHandler: Promise<void> | undefined;
  #phase: 'running' | 'ended' | 'discarded' = 'running';
  #onOver: ((result: RunResult) => void) | undefined;
  #state: object | undefined;
  #startMs = 0;
  #conflict: string | undefined;
  #unwinder: Unwinder | undefined;
  /** Named before the first step. They alone give a call no journal. */
  #removedSteps: string[] | undefined;

  constructor(owner: InvocationOwner) {
    this.owner = owner;
  }

  get isRunning(): boolean {
    return this.#phase === 'running';
  }

  get isDiscarded(): boolean {
    return this.#phase === 'discarded';
  }

  /** Also true if the first step was rejected, which discards the invocation. */
  get hasReachedSteps(): boolean {
    return this.run !== undefined || this.isDiscarded;
  }

  start(handle: (invocation: Invocation) => Promise<unknown>): Promise<RunResult> {
    return new Promise((resolve) => {
      this.#onOver = resolve;
      const handled = runScope.run(this, handle, this);
      this.pendingHandler = handled.then(
        (value) => this.#onHandlerEnd({ value }),
        (thrown: unknown) => this.#onHandlerEnd({ thrown }),
      );
    });
  }

  /** The method is about to be called. @param state its `this`, if that is a session's state */
  onMethodCall(state: object | undefined): void {
    const { upload, journal } = this.owner.served;
    this.#state = state;
    this.#startMs = this.owner.served.host.nowMs();
    this.#conflict =
      upload === undefined
        ? undefined
        : "an upload. Use 'call.key' as the idempotency key, or run the steps in a separate call";
    this.plainItems = 0;
    if (journal !== undefined) this.#open();
  }

  /** The handler uses something that a replay would get wrong. @throws TypeError if it has steps */
  exclude(what: string): void {
    this.#conflict ??= what;
    if (this.run === undefined) return;
    this.run.halt(`steps cannot be used in a call with ${what}`);
    throw usageError(`${this.owner.served.method}: steps cannot be used in a call with ${what}`);
  }

  onRemovedStep(name: string): void {
    if (this.run === undefined) (this.#removedSteps ??= []).push(name);
    else if (this.isRunning) this.run.onRemovedStep(name);
  }

  step(name: string, action: (step: Step) => unknown, options?: StepOptions): Promise<unknown> {
    return this.#guard(this.#open()?.step(name, action, options), name);
  }

  stream(name: string, source: Source, options?: StepOptions): AsyncIterableIterator<unknown> {
    const parts = this.#open()?.stream(name, source, options);
    const iterator: AsyncIterableIterator<unknown> = {
      next: () => this.#guard(this.isDiscarded ? undefined : parts?.next(), name),
      return: returnOnce(() => this.#guard(parts?.return(undefined), name)),
      [Symbol.asyncIterator]: () => iterator,
    };
    return iterator;
  }

  /** As {@link StepRun.onItem}. */
  onItem(item: unknown, send: () => Promise<void> | undefined): Promise<boolean> {
    const continues = this.run?.onItem(item, send) ?? never();
    return this.#unwinder?.guard(continues, undefined) ?? continues;
  }

  absorb(reason: unknown): boolean {
    if (!this.isDiscarded) return false;
    const { host, method } = this.owner.served;
    if (!isCausedByDiscard(reason))
      host.log('warn', 'discarded run threw', { text: formatThrown(reason), method });
    return true;
  }

  /** @returns undefined if the invocation is discarded @throws TypeError if it has ended */
  #open(): StepRun | undefined {
    if (this.#phase === 'ended') throw outsideHandler(this.owner.served);
    if (this.#phase === 'discarded') return undefined;
    if (this.run !== undefined) return this.run;
    this.#unwinder = new Unwinder(this.owner.served);
    const context = this.owner.openSteps(this.#conflict);
    if (context instanceof Error) this.#finish({ type: 'halted', error: context });
    else {
      context.checks?.onRun(this.#state);
      const moves = new MovePolicy(context, this.#startMs);
      this.run = new StepRun(context, this.plainItems, moves, (result) => this.#finish(result));
      for (const name of this.#removedSteps ?? []) this.run.onRemovedStep(name);
    }
    return this.run;
  }

  /** In a discarded invocation, the result rejects. */
  #guard<T>(promise: Promise<T> = never(), step: string): Promise<T> {
    const guarded = this.#unwinder?.guard(promise, step) ?? promise;
    guarded.catch(() => undefined); // a handler may await a step later than it fails
    return guarded;
  }

  #onHandlerEnd(end: HandlerEnd): void {
    this.pendingHandler = undefined;
    if (!this.isRunning) {
      if ('thrown' in end) this.absorb(end.thrown);
    } else if (this.run === undefined) this.#finish({ type: 'ended', end });
    else this.run.onHandlerEnd(end);
  }

  #finish(result: RunResult): void {
    this.#phase = result.type === 'ended' ? 'ended' : 'discarded';
    // A handler can end while one of its branches still waits for a source.
    if (this.isDiscarded || this.#unwinder?.hasWaiters === true)
      this.#unwinder?.start(this.run?.executor.stepEndings ?? new Map());
    this.#onOver?.(result);
  }
}

export function outsideHandler({ method }: ServedCall): TypeError {
  return usageError(
    `${method}: a step cannot start in a hook, or after the handler has ended. Start and await each step inside the handler.`,
  );
}
