import { Operation, movingAverage, rangeOf } from '@rserpool/pool-engine/internal';
import type { Patience, SharedLimit, Wait } from '@rserpool/pool-engine/internal';
import { FirstItems } from './first-items.ts';
import { LoopCost } from './loop-cost.ts';
import { SignalTimeout } from './signal-timeout.ts';

/** How long a stream without a timeout may queue for its first item. */
export const streamPatienceMs = 10_000;
/** Under overload, a call's steps should end within one timeout together. With more than these, the queue would get too short. */
const mostStepsPerTimeout = 3;
const loopCostMs = { light: 1, heavy: 2 };

/** How many handlers of one method run, how long they take, and what they wait for. */
export class MethodLoad {
  /** Those that have room at the server, including handlers whose call is over. */
  running = 0;
  /** The share of the event loop's budget that each of them is counted with. */
  loopShare = 0;
  hasStreams = false;
  hasSteps = false;
  /** Of the last call that was answered, and at least 1. */
  stepsPerCall = 1;
  readonly firstItems = new FirstItems();
  readonly signalTimeout = new SignalTimeout();
  readonly loopCost = new LoopCost();
  /** Moving averages: the duration of handlers, and how many ran at their start. */
  usualMs: number | undefined;
  #usualRunning = 0;
  readonly #limitOf: ((range: number) => SharedLimit) | undefined;
  /** By the range of their timeouts. */
  readonly #operations = { handler: new Map<number, Operation>(), step: new Map<number, Operation>() };

  /** @param limitOf undefined at a server without adaptive limits */
  constructor(limitOf: ((range: number) => SharedLimit) | undefined) {
    this.#limitOf = limitOf;
  }

  /** The most that a handler usually blocks the event loop: those that run side by side share their time. */
  get blockingMs(): number | undefined {
    return this.usualMs && this.usualMs / Math.max(1, this.#usualRunning);
  }

  /** By its cost for the event loop. Light calls need not queue behind heavy ones. */
  get weight(): 'light' | 'heavy' | 'other' {
    const costMs = this.loopCost.startMs + this.loopCost.laterMs;
    if (costMs >= loopCostMs.heavy) return 'heavy';
    return costMs < loopCostMs.light ? 'light' : 'other';
  }

  /** Steps are never rejected, so a call is admitted only if its steps would be in time too. */
  admits(timeoutMs: number, nowMs: number): boolean {
    const { handler, step } = this.#operations;
    if (handler.get(rangeOf(timeoutMs))?.admits(timeoutMs, nowMs) === false) return false;
    if (step.size === 0) return true;
    const waitsPerCall = Math.min(mostStepsPerTimeout, this.stepsPerCall);
    return [...step.values()].every((operation) => operation.admits(undefined, nowMs, waitsPerCall));
  }

  /** @returns undefined for work that is not limited */
  beginWait(of: 'handler' | 'step', patience: Patience, nowMs: number): Wait | undefined {
    if (this.#limitOf === undefined || patience.timeoutMs === Infinity) return undefined;
    const range = rangeOf(patience.timeoutMs);
    const operations = this.#operations[of];
    let operation = operations.get(range);
    if (operation === undefined) operations.set(range, (operation = new Operation(this.#limitOf(range))));
    return operation.begin(patience, nowMs);
  }

  onHandlerEnd(tookMs: number, runningAtStart: number): void {
    this.usualMs = movingAverage(this.usualMs ?? tookMs, tookMs);
    this.#usualRunning = movingAverage(this.#usualRunning, runningAtStart);
  }
}
