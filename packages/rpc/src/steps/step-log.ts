// The entries of a journal. Each is a kind, a space, the step's name in JSON, a tab and a value (docs/reference/formats/calls.md).
import { decodeText, textOfValue } from '@rserpool/rpc-engine';
import type { Departure, Journal } from '@rserpool/rpc-engine';
import type { CallerRecord, Sender } from './recorded-caller.ts';

/** A step has one `value` or `error`, or in a stored journal `unserialisable`. A source has `part`s, and then its `end` or an `error`. */
export interface EncodedOutcome {
  readonly kind: 'value' | 'unserialisable' | 'error' | 'part' | 'end';
  readonly text: string;
}

export interface Outcome extends EncodedOutcome {
  /** The position in the journal. */
  readonly index: number;
}

/** Where each run ends once the reader has left. */
export interface StopPoint {
  /** Items that the reader has read. */
  readonly items: number;
  /**
   * Undefined if the handler returns at the `yield` of the last of those. Otherwise a later step may have run, so the handler continues
   * until its next `yield`, or until it needs a part that was recorded after this index. If it needs a step, the call stays unfinished.
   */
  readonly index?: number | undefined;
}

const atStart: StopPoint = { items: 0, index: 0 };

/**
 * A fact about the call. `retried`: its caller has made it again. `optional NAME`: a run may have that step or not, as when a deploy has
 * added it. `ambiguous INDEX NAME`: in a stored journal, the error at that index was tested against another class of the same name.
 */
type Mark = 'retried' | `optional ${string}` | `ambiguous ${number} ${string}`;

/** Reads and writes the entries of one journal. Entries that are no outcome can have the name `null`, which no step can have. */
export class StepLog {
  readonly #journal: Journal;
  readonly #outcomes = new Map<string, Outcome[]>();
  /** The steps that may have started, without sources. */
  readonly #reached = new Set<string>();
  /** When each step or source was first allowed to start, in Unix time. */
  readonly #startTimesMs = new Map<string, number>();
  readonly #marks = new Set<Mark>();
  /** The last step that was reached: the items before it, and its index. */
  #furthest = atStart;
  #stop: StopPoint | undefined;
  #caller: CallerRecord | undefined;
  #sender: Sender | undefined;
  /** Defined once the stop point is recorded: the steps that had started by then. */
  #stepsBeforeStop: ReadonlySet<string> | undefined;

  constructor(journal: Journal) {
    this.#journal = journal;
    for (const [index, entry] of journal.entries.entries()) {
      const [space, tab] = [entry.indexOf(' '), entry.indexOf('\t')];
      const name = JSON.parse(entry.slice(space, tab)) as string | null;
      this.#read(entry.slice(0, space), name, entry.slice(tab + 1), index);
    }
  }

  get stop(): StopPoint | undefined {
    return this.#stop;
  }

  /** Undefined if the journal was begun by a server of 1.0.0, or by one without hooks. */
  get caller(): CallerRecord | undefined {
    return this.#caller;
  }

  /** Only in a named session, where others finish calls. */
  get sender(): Sender | undefined {
    return this.#sender;
  }

  /** The steps that may have started. Sources run ahead of the reader, so they count only until the reader leaves. */
  get startedSteps(): string[] {
    const names = [...this.#reached];
    if (this.#stop !== undefined) return names;
    for (const name of this.#startTimesMs.keys()) if (!this.#reached.has(name)) names.push(name);
    return names;
  }

  /** The stored journal lacks a step's result, so the handler gets a placeholder. */
  get hasDroppedResult(): boolean {
    return this.startedSteps.some((name) => this.outcomesOf(name)[0]?.kind === 'unserialisable');
  }

  /** A run has reached the stop point, so cleanup may have begun. Before that, a call that is resumed continues as if it had not been stopped. */
  get isStopRecorded(): boolean {
    return this.#stepsBeforeStop !== undefined;
  }

  /** Whether a step has started only after the recorded stop point, as those of the cleanup have. */
  followsStop(name: string): boolean {
    return this.#stepsBeforeStop?.has(name) === false;
  }

  /** The steps that may have started, and whose outcome is unknown. */
  get stepsWithoutOutcome(): string[] {
    return [...this.#reached].filter((name) => !this.#outcomes.has(name));
  }

  get itemsBeforeLastStep(): number {
    return this.#furthest.items;
  }

  isOptional(name: string): boolean {
    return this.hasMark(`optional ${name}`);
  }

  hasStarted(name: string): boolean {
    return this.#startTimesMs.has(name) || this.#reached.has(name) || this.#outcomes.has(name);
  }

  /** @returns undefined for a step that has not started, or whose stored journal has no start times */
  startedAtMs(name: string): number | undefined {
    return this.#startTimesMs.get(name);
  }

  outcomesOf(name: string): readonly Outcome[] {
    return this.#outcomes.get(name) ?? [];
  }

  /** That takes two steps, and is ruled out if the last outcome is the only error. */
  get mayHaveCompensated(): boolean {
    const outcomes = [...this.#outcomes.values()].flat();
    const error = outcomes.find(({ kind }) => kind === 'error');
    const endsAtFailedStep =
      error !== undefined && outcomes.every((other) => other === error || isSuccessBefore(other, error));
    return this.#reached.size > 1 && !endsAtFailedStep;
  }

  hasMark(mark: Mark): boolean {
    return this.#marks.has(mark);
  }

  mark(mark: Mark): void {
    if (!this.hasMark(mark)) this.#append('mark', null, JSON.stringify(mark));
  }

  record(name: string, { kind, text }: EncodedOutcome): Outcome {
    return { kind, text, index: this.#append(kind, name, text) };
  }

  recordCaller(caller: CallerRecord): void {
    this.#append('caller', null, JSON.stringify(caller));
  }

  recordSender({ meta, identity }: Sender): void {
    this.#append('sender', null, JSON.stringify({ meta, identity }));
  }

  onReached(name: string, items: number): void {
    if (!this.#reached.has(name)) this.#append('reached', name, String(items));
  }

  onStarted(name: string, nowMs: number): void {
    if (this.#startTimesMs.has(name)) return;
    this.#startTimesMs.set(name, nowMs);
    this.#journal.append(`started null\t[${JSON.stringify(name)},${nowMs}]`);
  }

  /** Makes the journal grow, so that its holder has to store it. */
  onAttempt(): void {
    this.#append('attempt', null, '');
  }

  /** For a journal that its caller has not confirmed, so that none of its steps has started. */
  forgetStarts(): void {
    for (const name of this.startedSteps) this.mark(`optional ${name}`);
    this.#reached.clear();
    this.#startTimesMs.clear();
    this.#furthest = atStart;
  }

  /** Sets the stop point. It is never before a started step, since the reader of an earlier try may have come further. */
  onDeparture({ items }: Departure): void {
    this.#stop ??= items > this.#furthest.items ? { items } : this.#furthest;
  }

  recordStop(): void {
    if (!this.isStopRecorded) this.#append('stop', '', textOfValue(this.#stop, 'stop'));
  }

  /** @returns the index of the new entry */
  #append(kind: string, name: string | null, text: string): number {
    const index = this.#journal.entries.length;
    this.#read(kind, name, text, index);
    this.#journal.append(`${kind} ${JSON.stringify(name)}\t${text}`);
    return index;
  }

  #read(kind: string, name: string | null, text: string, index: number): void {
    if (kind === 'started') this.#startTimesMs.set(...(JSON.parse(text) as [string, number]));
    else if (kind === 'mark') this.#marks.add(JSON.parse(text) as Mark);
    else if (kind === 'caller') this.#caller = JSON.parse(text) as CallerRecord;
    else if (kind === 'sender') this.#sender = JSON.parse(text) as Sender;
    else if (kind === 'stop') {
      this.#stop = decodeText(text) as StopPoint;
      this.#stepsBeforeStop = new Set(this.#reached);
    } else if (name === null || kind === 'owner') return;
    else if (kind === 'reached') {
      this.#reached.add(name);
      if (Number(text) >= this.#furthest.items) this.#furthest = { items: Number(text), index };
    } else {
      const outcome = { kind: kind as Outcome['kind'], text, index };
      const earlier = this.#outcomes.get(name);
      if (earlier === undefined) this.#outcomes.set(name, [outcome]);
      else earlier.push(outcome);
    }
  }
}

function isSuccessBefore({ kind, index }: Outcome, other: Outcome): boolean {
  return kind !== 'error' && index < other.index;
}
