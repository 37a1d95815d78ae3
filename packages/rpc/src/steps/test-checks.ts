import { textOfValue } from '@rserpool/rpc-engine';
import { CallError } from '../calls/call-error.ts';
import { digest } from '../server/state-keys.ts';
import { RunningStep } from './running-step.ts';
import type { Source } from './running-step.ts';
import type { RunResult, StepContext } from './step-context.ts';

/** The pause before a replay, so that a clock that is read outside of a step shows another time. */
const replayPauseMs = 2;

export interface StepTestOptions {
  readonly interruptSteps: boolean;
}

/** A point of a run, with a digest of the state and of the item or result there. */
interface Point {
  readonly label: string;
  readonly digest: string;
}

const schemaAdvice =
  'A schema runs again in each replay, so move its I/O, time and random numbers into a step of the handler.';

/** More different labels at one position mean that step names change in each run, so interrupting would never end. */
const maxLabelsPerPosition = 100;

/** After `interrupted`, the next run is compared with the points so far, and records those that follow. */
type Mode = 'recording' | 'interrupted' | 'replay-requested' | 'replaying';

/** What `testPool` does to one call with steps: it replays the finished run and compares the two, and it can interrupt each step. */
export class TestChecks {
  readonly #options: StepTestOptions;
  readonly #interrupted = new Set<string>();
  /** Sources that have not read `parts`, and so must be able to repeat them. */
  readonly #repeatingSources = new Set<string>();
  readonly #labelsByPosition = new Map<number, Set<string>>();
  #mode: Mode = 'recording';
  #points: Point[] = [];
  /** How many of the points the current run has passed. */
  #passed = 0;
  #state: object = {};
  /** Digests of what the input schema has returned in all runs. */
  readonly #inputs = new Set<string>();

  constructor(options: StepTestOptions) {
    this.#options = options;
  }

  /** @param state the handler's `this`, if that is a session's state */
  onRun(state: object = {}): void {
    this.#state = state;
    this.#passed = 0;
    if (this.#mode === 'replay-requested') this.#mode = 'replaying';
    else {
      if (this.#mode !== 'interrupted') this.#points = [];
      this.#mode = 'recording';
      this.#repeatingSources.clear();
    }
  }

  /** Records the result of the input schema, so that an error can name the schema as the cause. */
  async watchSchema(validation: Promise<unknown>): Promise<unknown> {
    try {
      const input = await validation;
      this.#inputs.add(digest(textIfData(input)));
      return input;
    } catch (thrown) {
      if (this.#mode === 'recording' && this.#points.length === 0) throw thrown; // no replay
      if (this.#inputs.size > 0 && thrown instanceof CallError)
        thrown.message += ` (The input schema is not deterministic: it accepted this input before. ${schemaAdvice})`;
      throw thrown;
    }
  }

  /** Whether the run is interrupted at this outcome. That happens once for each step. */
  interrupts(name: string): boolean {
    if (!this.#options.interruptSteps || this.#interrupted.has(name)) return false;
    this.#interrupted.add(name);
    return true;
  }

  onInterrupted(): void {
    this.#mode = 'interrupted';
  }

  /** The handler has ended. @returns undefined if this run was the replay */
  requestReplay(): RunResult | undefined {
    if (this.#mode === 'replaying') return undefined;
    this.#mode = 'replay-requested';
    return { type: 'rerun', delayMs: replayPauseMs };
  }

  /** @returns how the replay differs from the recorded run at this point */
  compare(label: string, value: unknown): string | undefined {
    const values: unknown[] = [value, ...Object.entries(this.#state)];
    const point = { label, digest: digest(values.map(textIfData).sort().join('\n')) };
    const index = this.#passed++;
    if (this.#mode !== 'replaying' && (index === this.#points.length || this.#mayBeReordered(index, label))) {
      this.#points.splice(index, Infinity, point);
      return undefined;
    }
    const first = this.#points[index];
    if (first?.label === label && first.digest === point.digest) return undefined;
    const lastStep = this.#points.slice(0, index).findLast((earlier) => earlier.label.includes("'"));
    const what =
      first?.label === label
        ? `has a different ${value === undefined ? 'state' : 'output or state'} when it arrives at ${label}`
        : `reaches ${label} instead of ${first?.label}`;
    const position =
      lastStep === undefined || label.endsWith(lastStep.label) ? '' : `, after ${lastStep.label}`;
    if (this.#inputs.size > 1)
      return `the input schema is not deterministic: it returned two different values for one input. That is probably why a replay ${what}${position}. ${schemaAdvice}`;
    return `the handler is not deterministic: a replay ${what}${position}. Put I/O, time and random numbers into steps, and do not change fields or variables inside a step. Steps cannot be nested.`;
  }

  /** An interrupted run may still hold the slots of a shared limiter, so the next run can reach its steps in another order. */
  #mayBeReordered(index: number, label: string): boolean {
    if (this.#points[index]?.label === label) return false;
    const labels = this.#labelsByPosition.get(index) ?? new Set();
    this.#labelsByPosition.set(index, labels.add(label));
    return labels.size <= maxLabelsPerPosition;
  }

  onRepeatingSource(name: string): void {
    this.#repeatingSources.add(name);
  }

  /** Does what a failover before a source's last part would do. @returns undefined if this source needs no check now */
  checkSource(context: StepContext, name: string, source: Source): Promise<unknown> | undefined {
    if (this.#mode !== 'replaying' || !this.#repeatingSources.delete(name)) return undefined;
    const recorded = context.log.outcomesOf(name).filter(({ kind }) => kind === 'part');
    const parts = new RunningStep(context, name, recorded.slice(0, -1)).newParts(source);
    return parts.next().then(() => parts.return(undefined));
  }
}

function textIfData(value: unknown): string {
  try {
    return textOfValue(value, 'value');
  } catch {
    return ''; // the call fails later, when the value is sent
  }
}
