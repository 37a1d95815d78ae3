import type { ReturnPattern } from './globs.ts';
import type { JobValues } from './command-template.ts';

/** What a user of the pool wants done. */
export interface Job extends JobValues {
  /** For the shell. */
  readonly command: string;
  /** The command with a number for `{%}`, if it has that. */
  readonly commandAt?: ((slot: number) => string) | undefined;
  /** The command as stored logs may have it, where that differs: see `fullyQuoted`. */
  readonly fullyQuotedCommand?: string | undefined;
  /** For its environment. */
  readonly variables?: Readonly<Record<string, string>> | undefined;
  /** What to print before each line of its output, instead of its values. */
  readonly tag?: string | undefined;
  /** The tag with a number for `{%}`, if it has that. */
  readonly tagAt?: ((slot: number) => string) | undefined;
  /** Files or folders to send, relative to the working directory. */
  readonly inputs: readonly string[];
  /** Files that the job leaves and the user gets. */
  readonly returns: readonly string[];
  /** Those of `returns` that have wildcards. */
  readonly patterns?: readonly ReturnPattern[] | undefined;
  /** A file that the job reads as its standard input, relative to the working directory. It is removed when the job is over. */
  readonly stdin?: string | undefined;
}

/** What a job may use. One that exceeds it runs again with twice as much, up to `largest`. */
export interface Limit {
  readonly first: number;
  readonly largest: number;
}

/** The limits of a job's next attempt. */
export interface JobLimits {
  readonly timeMs?: number | undefined;
  readonly memoryBytes?: number | undefined;
}

/** How an attempt at a job ended, and so whose fault it was. */
export type Outcome =
  | 'succeeded'
  /** The program's fault: its exit code, a signal, or a file that it did not leave. */
  | 'failed'
  /** It took more time or memory than allowed, and would do so again. */
  | 'exceeded-time'
  | 'exceeded-memory'
  /** Its machine or process died, or hung, or could not be reached any more. The job may be to blame, but seldom is. */
  | 'lost'
  /** Nobody's fault: the element left the pool in order, or did not take the job. */
  | 'returned';

export type Verdict =
  | 'accepted'
  /** It runs again, elsewhere if there is another machine. */
  | 'again'
  | 'given-up';

/** When to stop because too many jobs have failed (`--halt`). */
export interface HaltRule {
  /** What is too many: a number of jobs, or of percent. */
  readonly failures: number;
  readonly isPercent: boolean;
  /** End the jobs that run, instead of waiting for them. */
  readonly isNow: boolean;
  /** Counts other jobs than those that have failed. */
  readonly counts?: 'success' | 'done';
}

/** @param text as in GNU parallel: `soon,fail=10%` or `now,fail=1`; 1 and 2 are short for one failure */
export function parseHalt(text: string): HaltRule {
  if (text === 'never' || text === '0') return { failures: Infinity, isPercent: false, isNow: false };
  const long = { '1': 'soon,fail=1', '2': 'now,fail=1' }[text] ?? text;
  const [, when, what, count = '', percent] = /^(soon|now),(fail|success|done)=(\d+)(%?)$/.exec(long) ?? [];
  const rule = { failures: Number(count), isPercent: percent === '%', isNow: when === 'now' };
  if (rule.failures > 0) return what === 'success' || what === 'done' ? { ...rule, counts: what } : rule;
  throw new Error(
    `expected soon,fail=N or now,fail=N, also with success=, done= or a percentage, got '${text}'`,
  );
}

/** A job that was lost this often is no longer tried: perhaps it kills them. The same number as for calls. */
const maxLosses = 5;

export interface QueueOptions {
  /** How often a job may run whose program fails, as in GNU parallel: 1 is once. */
  readonly retries: number;
  readonly halt?: HaltRule | undefined;
  /** In milliseconds. */
  readonly time?: Limit | undefined;
  /** A job that exceeds the largest `time` has failed like any other, so that `retries` applies, as in GNU parallel. */
  readonly retriesTimeouts?: boolean | undefined;
  /** In bytes. */
  readonly memory?: Limit | undefined;
}

/** What has gone wrong with a job: failures of its program, losses of machines, and how often it exceeded its limits. */
interface Troubles {
  failures: number;
  losses: number;
  time: number;
  memory: number;
  /** The machines that it has tried: 1 if it went wrong there, 2 if that was probably the machine's fault. */
  readonly dislikes: Map<number, 1 | 2>;
}

/** Where an attempt has ended. */
export interface Scene {
  readonly machine: number;
  /** The machine is probably to blame, although it looks like the program's fault. */
  readonly isSuspect: boolean;
  /** A job that was returned had run for a while: perhaps no machine stays long enough. */
  readonly wasCutShort?: boolean;
}

/** Decides which job runs next, and what happens to it afterwards. */
export class JobQueue {
  readonly #options: QueueOptions;
  readonly #machines: () => readonly number[];
  /** The next one is taken from the end. */
  #waiting: Job[] = [];
  /** These come after them, in order. */
  #added: Job[];
  /** Jobs that were given out and came back: they run before all others. */
  readonly #again: Job[] = [];
  readonly #troubles = new Map<Job, Troubles>();
  readonly #counts = { total: 0, running: 0, succeeded: 0, failed: 0, repeated: 0 };
  /** Further jobs may be added. */
  isOpen = false;

  /** The number of all jobs, if that is known while further ones are added. */
  expected: number | undefined;

  /** @param machines those that could take a job */
  constructor(jobs: readonly Job[], options: QueueOptions, machines: () => readonly number[] = () => []) {
    this.#options = options;
    this.#machines = machines;
    this.#added = [...jobs];
    this.#counts.total = jobs.length;
  }

  get counts(): Readonly<Record<'total' | 'running' | 'succeeded' | 'failed' | 'repeated', number>> {
    return this.#counts;
  }

  get waiting(): number {
    return this.isHalted ? 0 : this.#added.length + this.#waiting.length + this.#again.length;
  }

  add(job: Job): void {
    this.#added.push(job);
    this.#counts.total++;
  }

  /** Too many jobs have failed, and no further one begins. */
  get isHalted(): boolean {
    if (this.#options.halt === undefined) return false;
    const { failures: most, isPercent, counts = 'fail' } = this.#options.halt;
    const { failed, succeeded, total } = this.#counts;
    const count = { fail: failed, success: succeeded, done: failed + succeeded }[counts];
    const all = this.isOpen ? (this.expected ?? Infinity) : total;
    return isPercent ? count >= 1 && 100 * count >= most * all : count >= most;
  }

  get isDone(): boolean {
    const mustWait = this.#counts.running > 0 && !(this.isHalted && this.#options.halt?.isNow === true);
    return this.waiting === 0 && !mustWait && (!this.isOpen || this.isHalted);
  }

  hasJobFor(machine: number): boolean {
    return this.waiting > this.#again.length || (!this.isHalted && this.#repeatFor(machine) >= 0);
  }

  next(machine = 0): Job | undefined {
    if (this.isHalted) return undefined;
    if (this.#waiting.length === 0) [this.#waiting, this.#added] = [this.#added.reverse(), []];
    const repeat = this.#repeatFor(machine);
    const job = repeat < 0 ? this.#waiting.pop() : this.#again.splice(repeat, 1)[0];
    if (job !== undefined) this.#counts.running++;
    return job;
  }

  limitsOf(job: Job): JobLimits {
    return { timeMs: this.#limitOf(job, 'time'), memoryBytes: this.#limitOf(job, 'memory') };
  }

  /** Each job that {@link next} has given out must end here once. */
  ended(job: Job, outcome: Outcome, scene: Scene = { machine: 0, isSuspect: false }): Verdict {
    this.#counts.running--;
    if (outcome === 'succeeded') {
      this.#counts.succeeded++;
      this.#troubles.delete(job);
      return 'accepted';
    }
    if (this.#mayRunAgain(job, outcome, scene)) {
      if (outcome !== 'returned') this.#counts.repeated++;
      this.#again.push(job);
      return 'again';
    }
    this.#counts.failed++;
    this.#troubles.delete(job);
    return 'given-up';
  }

  /** A job waits for a machine that it has had less trouble with, if there is one. */
  #repeatFor(machine: number): number {
    const machines = this.#again.length === 0 ? [] : this.#machines();
    return this.#again.findIndex((job) => {
      const dislike = (id: number): number => this.#troubles.get(job)?.dislikes.get(id) ?? 0;
      return machines.every((other) => dislike(machine) <= dislike(other));
    });
  }

  #mayRunAgain(
    job: Job,
    outcome: Exclude<Outcome, 'succeeded'>,
    { machine, isSuspect, wasCutShort = false }: Scene,
  ): boolean {
    const troubles: Troubles = this.#troubles.get(job) ?? {
      failures: 0,
      losses: 0,
      time: 0,
      memory: 0,
      dislikes: new Map(),
    };
    this.#troubles.set(job, troubles);
    const { dislikes } = troubles;
    switch (outcome) {
      case 'returned':
        return !wasCutShort || ++troubles.losses < maxLosses;
      case 'lost':
        dislikes.set(machine, isSuspect ? 2 : 1);
        return ++troubles.losses < maxLosses;
      case 'failed': {
        dislikes.set(machine, isSuspect ? 2 : 1);
        const isFree = isSuspect && this.#machines().some((other) => dislikes.get(other) !== 2);
        return (isFree && ++troubles.losses < maxLosses) || ++troubles.failures < this.#options.retries;
      }
      case 'exceeded-time':
        if (this.#grow(job, troubles, 'time')) return true;
        dislikes.set(machine, 1);
        return this.#options.retriesTimeouts === true && ++troubles.failures < this.#options.retries;
      case 'exceeded-memory':
        return this.#grow(job, troubles, 'memory');
    }
  }

  /** @returns false if the job already had the largest limit */
  #grow(job: Job, troubles: Troubles, resource: 'time' | 'memory'): boolean {
    const before = this.#limitOf(job, resource) ?? 0;
    troubles[resource]++;
    return (this.#limitOf(job, resource) ?? 0) > before;
  }

  #limitOf(job: Job, resource: 'time' | 'memory'): number | undefined {
    const limit = this.#options[resource];
    const doublings = this.#troubles.get(job)?.[resource] ?? 0;
    return limit && Math.min(limit.first * 2 ** doublings, limit.largest);
  }
}
