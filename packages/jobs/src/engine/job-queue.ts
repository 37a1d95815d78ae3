import { defaultMaxDeliveryAttempts } from '@rserpool/pool-engine/internal';
import type { ReturnPattern } from './globs.ts';
import type { JobValues } from './command-template.ts';
import { LostJobs } from './lost-jobs.ts';
import type { Surroundings } from './lost-jobs.ts';

/** What a user of the pool wants done. */
export interface Job extends JobValues {
  /** For the shell. */
  readonly command: string;
  /** The command with a number for `{%}`, if it has that. */
  readonly commandAt?: ((slot: number) => string) | undefined;
  /** The command as stored logs may have it, where that differs: see `fullyQuoted`. */
  readonly fullyQuotedCommand?: string | undefined;
  /** If its group of values has blank lines: the job as stored logs may have it, with an empty value for each. */
  readonly withBlanks?: Pick<Job, 'command' | 'fullyQuotedCommand'> | undefined;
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
  /** It has lost too many machines, or only the machine is left that it must spare. */
  | 'gave-up'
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

/** Preemptions and drains are no losses, but a job that outlasts every machine must end some time. */
const maxInterruptions = 25;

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

/** What has gone wrong with a job: failures of its program or its machines, and how often it exceeded its limits. */
interface Troubles {
  failures: number;
  /** Attempts that a living machine has spoilt, as with a missing program. They have the same limit as losses. */
  machineFaults: number;
  interruptions: number;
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
  /** The job was lost although its machine lives, so it cannot have killed that. */
  readonly isBroken?: boolean;
  /** A job that was returned had run for a while: perhaps no machine stays long enough. */
  readonly wasCutShort?: boolean;
}

/** The machines of a run. */
export interface Machines extends Surroundings {
  /** The working machines that do not rest. */
  usable(): readonly number[];
}

/** For a job that is tied to one machine. Nothing is spared, and the clock is beyond the end of any pause. */
const noChoice: Machines = { usable: () => [], working: () => [], nowMs: () => Infinity, random: () => 0 };

/** Decides which job runs next, and what happens to it afterwards. */
export class JobQueue {
  readonly #options: QueueOptions;
  readonly #machines: Machines;
  readonly #lost: LostJobs<Job>;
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

  constructor(jobs: readonly Job[], options: QueueOptions, machines = noChoice) {
    this.#options = options;
    this.#machines = machines;
    this.#lost = new LostJobs(machines);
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

  /** How many waiting jobs have lost two machines or more. */
  get suspects(): number {
    return this.isHalted ? 0 : this.#again.filter((job) => this.#lost.isSuspect(job)).length;
  }

  lossesOf(job: Job): number {
    return this.#lost.lossesOf(job);
  }

  hasJobFor(machine: number): boolean {
    const choice = this.#choiceFor(machine);
    return choice === 'new' ? this.waiting > this.#again.length : choice !== 'none';
  }

  next(machine = 0): Job | undefined {
    const choice = this.#choiceFor(machine);
    if (choice === 'none') return undefined;
    if (this.#waiting.length === 0) [this.#waiting, this.#added] = [this.#added.reverse(), []];
    const job = choice === 'new' ? this.#waiting.pop() : this.#takeAgain(choice);
    if (job === undefined) return undefined;
    this.#counts.running++;
    this.#lost.onStart(job, machine);
    return job;
  }

  /** Gives out the jobs for which no machine but the spared one has appeared in time, so that they can end as 'gave-up'. */
  takeStranded(): readonly Job[] {
    const stranded = this.isHalted ? [] : this.#again.filter((job) => this.#lost.isStranded(job));
    this.#counts.running += stranded.length;
    return stranded.map((job) => this.#takeAgain(job));
  }

  limitsOf(job: Job): JobLimits {
    return { timeMs: this.#limitOf(job, 'time'), memoryBytes: this.#limitOf(job, 'memory') };
  }

  /** Each job that {@link next} has given out must end here once. */
  ended(job: Job, outcome: Outcome, scene: Scene = { machine: 0, isSuspect: false }): Verdict {
    this.#counts.running--;
    this.#lost.onEnd(job);
    if (outcome === 'succeeded') {
      this.#counts.succeeded++;
      this.#forget(job);
      return 'accepted';
    }
    if (this.#mayRunAgain(job, outcome, scene)) {
      if (outcome !== 'returned') this.#counts.repeated++;
      this.#again.push(job);
      return 'again';
    }
    this.#counts.failed++;
    this.#forget(job);
    return 'given-up';
  }

  #forget(job: Job): void {
    this.#troubles.delete(job);
    this.#lost.forget(job);
  }

  #takeAgain(job: Job): Job {
    this.#again.splice(this.#again.indexOf(job), 1);
    return job;
  }

  /** What a machine gets next: a job that has come back, one that has not run yet, or none. */
  #choiceFor(machine: number): Job | 'new' | 'none' {
    if (this.isHalted || this.#lost.isOccupied(machine)) return 'none';
    if (this.#again.length === 0) return 'new';
    const usable = this.#machines.usable();
    const fitting = this.#again.filter((job) => this.#fits(job, machine, usable));
    const harmless = fitting.find((job) => !this.#lost.has(job));
    const lost = fitting.filter((job) => this.#lost.has(job));
    // A lost job may take the last machine with it, so all other jobs go first there.
    const hasOthers = harmless !== undefined || this.waiting > this.#again.length;
    if (lost[0] === undefined || (hasOthers && this.#lost.isLastMachine(machine))) return harmless ?? 'new';
    if (this.#lost.isIdle(machine)) return lost[0];
    const mayUse = (job: Job, other: number): boolean =>
      usable.includes(other) && this.#fits(job, other, usable);
    return this.#lost.reserve(machine, lost, mayUse) ? 'none' : (harmless ?? 'new');
  }

  /** A job waits for a machine that it has had less trouble with, if there is one that it may use. */
  #fits(job: Job, machine: number, usable: readonly number[]): boolean {
    if (this.#lost.isPausing(job) || this.#lost.spares(job, machine)) return false;
    const dislike = (id: number): number => this.#troubles.get(job)?.dislikes.get(id) ?? 0;
    return usable.every((other) => dislike(machine) <= dislike(other) || this.#lost.spares(job, other));
  }

  #mayRunAgain(
    job: Job,
    outcome: Exclude<Outcome, 'succeeded'>,
    { machine, isSuspect, isBroken = false, wasCutShort = false }: Scene,
  ): boolean {
    const troubles: Troubles = this.#troubles.get(job) ?? {
      failures: 0,
      machineFaults: 0,
      interruptions: 0,
      time: 0,
      memory: 0,
      dislikes: new Map(),
    };
    this.#troubles.set(job, troubles);
    const { dislikes } = troubles;
    switch (outcome) {
      case 'returned':
        return !wasCutShort || ++troubles.interruptions < maxInterruptions;
      case 'gave-up':
        return false;
      case 'lost':
        dislikes.set(machine, isSuspect ? 2 : 1);
        if (isBroken) return ++troubles.machineFaults < defaultMaxDeliveryAttempts;
        return this.#lost.onLoss(job, machine);
      case 'failed': {
        dislikes.set(machine, isSuspect ? 2 : 1);
        const isFree = isSuspect && this.#machines.usable().some((other) => dislikes.get(other) !== 2);
        return (
          (isFree && ++troubles.machineFaults < defaultMaxDeliveryAttempts) ||
          ++troubles.failures < this.#options.retries
        );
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
