import { decodeText, stepKeyMark, textOfValue } from '@rserpool/core';
import type { KeyOrder, ServedCall } from '@rserpool/core';
import { Cancellation } from '../cancellation.ts';
import type { ParentCall } from '../../parent-call.ts';
import { digest } from '../state-keys.ts';
import type { Outcome } from './step-log.ts';
import type { StreamFunction, StreamStep } from './step-types.ts';

export type Source = Parameters<StreamFunction>[1];
/** What a step shares with its call. */
export type CallFacts = Pick<StreamStep, 'pool' | 'method' | 'attempt' | 'meta'>;

/** What the function of a step or a stream gets. It does not say `implements StreamStep`, which grows with an application's Call. */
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
  /** Of a source: lets it produce its next part. */
  onDemand: (() => void) | undefined;
  readonly #served: ServedCall;
  readonly #recorded: readonly Outcome[];
  #parts: unknown[] | undefined;
  /** The pools and methods that it has called. */
  #called: Set<string> | undefined;

  /** @param recorded the parts of earlier runs */
  constructor(
    { served, call }: { served: ServedCall; call: CallFacts },
    name: string,
    recorded: readonly Outcome[] = [],
  ) {
    this.#served = served;
    this.#recorded = recorded;
    ({ pool: this.pool, method: this.method, attempt: this.attempt, meta: this.meta } = call);
    this.name = name;
    this.key = digest(JSON.stringify(['step', served.key, name]));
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

  /** Neither a count nor an input could tell two such calls apart in every run, so the second one is refused. */
  keyOfInner(pool: string, method: string, _input: unknown, hasOwnKey?: boolean): string {
    if (hasOwnKey === undefined) throw new TypeError("'{ parent: step }' needs a client of rserpool 0.4");
    const called = (this.#called ??= new Set());
    if (!hasOwnKey && called.size === called.add(JSON.stringify([pool, method])).size)
      throw new TypeError(
        `it calls '${method}' of pool '${pool}' twice, with one key. Give each call a step of its own`,
      );
    return this.key;
  }

  innerOrder(): KeyOrder {
    return 'sorted';
  }

  countInner(): void {
    // A call with steps always counts as one with effects.
  }

  /** What the source yields beyond the recorded parts. @throws TypeError if it neither continues nor repeats those */
  async *newParts(source: Source): AsyncGenerator {
    let repeated = 0;
    const isBehind = (): boolean =>
      repeated === this.#recorded.length || (repeated === 0 && this.hasReadParts);
    for await (const part of await source(this)) {
      if (isBehind()) yield part;
      else if (textOfValue(part, 'part') === this.#recorded[repeated]?.text) repeated++;
      else break;
    }
    if (!isBehind())
      throw new TypeError(
        "its source ran again, and did not repeat the recorded parts. Let it read 'parts', and go on behind them",
      );
  }
}
