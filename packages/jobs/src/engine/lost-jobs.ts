import { defaultMaxDeliveryAttempts, otherServerTimeoutMs, PoisonRule } from '@rserpool/pool-engine/internal';

/** What the placement of lost jobs needs from its run. */
export interface Surroundings {
  /** The machines that are in the pool, can be reached, and accept the run's jobs. They may be busy. */
  working(): readonly number[];
  nowMs(): number;
  /** From 0 to 1. */
  random(): number;
}

/** A job that has lost a machine, and is not over. */
interface LostJob {
  readonly rule: PoisonRule;
  readonly pauseEndsAtMs: number;
  /** The machine that takes no further jobs, so that this one can run there alone. */
  reserved: number | undefined;
  /** Since when the spared machine has been the only one that works. */
  strandedAtMs: number | undefined;
}

/**
 * Says where and when a job may run that has lost a machine. It runs alone there, so that a further loss blames no neighbour. Its
 * {@link PoisonRule} adds pauses and the spared machine.
 *
 * Other machines may be busy for hours. So the time limit for finding one runs only while there is none but the spared one.
 */
export class LostJobs<Job> {
  readonly #around: Surroundings;
  readonly #jobs = new Map<Job, LostJob>();
  /** Where each running job is, also one that was never lost. */
  readonly #places = new Map<Job, number>();
  /** The running jobs of each machine that has any. */
  readonly #running = new Map<number, Set<Job>>();

  constructor(around: Surroundings) {
    this.#around = around;
  }

  has(job: Job): boolean {
    return this.#jobs.has(job);
  }

  isSuspect(job: Job): boolean {
    return this.#jobs.get(job)?.rule.isSuspect === true;
  }

  lossesOf(job: Job): number {
    return this.#jobs.get(job)?.rule.recent ?? 0;
  }

  /** @returns whether the job may run again */
  onLoss(job: Job, machine: number): boolean {
    const around = this.#around;
    const options = { maxDeliveryAttempts: defaultMaxDeliveryAttempts, random: () => around.random() };
    const rule = this.#jobs.get(job)?.rule ?? new PoisonRule(options);
    const pauseMs = rule.onLoss({ servers: { lostId: machine, runningIds: new Set(around.working()) } });
    const pauseEndsAtMs = around.nowMs() + pauseMs;
    this.#jobs.set(job, { rule, pauseEndsAtMs, reserved: undefined, strandedAtMs: undefined });
    return !rule.isExhausted;
  }

  onStart(job: Job, machine: number): void {
    this.#places.set(job, machine);
    this.#running.set(machine, (this.#running.get(machine) ?? new Set<Job>()).add(job));
    const started = this.#jobs.get(job);
    if (started === undefined) return;
    started.strandedAtMs = undefined;
    for (const lost of this.#jobs.values())
      if (lost === started || lost.reserved === machine) lost.reserved = undefined;
  }

  /** An attempt has ended. */
  onEnd(job: Job): void {
    const machine = this.#places.get(job);
    if (machine === undefined) return;
    this.#places.delete(job);
    const jobs = this.#running.get(machine);
    if (jobs?.delete(job) === true && jobs.size === 0) this.#running.delete(machine);
  }

  forget(job: Job): void {
    this.#jobs.delete(job);
  }

  isIdle(machine: number): boolean {
    return !this.#running.has(machine);
  }

  /** Whether a lost job runs there, which leaves no room for any other. */
  isOccupied(machine: number): boolean {
    if (this.#jobs.size === 0) return false;
    const [job] = this.#running.get(machine) ?? [];
    return job !== undefined && this.#jobs.has(job);
  }

  isPausing(job: Job): boolean {
    return this.#around.nowMs() < (this.#jobs.get(job)?.pauseEndsAtMs ?? -Infinity);
  }

  /** A machine that was out of reach for a moment is still spared when it asks for a job. */
  spares(job: Job, machine: number): boolean {
    const rule = this.#jobs.get(job)?.rule;
    return rule?.isSuspect === true && rule.sparedOf([...this.#around.working(), machine]) === machine;
  }

  isLastMachine(machine: number): boolean {
    return this.#around.working().every((other) => other === machine);
  }

  /**
   * Keeps a busy machine free of further jobs for one of these, unless each has another machine.
   * @param mayUse whether a job can still use the machine that it has reserved
   * @returns whether the machine is reserved
   */
  reserve(machine: number, jobs: readonly Job[], mayUse: (job: Job, machine: number) => boolean): boolean {
    const reservationOf = (job: Job): number | undefined => this.#jobs.get(job)?.reserved;
    if (jobs.some((job) => reservationOf(job) === machine)) return true;
    for (const job of jobs) {
      const lost = this.#jobs.get(job);
      if (lost === undefined || (lost.reserved !== undefined && mayUse(job, lost.reserved))) continue;
      lost.reserved = machine;
      return true;
    }
    return false;
  }

  /** Whether a waiting job has had only its spared machine for too long. Call it several times a second. */
  isStranded(job: Job): boolean {
    const lost = this.#jobs.get(job);
    if (lost === undefined || this.isPausing(job)) return false;
    const [only, ...others] = this.#around.working();
    const nowMs = this.#around.nowMs();
    const hasOnlySpared = only !== undefined && others.length === 0 && this.spares(job, only);
    lost.strandedAtMs = hasOnlySpared ? (lost.strandedAtMs ?? nowMs) : undefined;
    return nowMs - (lost.strandedAtMs ?? nowMs) >= otherServerTimeoutMs;
  }
}
