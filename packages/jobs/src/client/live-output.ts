import type { Job } from '../engine/job-queue.ts';
import type { TakenAttempt } from './attempt.ts';

/** What is printed while a job runs: its whole lines (`--line-buffer`), or each byte (`--ungroup`). */
export type LiveUnit = 'line' | 'byte';

interface Printer {
  /** The job's first output may follow. */
  begin(job: Job, attempt: TakenAttempt): void;
  /** Prints, after everything before it, what the output holds now. */
  print(job: Job, attempt: TakenAttempt, kind: 'stdout' | 'stderr'): Promise<void>;
}

/** Decides whose output is passed on while it arrives. The rest of an output is printed when its job ends, as without this. */
export class LiveOutput {
  readonly #unit: LiveUnit;
  readonly #printer: Printer;
  /** The running attempts that wait for their turn, by the number of their job. */
  readonly #waiting = new Map<number, { readonly job: Job; readonly attempt: TakenAttempt }>();

  constructor(unit: LiveUnit, printer: Printer) {
    this.#unit = unit;
    this.#printer = printer;
  }

  /** Its output is held until {@link open}. */
  add(job: Job, attempt: TakenAttempt): void {
    this.#waiting.set(job.seq, { job, attempt });
  }

  /** It is this job's turn. Nothing happens if it does not run, or is printed already. */
  open(seq: number): void {
    const { job, attempt } = this.#waiting.get(seq) ?? {};
    if (job === undefined || attempt === undefined) return;
    this.#waiting.delete(seq);
    this.#printer.begin(job, attempt);
    for (const kind of ['stdout', 'stderr'] as const)
      attempt[kind].follow({
        wholeBytes: (data) => (this.#unit === 'byte' ? data.length : wholeLineBytes(data)),
        print: () => this.#printer.print(job, attempt, kind),
      });
  }

  /** The attempt is over. */
  remove(seq: number): void {
    this.#waiting.delete(seq);
  }
}

/** A carriage return ends a line too, so that progress bars move, as in GNU parallel. */
const wholeLineBytes = (data: Uint8Array): number => data.lastIndexOf(10) + 1 || data.lastIndexOf(13) + 1;
