import { callFailures } from '@rserpool/core';
import type { Journal, ServedCall, Timer } from '@rserpool/core';
import { nextTick } from '@rserpool/transport';
import { CallError, messageOf } from '../../call-error.ts';
import type { Cancellation } from '../cancellation.ts';
import { isVerdict } from '../inner-errors.ts';
import type { ReplayCheck } from './replay-check.ts';
import { RunningStep } from './running-step.ts';
import type { CallFacts, Source } from './running-step.ts';
import { StepLog, valueOf } from './step-log.ts';
import type { Outcome } from './step-log.ts';
import type { Step } from './step-types.ts';
import { formatThrown } from '../../../format-thrown.ts';

/** How long a run that halts waits for its other steps, so that they need not run again. */
const haltGraceMs = 2_000;
/** How long a step waits for others, where those would otherwise run again. A source may have no end. */
const maxSettlingMs = 60_000;
/** Before a replay in a test, so that a clock that is read outside of a step shows another time. */
const replayPauseMs = 2;
/** A long replay, or a source that never waits, lets the event loop turn this often. Otherwise the server would count as silent. */
const advancesOfTurn = 1_000;
/** With the largest value, such a name still fits into a message. */
const maxNameLength = 500;
/** Stands for a part that the reader has not waited for. It comes after all outcomes. */
const unwanted: Outcome = { kind: 'end', text: '', index: Infinity };

export type HandlerEnd = { readonly value: unknown } | { readonly thrown: unknown };

export interface StepRunParts {
  readonly served: ServedCall;
  readonly call: CallFacts;
  readonly journal: Journal;
  /** The handler's `this`, if that is a state. */
  readonly state: object | undefined;
  /** The call's own. */
  readonly cancellation: Cancellation;
  /** Thrown into a loop over a stream to end it. */
  readonly stopError: () => Error;
  readonly check: ReplayCheck | undefined;
  /** Runs the function of a step. */
  readonly around: (name: string, run: () => Promise<unknown>, isStream: boolean) => Promise<unknown>;
  /** The run is over. Without an end, the handler has to run again from the journal. */
  readonly onOver: (end: HandlerEnd | undefined, check?: ReplayCheck) => void;
}

/**
 * One run of a handler that has steps.
 *
 *     running → halting → over       most skip `halting`
 *
 * - A step starts only when the caller holds the journal so far, and its reader has asked for what follows all items so far.
 * - A step with an outcome in the journal does not start.
 * - The handler gets one outcome at a time, in the journal's order, when it has done all that it can without. So each run takes the same way.
 * - Outside of `running`, the handler gets nothing at all, so it enters no `catch` or `finally`.
 */
export class StepRun {
  readonly #parts: StepRunParts;
  readonly #log: StepLog;
  #phase: 'running' | 'halting' | 'over' = 'running';
  readonly #names = new Set<string>();
  /** Who waits for an outcome that the journal lacks, by the step's name. */
  readonly #waiting = new Map<string, (outcome: Outcome) => void>();
  /** Outcomes that the handler waits for, by their index. */
  readonly #ready: { readonly index: number; readonly deliver: () => void }[] = [];
  /** Steps and sources whose function runs. */
  readonly #acts = new Set<RunningStep>();
  readonly #sources = new Set<RunningStep>();
  /** Steps whose outcome the handler has not got. The call does not end before them, even if nobody awaits them. */
  #openSteps = 0;
  #items: number;
  #isAtYield = false;
  /** It has come to its stop point, so what it does now is cleaning up. */
  #hasStopped = false;
  #end: HandlerEnd | undefined;
  /** A stream commits only when its reader has asked for what follows the last item. */
  #isReadToEnd = false;
  #isScheduled = false;
  #advances = 0;
  #timer: Timer | undefined;

  /** @param items those that the handler has yielded before its first step */
  constructor(parts: StepRunParts, items: number) {
    this.#parts = parts;
    this.#log = new StepLog(parts.journal);
    this.#items = items;
  }

  get #isRunning(): boolean {
    return this.#phase === 'running';
  }

  /** The reader has left, and this run may be ahead of it. */
  get #mustRewind(): boolean {
    return this.#parts.served.departure !== undefined && this.#log.stop === undefined;
  }

  async step(name: string, act: (step: Step) => unknown): Promise<unknown> {
    if (!this.#admits(name, act, 'value')) return never();
    this.#openSteps++;
    const outcome = await this.#outcome(name, this.#log.outcomesOf(name)[0], () => {
      const step = new RunningStep(this.#parts, name);
      void this.#perform(step, 'value', async () => await act(step));
    });
    this.#openSteps--;
    return valueOf(outcome);
  }

  async *stream(name: string, source: Source): AsyncGenerator<unknown, undefined> {
    if (!this.#admits(name, source, 'part')) return never();
    const stop = this.#hasStopped ? undefined : this.#log.stop;
    let step: RunningStep | undefined;
    const pump = async (own: RunningStep): Promise<void> => {
      own.signal.addEventListener('abort', () => own.onDemand?.());
      for await (const part of own.newParts(source)) {
        if (own.signal.aborted) break;
        this.#record('part', name, part);
        if (!own.hasReadParts) this.#parts.check?.repeating.add(name);
        await new Promise<void>((resolve) => (own.onDemand = resolve));
        if (own.cancellation.hasFired) break;
      }
    };
    const produce = (): void => {
      if (step !== undefined) return step.onDemand?.();
      const own = (step = new RunningStep(this.#parts, name, [...this.#log.outcomesOf(name)]));
      void this.#perform(own, 'end', () => pump(own));
    };
    try {
      for (let at = 0; ; at++) {
        const recorded = this.#log.outcomesOf(name)[at];
        const isWanted =
          stop === undefined ||
          (recorded !== undefined && (this.#items < stop.items || recorded.index < (stop.index ?? 0)));
        const outcome = await this.#outcome(name, isWanted ? recorded : unwanted, produce);
        if (outcome === unwanted) {
          this.#hasStopped = true;
          throw this.#parts.stopError();
        }
        if (outcome.kind === 'end') return;
        yield valueOf(outcome);
      }
    } finally {
      step?.cancellation.fire();
      const { check } = this.#parts;
      if (check?.isReplay === true && check.repeating.delete(name)) void this.#checkRepeats(name, source);
    }
  }

  /**
   * The handler has yielded an item.
   * @param send gives a promise if the handler has to wait for credit
   * @returns false if the handler has to return there
   */
  async onItem(item: unknown, send: () => Promise<void> | undefined): Promise<boolean> {
    const { stop } = this.#log;
    this.#pass(`item ${++this.#items}`, item);
    this.#isAtYield = true;
    this.schedule();
    if (this.#isRunning && !this.#mustRewind && this.#items <= (stop?.items ?? Infinity)) await send();
    if (!this.#isRunning || this.#mustRewind) return never();
    this.#isAtYield = false;
    this.schedule();
    this.#hasStopped ||= stop !== undefined && this.#items >= stop.items + Number(stop.index !== undefined);
    return !this.#hasStopped;
  }

  onHandlerEnd(end: HandlerEnd): void {
    if (this.#names.size === 0 && this.#log.stop === undefined && 'value' in end)
      this.halt('it has begun with steps, and has none at this server');
    this.#pass('its end', 'value' in end ? end.value : messageOf(end.thrown));
    if (!this.#isRunning) return;
    this.#end = end;
    this.#isReadToEnd = this.#items === 0 || this.#log.stop !== undefined;
    if (!this.#isReadToEnd)
      void this.#read().then(() => {
        this.#isReadToEnd = true;
        this.schedule();
      });
    this.schedule();
  }

  onCancel(hasMoved: boolean): void {
    this.halt(hasMoved ? 'it has moved to another server' : 'nobody waits for it any more');
    interrupt(this.#acts, hasMoved);
  }

  /** Leaves the call unfinished. */
  halt(why: string, cause?: unknown): void {
    if (!this.#isRunning) return;
    const { method, host } = this.#parts.served;
    const message = `${method} is unfinished, and the same call continues it: ${why}`;
    const data = { method, ...(cause instanceof CallError && { cause: cause.code }) };
    this.#phase = 'halting';
    this.#end = { thrown: new CallError(callFailures.unfinished, message, { data, cause }) };
    this.#timer?.cancel();
    this.#timer = host.setTimer(haltGraceMs, () => this.#finish(this.#end));
    interrupt(this.#sources);
    this.schedule();
  }

  /** Goes on when no promise is left to settle: a tick that a microtask asks for comes after all microtasks. */
  schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    if (++this.#advances % advancesOfTurn === 0) this.#parts.served.host.setTimer(0, () => this.#advance());
    else void Promise.resolve().then(() => nextTick(() => this.#advance()));
  }

  #advance(): void {
    const { journal, served } = this.#parts;
    this.#isScheduled = false;
    if (this.#phase === 'halting') journal.flush();
    if (this.#phase === 'halting' && this.#acts.size === 0) this.#finish(this.#end);
    if (!this.#isRunning) return;
    const isAtRest =
      this.#isAtYield || this.#end !== undefined || this.#waiting.size + this.#ready.length > 0;
    if (served.departure !== undefined && this.#mustRewind && isAtRest && this.#acts.size === 0) {
      this.#log.onDeparture(served.departure);
      this.#finish(undefined);
    } else if (!this.#isAtYield && this.#ready.length > 0) {
      this.#ready.shift()?.deliver();
      this.schedule();
    } else if (this.#end !== undefined && this.#isReadToEnd && this.#openSteps === 0)
      this.#conclude(this.#end);
    else if (journal.isSettling) this.#settle();
    else journal.flush();
  }

  /** Lets steps and sources run to their end before a roaming holder is asked, since its next request would start them again. */
  #settle(): void {
    const { journal, served } = this.#parts;
    const sources = [...this.#sources].filter(({ cancellation }) => !cancellation.hasFired);
    for (const source of sources) source.onDemand?.();
    if (sources.length + this.#acts.size === 0 && !journal.awaitsReader) journal.askHolder();
    else {
      journal.flush();
      this.#timer ??= served.host.setTimer(maxSettlingMs, () => journal.askHolder());
    }
  }

  #conclude(end: HandlerEnd): void {
    const { journal, check, served } = this.#parts;
    // A handler that refuses its caller before the first step has not continued anything.
    const hasContinued = this.#names.size > 0 || 'value' in end;
    if (hasContinued && check?.isReplay === false) {
      this.#finish(undefined, check);
      return;
    }
    // Only the application knows whether a step of another version was a charge, or is no longer needed.
    const steps = hasContinued ? this.#log.reachedBeside(this.#names) : [];
    if (steps.length > 0) {
      const text = 'an earlier run has started steps that this one has ended without, and their effects stay';
      const fields = { text, method: served.method, steps: steps.slice(0, 10).join(', ') };
      served.host.log('thrown' in end ? 'error' : 'warn', 'steps left out', fields);
    }
    if (hasContinued) journal.outcome = 'value' in end ? 'returned' : 'threw';
    this.#finish(end);
  }

  #finish(end: HandlerEnd | undefined, check?: ReplayCheck): void {
    const { served, onOver } = this.#parts;
    this.#phase = 'over';
    this.#timer?.cancel();
    for (const { cancellation } of this.#sources) cancellation.fire();
    check?.beginReplay();
    if (check === undefined) onOver(end);
    else served.host.setTimer(replayPauseMs, () => onOver(end, check));
  }

  #admits(name: unknown, act: unknown, kind: 'value' | 'part'): boolean {
    if (typeof name !== 'string' || name.length > maxNameLength || typeof act !== 'function') {
      this.halt(`a step takes a name of up to ${maxNameLength} characters, and a function`);
      return false;
    }
    const recorded = this.#log.outcomesOf(name)[0]?.kind ?? 'error';
    if (this.#names.has(name))
      this.halt(`the name of step '${name}' is used twice. Put what tells them apart into it`);
    else if (recorded !== 'error' && (recorded === 'value') !== (kind === 'value'))
      this.halt(`'${name}' is a step in one version of the handler, and a stream in another`);
    this.#names.add(name);
    this.#pass(`step '${name}'`);
    return this.#isRunning;
  }

  /** @param produce is called if there is no outcome yet */
  #outcome(name: string, known: Outcome | undefined, produce: () => void): Promise<Outcome> {
    return new Promise((resolve) => {
      const offer = (outcome: Outcome): void => {
        const deliver = (): void => {
          this.#pass(`the ${outcome.kind} of step '${name}'`);
          if (this.#isRunning) resolve(outcome);
        };
        const { index } = outcome;
        this.#ready.splice(this.#ready.findLastIndex((other) => other.index <= index) + 1, 0, {
          index,
          deliver,
        });
      };
      this.schedule();
      if (known !== undefined) offer(known);
      else if (this.#isRunning) {
        this.#waiting.set(name, offer);
        produce();
      }
    });
  }

  /** @param kind of the outcome if `run` returns */
  async #perform(step: RunningStep, kind: 'value' | 'end', run: () => Promise<unknown>): Promise<void> {
    const { name, cancellation } = step;
    const running = kind === 'value' ? this.#acts : this.#sources;
    const items = this.#items;
    if (kind === 'value') {
      // The journal names a step exactly if it may have run, so the reader has to ask first.
      if (this.#log.stop === undefined && this.#parts.journal.taken < items) await this.#read(items);
      if (this.#isRunning) this.#log.onReached(name, items);
    }
    await this.#held(items);
    if (!this.#isRunning) return;
    running.add(step);
    // What a function makes of its own cancellation says nothing of the world.
    const counts = (): boolean =>
      this.#phase !== 'over' &&
      !(cancellation.hasFired && (cancellation.isObserved || this.#parts.cancellation.isObserved));
    try {
      await this.#parts.around(name, run, kind === 'end').then(
        (value) => counts() && this.#record(kind, name, value),
        (thrown: unknown) => {
          if (!counts()) return;
          if (!isVerdict(thrown)) throw thrown;
          this.#record('error', name, { code: thrown.code, message: thrown.message, data: thrown.data });
        },
      );
    } catch (thrown) {
      const { host, method } = this.#parts.served;
      host.log('error', 'step threw', { text: formatThrown(thrown), method, step: name });
      if (kind === 'end') await this.#read(); // a reader may leave before it comes here
      this.halt(`step '${name}': ${messageOf(thrown)}`, thrown);
    }
    running.delete(step);
    this.schedule();
  }

  #record(kind: Outcome['kind'], name: string, value: unknown): void {
    this.#log.record(kind, name, value);
    const outcome = this.#log.outcomesOf(name).at(-1);
    if (outcome !== undefined) this.#waiting.get(name)?.(outcome);
    this.#waiting.delete(name);
    this.schedule();
  }

  #read(yielded = this.#items): Promise<void> {
    const items = this.#log.stop === undefined ? yielded : 0;
    return new Promise((resolve) => this.#parts.journal.whenRead(items, resolve));
  }

  #held(yielded: number): Promise<void> {
    const { journal } = this.#parts;
    return new Promise((resolve) => {
      journal.whenHeld(this.#log.stop === undefined ? yielded : 0, resolve);
      if (journal.isSettling) this.schedule();
    });
  }

  #pass(label: string, value?: unknown): void {
    const { check, state } = this.#parts;
    // Before its first step, the first run was not known to have any.
    const difference = this.#isRunning && this.#names.size > 0 ? check?.pass(label, state, value) : undefined;
    if (difference !== undefined) this.halt(difference);
  }

  /** Does in a test what a failover before the source's last part would do. */
  async #checkRepeats(name: string, source: Source): Promise<void> {
    const recorded = this.#log.outcomesOf(name).filter(({ kind }) => kind === 'part');
    const step = new RunningStep(this.#parts, name, recorded.slice(0, -1));
    const parts = step.newParts(source);
    this.#openSteps++;
    try {
      await parts.next();
      await parts.return(undefined);
    } catch (thrown) {
      this.halt(`step '${name}': ${messageOf(thrown)}`, thrown);
    }
    this.#openSteps--;
    this.schedule();
  }
}

function interrupt(steps: Iterable<RunningStep>, hasMoved = false): void {
  for (const step of steps) {
    step.isInterrupted = true;
    step.cancellation.fire(hasMoved);
  }
}

/** A new promise each time, so that whoever waits for it can be collected. */
export function never(): Promise<never> {
  return new Promise(() => undefined);
}
