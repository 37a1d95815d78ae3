import { textOfValue } from '@rserpool/core';
import { digest } from '../state-keys.ts';

/** For tests: compares a run with its replay, in the state at every point of the journal, in each item, and in the result. */
export class ReplayCheck {
  /** Streams whose source has not read `parts`, and so has to repeat them. */
  readonly repeating = new Set<string>();
  readonly #points: { readonly label: string; readonly sum: string }[] = [];
  /** Points that the replay has passed. Undefined in the first run. */
  #passed: number | undefined;

  get isReplay(): boolean {
    return this.#passed !== undefined;
  }

  beginReplay(): void {
    this.#passed = 0;
  }

  /** @returns how the replay differs */
  pass(label: string, state: object | undefined, value?: unknown): string | undefined {
    const values: unknown[] = [value, ...Object.entries(state ?? {})];
    const sum = digest(values.map(textIfData).sort().join('\n'));
    if (this.#passed === undefined) {
      this.#points.push({ label, sum });
      return undefined;
    }
    const first = this.#points[this.#passed++];
    if (first?.label === label && first.sum === sum) return undefined;
    const before = this.#points.slice(0, this.#passed - 1).findLast((point) => point.label.includes("'"));
    const what =
      first?.label === label
        ? `has another value or state at ${label}`
        : `comes to ${label} instead of ${first?.label}`;
    return `a replay ${what}${before ? `, after ${before.label}` : ''}. Read the world, the clock and chance only in steps, and let a step change no field or variable`;
  }
}

function textIfData(value: unknown): string {
  try {
    return textOfValue(value, 'value');
  } catch {
    return ''; // it fails where it has to travel
  }
}
