import { appendFileSync } from 'node:fs';
import { overlaps, unexcused } from './blame.ts';
import type { History, Problem } from './blame.ts';
import { nowMs } from './events.ts';
import { faultText } from './schedule.ts';
import type { Transport } from './schedule.ts';

/** Everything that happens in a run. The output of all processes goes to one file, in the order of its arrival. */
export class Journal {
  readonly history: History;
  readonly file: string;
  /** Of `rserpool run`. */
  succeededJobs = 0;
  readonly #progress: (line: string) => void;
  readonly #problems: Problem[] = [];
  readonly #startMs = nowMs();

  constructor(transport: Transport, file: string, progress: (line: string) => void) {
    this.history = { transport, faults: [], reports: [], elements: new Map() };
    this.file = file;
    this.#progress = progress;
  }

  write(who: string, text: string): void {
    appendFileSync(this.file, `${this.#time(nowMs())} ${who} ${text}\n`);
  }

  /** Writes what the runner does, and shows it. */
  note(text: string): void {
    this.write('trial', text);
    this.#progress(`${this.#time(nowMs())} ${text}`);
  }

  problem(text: string): void {
    this.#problems.push({ text, fromMs: nowMs(), toMs: nowMs() });
    this.note(`PROBLEM ${text}`);
  }

  /** All problems in the order of their times, each with the faults around it. */
  verdict(): readonly string[] {
    const problems = [...this.#problems, ...unexcused(this.history)].sort(
      (one, other) => one.toMs - other.toMs,
    );
    return problems.map((problem) => {
      const faults = this.history.faults
        .filter((fault) => overlaps(fault, problem))
        .map(
          ({ fault, fromMs, toMs }) => `${faultText(fault)} (${this.#time(fromMs)} to ${this.#time(toMs)})`,
        );
      const time = `${this.#time(problem.fromMs)} to ${this.#time(problem.toMs)}`;
      return `${time}: ${problem.text}\n    faults: ${faults.join(', ') || 'none'}`;
    });
  }

  #time(atMs: number): string {
    return `${((atMs - this.#startMs) / 1_000).toFixed(2)} s`;
  }
}
