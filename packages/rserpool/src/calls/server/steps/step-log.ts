// What the entries of a journal mean. Each is a kind, a space, the step's name in JSON, a tab and a value (docs/formats/calls.md).
import { decodeText, textOfValue, withinLimit } from '@rserpool/core';
import type { Departure, Journal } from '@rserpool/core';
import { CallError } from '../../call-error.ts';

/** A step has one `value` or `error`. A stream has `part`s, and then its `end` or an `error`. */
export interface Outcome {
  readonly kind: 'value' | 'error' | 'part' | 'end';
  readonly text: string;
  /** Its place in the journal. Each run gets the outcomes in this order, so parallel steps end in the same one. */
  readonly index: number;
}

/** Where each run ends once the reader has left. */
export interface StopPoint {
  /** Items that the reader has read. */
  readonly items: number;
  /**
   * Undefined if the handler returns at the `yield` of the last of those. Otherwise a step behind it may have run, so the handler goes on
   * until its next `yield`, or until it needs a part from behind this index.
   */
  readonly index?: number | undefined;
}

export class StepLog {
  readonly #journal: Journal;
  readonly #outcomes = new Map<string, Outcome[]>();
  /** Names of the steps that may have started. */
  readonly #reached = new Set<string>();
  /** The last of those: the items before it, and its index. */
  #furthest: StopPoint = { items: 0, index: 0 };
  #stop: StopPoint | undefined;

  constructor(journal: Journal) {
    this.#journal = journal;
    for (const [index, entry] of journal.entries.entries()) {
      const [space, tab] = [entry.indexOf(' '), entry.indexOf('\t')];
      this.#read(
        entry.slice(0, space),
        JSON.parse(entry.slice(space, tab)) as string,
        entry.slice(tab + 1),
        index,
      );
    }
  }

  get stop(): StopPoint | undefined {
    return this.#stop;
  }

  /** The steps that may have started, other than these. */
  reachedBeside(names: ReadonlySet<string>): string[] {
    return [...this.#reached].filter((name) => !names.has(name));
  }

  outcomesOf(name: string): readonly Outcome[] {
    return this.#outcomes.get(name) ?? [];
  }

  /** @throws TransportError for a value that cannot travel */
  record(kind: Outcome['kind'] | 'reached' | 'stop', name: string, value: unknown): void {
    const text = textOfValue(value, kind);
    withinLimit(text, kind);
    this.#read(kind, name, text, this.#journal.entries.length);
    this.#journal.append(`${kind} ${JSON.stringify(name)}\t${text}`);
  }

  onReached(name: string, items: number): void {
    if (!this.#reached.has(name)) this.record('reached', name, items);
  }

  /** No step behind an item starts before the reader has asked for the next one. The reader of an earlier try may have come further. */
  onDeparture({ items }: Departure): void {
    this.record('stop', '', items > this.#furthest.items ? { items } : this.#furthest);
  }

  #read(kind: string, name: string, text: string, index: number): void {
    if (kind === 'stop') this.#stop = decodeText(text) as StopPoint;
    else if (kind === 'reached') {
      this.#reached.add(name);
      if (Number(text) >= this.#furthest.items) this.#furthest = { items: Number(text), index };
    } else if (kind !== 'owner') {
      const outcomes = this.#outcomes.get(name) ?? [];
      outcomes.push({ kind: kind as Outcome['kind'], text, index });
      this.#outcomes.set(name, outcomes);
    }
  }
}

/** The first run too gets a copy, so that no later one can differ from it. @throws CallError the recorded one */
export function valueOf({ kind, text }: Outcome): unknown {
  const value = decodeText(text);
  if (kind !== 'error') return value;
  const { code, message, data } = value as CallError;
  throw new CallError(code, message, { data });
}
