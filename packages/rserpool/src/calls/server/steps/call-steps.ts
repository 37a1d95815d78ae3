import type { ServedCall } from '@rserpool/core';
import { CallError, errorOfCall } from '../../call-error.ts';
import type { Cancellation } from '../cancellation.ts';
import { ReplayCheck } from './replay-check.ts';
import type { CallFacts, Source } from './running-step.ts';
import { StepRun, never } from './step-run.ts';
import type { HandlerEnd } from './step-run.ts';
import type { Step } from './step-types.ts';

/** Under this name, a hook can give a Call a function that runs around each step. `@rserpool/opentelemetry` does. */
const aroundStep = Symbol.for('rserpool.aroundStep');
type StepHook = (name: string, run: () => Promise<unknown>) => Promise<unknown>;

/** What a method's steps depend on. */
export interface StepSettings {
  /** Why it can have none. */
  readonly whyNoSteps: string | undefined;
  /** For tests: each call with steps is replayed and compared before it ends. */
  readonly checksReplays: boolean;
}

/** Runs the handler of one call, as often as its steps need it. A handler without steps runs once, and costs no more than this object. */
export class CallSteps {
  /** Defined from the handler's first step until it runs again. */
  run: StepRun | undefined;
  /** Items that this run has yielded before that. */
  items = 0;
  /** This run has stopped at its first step, since the call can have none. */
  wasRefused = false;
  /** Functions of steps that have not ended, also of runs that are over. */
  acts: Set<Promise<unknown>> | undefined;
  readonly #served: ServedCall;
  readonly #call: CallFacts;
  readonly #cancellation: Cancellation;
  readonly #settings: StepSettings;
  /** Defined while the handler runs. It also tells one run from another. */
  #onOver: ((end: HandlerEnd | undefined) => void) | undefined;
  #state: object | undefined;
  #check: ReplayCheck | undefined;
  /** What this run has used that steps do not go with. */
  #conflict: string | undefined;
  #stopError: Error | undefined;

  /** @param call as hooks have it */
  constructor(served: ServedCall, call: CallFacts, cancellation: Cancellation, settings: StepSettings) {
    this.#served = served;
    this.#call = call;
    this.#cancellation = cancellation;
    this.#settings = settings;
  }

  /** Ends a handler for which nobody waits. For a stream that is the same as to be left at a `yield`. */
  get stopError(): Error {
    return (this.#stopError ??= Object.assign(new Error('nobody waits for the call any more'), {
      name: 'AbortError',
    }));
  }

  /** Differs for each run, and is undefined between runs. */
  get current(): object | undefined {
    return this.#onOver;
  }

  isStop(thrown: unknown): boolean {
    return thrown !== undefined && thrown === this.#stopError;
  }

  /** Ends as `handle` does, or earlier if a step leaves the call unfinished. */
  async drive(handle: () => Promise<unknown>): Promise<unknown> {
    for (;;) {
      const end = await new Promise<HandlerEnd | undefined>((onOver) => {
        const onEnd = (own: HandlerEnd): void =>
          this.run !== undefined && this.#onOver === onOver ? this.run.onHandlerEnd(own) : onOver(own);
        this.#onOver = onOver;
        this.run = undefined;
        handle().then(
          (value) => onEnd({ value }),
          (thrown: unknown) => onEnd({ thrown }),
        );
      });
      this.#onOver = undefined;
      if (end === undefined) continue;
      if ('thrown' in end) throw end.thrown;
      return end.value;
    }
  }

  /** The handler is about to be called. */
  onRun(state: object | undefined): void {
    this.#state = state;
    this.#conflict = this.#served.upload === undefined ? undefined : 'an upload';
    this.items = 0;
    this.wasRefused = false;
    if (this.#served.journal !== undefined) this.#open();
  }

  /** The handler uses something that a replay would get wrong. @throws TypeError if it has steps */
  exclude(what: string): void {
    if (this.#onOver === undefined) return; // a hook does
    this.#conflict ??= what;
    if (this.run === undefined) return;
    this.run.halt(`steps do not go with ${what}`);
    throw new TypeError(`${this.#served.method}: steps do not go with ${what}`);
  }

  step(name: string, act: (step: Step) => unknown): Promise<unknown> {
    return handled(this.#open()?.step(name, act) ?? never());
  }

  stream(name: string, source: Source): AsyncIterableIterator<unknown> {
    const parts = this.#open()?.stream(name, source);
    const iterator: AsyncIterableIterator<unknown> = {
      next: () => handled(parts?.next() ?? never()),
      return: () => parts?.return(undefined) ?? never(),
      [Symbol.asyncIterator]: () => iterator,
    };
    return iterator;
  }

  /** @returns undefined if the call fails instead. The handler cannot catch that. @throws TypeError outside of the handler */
  #open(): StepRun | undefined {
    const [served, onOver] = [this.#served, this.#onOver];
    if (onOver === undefined && (this.run === undefined || served.journal?.outcome !== undefined))
      throw new TypeError(`${served.method}: only the handler has steps, and only until it has ended`);
    if (onOver === undefined || this.run !== undefined) return this.run;
    const isUnwanted = this.#cancellation.hasFired && (served.departure?.items ?? 0) === 0;
    const refusal = isUnwanted
      ? this.stopError.message
      : (this.#settings.whyNoSteps ?? (this.#conflict && `steps do not go with ${this.#conflict}`));
    if (refusal === undefined && served.journal === undefined) served.beginJournal();
    const { journal } = served;
    if (refusal !== undefined || journal === undefined) {
      this.wasRefused = true;
      const error = new CallError('failed', `${served.method}: ${refusal ?? 'the call has ended'}`);
      // As the application's own error, it would pass for a verdict with a step that has made this call.
      onOver({
        thrown: errorOfCall(
          { target: { pool: { name: this.#call.pool } }, method: served.method },
          error,
          'server',
        ),
      });
      return undefined;
    }
    journal.outcome = undefined;
    return (this.run = new StepRun(
      {
        served,
        call: this.#call,
        journal,
        state: this.#state,
        cancellation: this.#cancellation,
        stopError: () => this.stopError,
        check: this.#settings.checksReplays ? (this.#check ?? new ReplayCheck()) : undefined,
        around: (name, run, isStream) => this.#around(name, run, isStream),
        onOver: (end, check) => {
          this.#check = check;
          onOver(end);
        },
      },
      this.items,
    ));
  }

  async #around(name: string, run: () => Promise<unknown>, isStream: boolean): Promise<unknown> {
    const hook = Reflect.get(this.#call, aroundStep) as StepHook | undefined;
    const running = hook === undefined ? run() : hook(name, run);
    if (!isStream) (this.acts ??= new Set()).add(running);
    try {
      return await running;
    } finally {
      this.acts?.delete(running);
    }
  }
}

/** A handler may await a step later than it fails, which must not end the process. */
function handled<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => undefined);
  return promise;
}
