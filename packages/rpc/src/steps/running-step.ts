import { isDeepStrictEqual } from 'node:util';
import { decodeText, sortedForm, stepKeyMark, textOfValue, usageError } from '@rserpool/rpc-engine';
import type { EncodedValue, ServedCall, StartedStep } from '@rserpool/rpc-engine';
import { Cancellation } from '../server/cancellation.ts';
import type { ParentCall } from '../calls/parent-call.ts';
import { digest } from '../server/state-keys.ts';
import { cancellableParts } from './cancellable-parts.ts';
import type { Outcome, StepLog } from './step-log.ts';
import type { StreamFunction, StreamStep } from './step-types.ts';

export type Source = Parameters<StreamFunction>[1];
/** What a step shares with its call. */
export type CallFacts = Pick<StreamStep, 'pool' | 'method' | 'attempt' | 'meta'>;

interface InnerCall {
  readonly input: EncodedValue;
  state: 'pending' | 'succeeded' | 'failed';
}

export function stepKeyOf(callKey: string, name: string): string {
  return digest(JSON.stringify(['step', callKey, name]));
}

export function startedStepsOf(log: StepLog, callKey: string): StartedStep[] {
  return log.startedSteps.map((name) => ({ name, key: stepKeyOf(callKey, name) }));
}

function isIterable(value: unknown): boolean {
  const boxed = Object(value) as Partial<AsyncIterable<unknown> & Iterable<unknown>>;
  return (boxed[Symbol.asyncIterator] ?? boxed[Symbol.iterator]) !== undefined;
}

/** What one attempt of a step or a source gets. It does not say `implements StreamStep`, which grows with an application's Call. */
export class RunningStep implements ParentCall {
  readonly pool: string;
  readonly method: string;
  readonly attempt: number;
  readonly meta: CallFacts['meta'];
  readonly name: string;
  readonly key: string;
  readonly keyMark = stepKeyMark;
  readonly cancellation = new Cancellation();
  isInterrupted = false;
  readonly innerTimeoutMs: number | undefined;
  readonly #served: ServedCall;
  readonly #recorded: readonly Outcome[];
  #parts: unknown[] | undefined;
  /** The calls that have got the step's key, by pool and method. */
  #innerCalls: Map<string, InnerCall> | undefined;

  /** @param recorded the parts of earlier runs */
  constructor(
    { served, call, meta }: { served: ServedCall; call: CallFacts; meta: () => CallFacts['meta'] },
    name: string,
    recorded: readonly Outcome[],
    timeoutMs?: number,
  ) {
    this.innerTimeoutMs = timeoutMs;
    this.#served = served;
    this.#recorded = recorded;
    ({ pool: this.pool, method: this.method, attempt: this.attempt } = call);
    this.meta = meta();
    this.name = name;
    this.key = stepKeyOf(served.key, name);
  }

  get parts(): unknown[] {
    return (this.#parts ??= this.#recorded.map(({ text }) => decodeText(text)));
  }

  get hasReadParts(): boolean {
    return this.#parts !== undefined;
  }

  get signal(): AbortSignal {
    return this.cancellation.signal;
  }

  get innerSignal(): AbortSignal {
    return this.cancellation.innerSignal;
  }

  get leftMs(): number {
    return Math.max(0, Math.ceil(this.#served.remainingMs));
  }

  /** Cancels an attempt that will be repeated, here or at another server. */
  interrupt(hasMoved = false, reason?: Error): void {
    this.isInterrupted = true;
    this.cancellation.fire(hasMoved, reason);
  }

  /** All calls of one method would get the same key, so a second one is allowed only as the retry of a failed one. */
  keyOfInner(pool: string, method: string, input: EncodedValue, hasOwnKey: boolean): string {
    if (hasOwnKey) return this.key;
    const calls = (this.#innerCalls ??= new Map<string, InnerCall>());
    const target = JSON.stringify([pool, method]);
    const earlier = calls.get(target);
    const isRetry =
      earlier?.state === 'failed' && isDeepStrictEqual(sortedForm(earlier.input), sortedForm(input));
    if (earlier !== undefined && !isRetry)
      throw usageError(
        `it calls '${method}' of pool '${pool}' twice, with one idempotency key. Give each call a step of its own. To retry a failed call, send the same input or use the step's option 'retries'.`,
      );
    calls.set(target, { input, state: 'pending' });
    return this.key;
  }

  onInnerSettled(pool: string, method: string, hasSucceeded: boolean): void {
    const call = this.#innerCalls?.get(JSON.stringify([pool, method]));
    if (call !== undefined) call.state = hasSucceeded ? 'succeeded' : 'failed';
  }

  /** What the source yields beyond the recorded parts. @throws TypeError if it neither continues nor repeats those */
  async *newParts(source: Source): AsyncGenerator {
    let repeated = 0;
    const isBehind = (): boolean =>
      repeated === this.#recorded.length || (repeated === 0 && this.hasReadParts);
    const parts = await source(this);
    if (!isIterable(parts))
      throw usageError(
        "its source must return an iterable, such as a generator or 'response.body'. For a single value, use 'call.step'.",
      );
    for await (const part of cancellableParts(parts, this.signal)) {
      if (isBehind()) yield part;
      else if (textOfValue(part, 'part') === this.#recorded[repeated]?.text) repeated++;
      else break;
    }
    if (!isBehind())
      throw usageError(
        "its source ran again, and did not repeat the recorded parts. Make the source deterministic, or read 'parts' and resume after them.",
      );
  }
}
