import { isAbort } from '../step-world/program.ts';
import type { Effects } from '../step-world/program.ts';
import type { VirtualProcess } from '../virtual-processes.ts';
import { privateText } from './books.ts';
import type { Books } from './books.ts';
import type { Job } from './job.ts';
import { node } from './library.ts';
import type { Call, Step } from './library.ts';

/** The manual promises a second. The rest is for the round trips. */
const signalWithinMs = 1_300;
/** The second one outlasts a lease. */
const slowStepsMs = [2_000, 6_500] as const;

interface RunParts {
  readonly books: Books;
  readonly process: VirtualProcess;
  /** The address of the process that holds the session for this run. */
  readonly holder: string;
  readonly job: Job;
  readonly call: Call;
}

/** One run of a handler: does what its program says with the library's steps, and compares each start with what the store has. */
export class CheckedSteps implements Effects {
  readonly #parts: RunParts;
  readonly #groups: string[] = [];
  /** The library then cannot tell the steps of other branches from cleanup. */
  #hasLeftBySource = false;

  constructor(parts: RunParts) {
    const { books, job, process, holder } = (this.#parts = parts);
    books.count('runs');
    books.trace?.(`job ${job.id}: runs at ${process.address} for ${holder}`);
    job.onPoint();
  }

  quote(name: string, workMs = 0): Promise<number> {
    const { books, process } = this.#parts;
    return this.#step(name, false, async () => {
      if (workMs > 0) await process.sleep(workMs);
      return books.count('prices');
    });
  }

  flakyQuote(name: string): Promise<number> {
    return this.quote(name);
  }

  charge(name: string, cents: number, isCleanup = false): Promise<number> {
    return this.#step(name, isCleanup, () => {
      if (cents === 0) throw new node.CallError('declined', `${privateText} reason`);
      return cents;
    });
  }

  async *stream(name: string, kind: 'model' | 'list', length: number): AsyncGenerator<number> {
    const { books, process, call, job } = this.#parts;
    const outlastsStop = this.#outlastsStop(name);
    const onStart = (step: Step): void => this.#onStart(name, step, outlastsStop);
    try {
      yield* call.stream(name, async function* (step) {
        onStart(step);
        for (let at = kind === 'model' ? step.parts.length : 0; at < length; at++) {
          job.onPoint();
          await process.sleep(books.draw.small(0, 80, 2));
          yield kind === 'model' ? books.count('words') : at;
        }
      });
    } catch (thrown) {
      this.#hasLeftBySource ||= isAbort(thrown);
      throw thrown;
    }
  }

  group(name: string, steps: () => Promise<unknown>): Promise<unknown> {
    this.#groups.push(name);
    return node.uninterrupted(this.#parts.call, steps);
  }

  pause(ms: number): Promise<void> {
    this.#parts.job.onPoint();
    return this.#parts.process.sleep(ms);
  }

  drifts(): boolean {
    return false;
  }

  #outlastsStop(name: string): boolean {
    return this.#hasLeftBySource || this.#groups.some((group) => name.startsWith(`${group}/`));
  }

  async #step(name: string, isCleanup: boolean, act: () => number | Promise<number>): Promise<number> {
    const { books, call, job, process } = this.#parts;
    const outlastsStop = isCleanup || this.#outlastsStop(name);
    job.onPoint();
    const { value } = await call.step(name, async (step) => {
      this.#onStart(name, step, outlastsStop);
      if (books.draw.chance(books.phase === 'calm' ? 0.06 : 0.01))
        await this.#takeLong(name, step, outlastsStop);
      else if (books.draw.chance(0.5)) await process.sleep(books.draw.small(1, 100, 2));
      if (books.strikes(0.01)) throw new Error('connection reset');
      return { value: await act(), note: privateText.padEnd(books.paddingBytes.result) };
    });
    return value;
  }

  async #takeLong(name: string, { signal }: Step, outlastsStop: boolean): Promise<void> {
    const { books, job, process } = this.#parts;
    const mustHear = books.phase === 'calm' && !outlastsStop;
    const startMs = books.nowMs;
    await process.sleep(books.draw.oneOf(...slowStepsMs));
    const sinceMs = Math.max(startMs, job.haltedAtMs ?? Infinity);
    if (mustHear && books.nowMs - sinceMs > signalWithinMs && !signal.aborted && this.#groups.length === 0)
      books.violation('stops-reach-running-steps', job, `the signal of '${name}' has not fired`);
    signal.throwIfAborted();
  }

  #onStart(name: string, { key }: Step, outlastsStop: boolean): void {
    const { books, job, holder, process } = this.#parts;
    books.count('steps');
    books.trace?.(`job ${job.id}: ${process.address} starts '${name}' for ${holder}`);
    this.#checkStart(name, outlastsStop);
    const keys = job.keys.get(name) ?? new Set();
    job.keys.set(name, keys.add(key));
    if (keys.size > (job.order.hasKey && !job.hasOutlivedSession ? 1 : job.journals))
      books.violation('a-step-has-one-key', job, `'${name}' has ${keys.size}`);
    job.onPoint();
  }

  /** A process can freeze between its write and the step, so what counts is the write, and not what the store has by now. */
  #checkStart(name: string, outlastsStop: boolean): void {
    const { books, job, holder } = this.#parts;
    const stored = [...job.tenures.values()].filter(
      ({ process, isFinishing, started }) => (process === holder || isFinishing) && started.has(name),
    );
    const open = stored.filter(({ recorded }) => !recorded.has(name));
    if (stored.length === 0) books.violation('steps-wait-for-the-store', job, `'${name}' starts`);
    else if (open.length === 0) books.violation('recorded-steps-never-run', job, `'${name}' runs again`);
    else if (!outlastsStop && open.every(({ started }) => started.get(name) === 'with a stop'))
      books.violation('stop-starts-no-step', job, `'${name}' starts`);
  }
}
