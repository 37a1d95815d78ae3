import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { splitLines } from '@rserpool/runtime/text';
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
  /** Tells the runs of one start of a campaign from the others. Stored lines may lack it. */
  readonly campaign?: string;
  readonly version: string | undefined;
  readonly endedAt: string;
}

/** What the store keeps in memory of a line. */
export interface StoreEntry {
  readonly results: Results;
  readonly campaign: string | undefined;
  /** Later lines have higher numbers. */
  readonly position: number;
}

/** Runs that have been made: a file of JSON lines that is only appended to, so that a kill costs at most its last line. */
export class RunStore {
  /** Lines that are no runs. They stay in the file. */
  readonly damagedLines: number = 0;
  readonly #path: string | undefined;
  readonly #entries = new Map<string, StoreEntry[]>();
  #count = 0;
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
    for (const line of splitLines(text).map((each) => each.trim())) {
      const run = runOf(line);
      if (run !== undefined) this.#remember(run);
      else if (line !== '') this.damagedLines++;
    }
    if (this.#count === 0 && !'{"key"'.startsWith(text.trim().slice(0, 6).trim()))
      throw new RangeError(`${path}: expected a store of runs, with a line of JSON for each`);
  }

  get(key: string): Results | undefined {
    return this.entriesOf(key).at(-1)?.results;
  }

  /** The oldest first. A run is there several times if its policy has read other inputs each time. */
  entriesOf(key: string): readonly StoreEntry[] {
    return this.#entries.get(key) ?? [];
  }

  add(run: StoredRun): void {
    this.#remember(run);
    if (this.#path === undefined) return;
    mkdirSync(dirname(this.#path), { recursive: true });
    appendFileSync(this.#path, `${this.#isLineOpen ? '\n' : ''}${toJson(run)}\n`);
    this.#isLineOpen = false;
  }

  #remember({ key, results, campaign }: Line): void {
    this.#entries.set(key, [...this.entriesOf(key), { results, campaign, position: this.#count++ }]);
  }
}

type Line = Pick<StoredRun, 'key' | 'results' | 'campaign'>;

function runOf(line: string): Line | undefined {
  try {
    const run = fromJson(line) as StoredRun; // checked below
    const { key, results } = run;
    const isWhole =
      'requests' in results && Object.values(results).every((value) => typeof value === 'number');
    return typeof key === 'string' && isWhole ? run : undefined;
  } catch {
    return undefined;
  }
}
