import { pack } from '../packed/pack.ts';

/** An attempt in vain costs about as much as a result's JSON form, and more while V8 has not compiled the packer. This keeps the loss near 1 %. */
const maxPauseResults = 255;
const maxPausedMethods = 1_024;

interface Pause {
  /** It doubles with each attempt in a row that is in vain. */
  readonly results: number;
  resultsLeft: number;
}

/**
 * Packs the results of one service. After an attempt that has failed or gained nothing, the next results of that method go without one. That
 * changes only their form: the caller gets the same value from both.
 */
export class ResultPacker {
  readonly #pauses = new Map<string, Pause>();

  /** @returns undefined if it has to be encoded as JSON */
  pack(method: string, result: unknown): Uint8Array | undefined {
    if (typeof result !== 'object' || result === null) return undefined;
    const pause = this.#pauses.get(method);
    if (pause !== undefined && pause.resultsLeft > 0) {
      pause.resultsLeft--;
      return undefined;
    }
    const packed = pack(result);
    if (packed?.isWorthwhile === true) this.#pauses.delete(method);
    else this.#pause(method, Math.min(2 * (pause?.results ?? 0) + 1, maxPauseResults));
    return packed?.data;
  }

  #pause(method: string, results: number): void {
    if (this.#pauses.size === maxPausedMethods && !this.#pauses.has(method)) this.#pauses.clear();
    this.#pauses.set(method, { results, resultsLeft: results });
  }
}
