import { backOffMs } from '@rserpool/pool-engine';

/** Failures in a row before a machine can be suspected. */
const leastStreak = 3;
/** Many programs fail for some values, as grep does. A machine is suspected when its streak would be less likely than this at the others. */
const chance = 0.001;
/** A suspected machine gets no job for this time. It doubles whenever the machine fails again. */
const restMs = { min: 1_000, max: 300_000 };

/** A machine whose disk was full is asked for no further slot for this time, in which other jobs there may end. */
const crowdedMs = 2_000;

/** A run remembers this many machines that have left the pool, in case they return. */
const maxAbsent = 256;

/** What a run knows of an element. */
export interface Machine {
  readonly id: number;
  /** Sessions that run jobs there. */
  sessions: number;
  /** As far as it has told. */
  slots: number;
  /** With more jobs of this run at once, its disk was full. */
  jobsThatFit: number;
  /** A session is on its way there, or waits for a slot. */
  isAsked: boolean;
  /** Why it takes no jobs. */
  obstacle?: { readonly text: string; readonly isRefusal: boolean } | undefined;
  askAtMs: number;
  restsUntilMs: number;
  rests: number;
  succeeded: number;
  failed: number;
  streak: number;
}

/** Tells machines that are broken from jobs that are. A machine that fails at once would otherwise get most of the jobs. */
export class MachineHealth {
  readonly #machines = new Map<number, Machine>();
  #members = new Set<number>();
  /** Machines that are neither in the pool nor in use, in the order in which they left. */
  readonly #absent = new Set<number>();

  get(id: number): Machine {
    const machine = this.#machines.get(id) ?? {
      id,
      sessions: 0,
      slots: Infinity,
      jobsThatFit: Infinity,
      isAsked: false,
      askAtMs: 0,
      restsUntilMs: 0,
      rests: 0,
      succeeded: 0,
      failed: 0,
      streak: 0,
    };
    this.#machines.set(id, machine);
    return machine;
  }

  /** @param ids the members of the pool */
  setMembers(ids: readonly number[]): void {
    this.#members = new Set(ids.map((id) => this.get(id).id));
  }

  /** Forgets the machines that left longest ago, since a run that reads a pipe can outlast any number of them. @returns their identifiers */
  forgetAbsent(): readonly number[] {
    for (const { id, sessions, isAsked } of this.#machines.values()) {
      if (this.#members.has(id) || sessions > 0 || isAsked) this.#absent.delete(id);
      else this.#absent.add(id);
    }
    const forgotten = [...this.#absent].slice(0, -maxAbsent);
    for (const id of forgotten) {
      this.#absent.delete(id);
      this.#machines.delete(id);
    }
    return forgotten;
  }

  get present(): readonly Machine[] {
    return [...this.#machines.values()].filter(({ id, sessions }) => sessions > 0 || this.#members.has(id));
  }

  /** Those that can be reached, and accept the run's jobs. */
  get working(): readonly Machine[] {
    return this.present.filter(({ obstacle }) => obstacle === undefined);
  }

  /** Those that could take a job, now or when they have a slot. */
  usable(nowMs: number): readonly Machine[] {
    return this.working.filter((machine) => !this.isResting(machine, nowMs));
  }

  /** A rest ends early when no better machine is left. */
  isResting(machine: Machine, nowMs: number): boolean {
    return nowMs < machine.restsUntilMs && this.#betterThan(machine).length > 0;
  }

  succeeded(machine: Machine): void {
    machine.succeeded++;
    machine.streak = machine.rests = machine.restsUntilMs = 0;
  }

  /**
   * Its disk was full, with several jobs on it.
   * @returns false if that was for jobs of other runs, so that fewer of this one would not help
   */
  crowded(machine: Machine, jobsThatFit: number, nowMs: number): boolean {
    machine.askAtMs = nowMs + crowdedMs;
    if (jobsThatFit === 0) return false;
    machine.jobsThatFit = Math.min(machine.jobsThatFit, jobsThatFit);
    return true;
  }

  /**
   * @param hasBegun false if the program was not found, or its set-up has failed
   * @returns whether the machine is probably to blame
   */
  failed(machine: Machine, hasBegun: boolean, nowMs: number): boolean {
    machine.failed++;
    machine.streak++;
    const others = this.#betterThan(machine);
    const sum = (count: 'failed' | 'succeeded' | 'sessions'): number =>
      others.reduce((all, other) => all + other[count], 0);
    const failureRate = sum('failed') / (sum('failed') + sum('succeeded') + 1);
    const standsOut =
      others.length > 0 && machine.streak >= leastStreak && failureRate ** machine.streak < chance;
    if (standsOut && nowMs >= machine.restsUntilMs)
      machine.restsUntilMs = nowMs + backOffMs(restMs, machine.rests++);
    return (standsOut && sum('succeeded') + sum('sessions') > 0) || (!hasBegun && machine.succeeded === 0);
  }

  #betterThan(machine: Machine): readonly Machine[] {
    return this.present.filter(
      (other) =>
        other !== machine &&
        other.obstacle === undefined &&
        other.rests === 0 &&
        (other.succeeded > 0 || other.streak < leastStreak),
    );
  }
}
