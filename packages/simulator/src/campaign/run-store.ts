import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Results } from '../statistics.ts';
import { fromJson, toJson } from './task.ts';
import type { Outcome, Task } from './task.ts';

/** A line of the store. */
export interface StoredRun extends Task, Outcome {
  /** Hash of scenario, seed and code. */
  readonly key: string;
  /** Hash of the simulator's code. */
  readonly code: string;
  /** Hash of a custom policy's code. */
  readonly policyCode: string | undefined;
  readonly version: string | undefined;
  readonly endedAt: string;
}

/** Runs that have been made: a file of JSON lines that is only appended to, so that a kill costs at most its last line. */
export class RunStore {
  /** Lines that are no runs. They stay in the file. */
  readonly damagedLines: number = 0;
  readonly #path: string | undefined;
  readonly #results = new Map<string, Results>();
  #isLineOpen = false;

  /**
   * @param path without one, runs are only kept in memory
   * @throws RangeError if the file is something else
   */
  constructor(path?: string) {
    this.#path = path;
    if (path === undefined || !existsSync(path)) return;
    const text = readFileSync(path, 'utf8');
    this.#isLineOpen = text !== '' && !text.endsWith('\n');
    for (const line of text.split('\n').map((each) => each.trim())) {
      const run = runOf(line);
      if (run !== undefined) this.#results.set(run.key, run.results);
      else if (line !== '') this.damagedLines++;
    }
    if (this.#results.size === 0 && !'{"key"'.startsWith(text.trim().slice(0, 6).trim()))
      throw new RangeError(`${path}: expected a store of runs, with a line of JSON for each`);
  }

  get(key: string): Results | undefined {
    return this.#results.get(key);
  }

  add(run: StoredRun): void {
    this.#results.set(run.key, run.results);
    if (this.#path === undefined) return;
    mkdirSync(dirname(this.#path), { recursive: true });
    appendFileSync(this.#path, `${this.#isLineOpen ? '\n' : ''}${toJson(run)}\n`);
    this.#isLineOpen = false;
  }
}

function runOf(line: string): Pick<StoredRun, 'key' | 'results'> | undefined {
  try {
    const { key, results } = fromJson(line) as StoredRun; // checked below
    const isWhole =
      'requests' in results && Object.values(results).every((value) => typeof value === 'number');
    return typeof key === 'string' && isWhole ? { key, results } : undefined;
  } catch {
    return undefined;
  }
}
