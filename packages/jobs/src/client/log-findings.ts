import type { Finding } from './job-history.ts';

/** Counts what a run does with the jobs that its log has, and says it. */
export class LogFindings {
  readonly #log: string;
  readonly #tell: (text: string) => void;
  /** Those that are not told yet, with the first of each kind as an example. */
  readonly #counts = new Map<Finding['kind'], { count: number; readonly what: string }>();
  readonly #told = new Set<Finding['kind']>();

  constructor(log: string, tell: (text: string) => void) {
    this.#log = log;
    this.#tell = tell;
  }

  add(finding: Finding): void {
    const entry = this.#counts.get(finding.kind) ?? {
      count: 0,
      what: ('what' in finding && finding.what) || '',
    };
    entry.count++;
    this.#counts.set(finding.kind, entry);
  }

  tell(changeAdvice?: string): void {
    for (const [kind, { count, what }] of this.#counts) {
      const jobs = `${count}${this.#told.has(kind) ? ' more' : ''} ${count === 1 ? 'job' : 'jobs'}`;
      const [are, run, them, they] =
        count === 1 ? ['is', 'runs', 'it', 'it'] : ['are', 'run', 'them', 'they'];
      const skipped = `${jobs} ${are} skipped, because ${this.#log} has ${them} as`;
      const again = `${jobs} of ${this.#log} ${run} again, because`;
      const example = `${count === 1 ? '' : 'for example '}${printable(what)}`;
      this.#tell(
        {
          done: `${skipped} done`,
          unchecked: `${skipped} done; it does not say which files and variables ${they} had, so delete lines to repeat their jobs`,
          failed: `${skipped} failed; without --resume, failed jobs run again`,
          missing: `${again} a result is missing: ${example}`,
          overwritten: `${again} a result has been emptied, or replaced by another command: ${example}`,
          changed: `${again} something that is sent has changed: ${example}`,
          revoked: `${again} a later attempt has not succeeded`,
        }[kind],
      );
      if (kind === 'changed' && changeAdvice !== undefined) this.#tell(changeAdvice);
      this.#told.add(kind);
    }
    this.#counts.clear();
  }
}

export const printable = (text: string): string => text.slice(0, 200).replace(/\p{Cc}/gu, '?');
