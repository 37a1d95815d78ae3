import { Draw } from '@rserpool/testkit';
import { WorldViolation } from '@rserpool/virtual-network';
import type { VirtualProcess, VirtualProcesses } from '../virtual-processes.ts';
import { Job } from './job.ts';
import type { JobOrder } from './job.ts';

/** Is in every state, input, step result and answer. Nobody but the session's owner may read it. */
export const privateText = 'private';

/**
 * - `disturbed`: processes, connections and the store fail.
 * - `settling`: no new fault begins.
 * - `calm`: everything works, but users still stop and abandon calls.
 */
type Phase = 'disturbed' | 'settling' | 'calm';

/** What a world knows, and none of its processes. */
export class Books {
  readonly processes: VirtualProcesses;
  /** It never fails. Its timers are those of the store, the network and the faults. */
  readonly world: VirtualProcess;
  readonly draw: Draw;
  readonly counts: Record<string, number> = {};
  readonly trace: ((text: string) => void) | undefined;
  readonly jobs: Job[] = [];
  /** Large states and results need `#call/` and `#journal/` entries. */
  readonly paddingBytes: { readonly state: number; readonly result: number };
  phase: Phase = 'calm';
  /** Without them, only users disturb the world. */
  hasFaults = true;
  /** Gets the warnings and errors of all processes. */
  onLog: ((event: string, details: object | undefined) => void) | undefined;
  /** The label of the last deletion whose handler has returned. */
  lastDeletion = '';
  /** The first. It is kept here, since the library catches what a handler throws. */
  failure: Error | undefined;

  constructor(processes: VirtualProcesses, print: ((line: string) => void) | undefined) {
    this.processes = processes;
    this.world = processes.spawn();
    this.draw = new Draw(processes.clock.randomStream('named'));
    this.paddingBytes = { state: this.draw.oneOf(0, 0, 15_000), result: this.draw.oneOf(0, 0, 5_000) };
    this.trace = print && ((text) => print(`${this.nowMs.toFixed(3)} ${text}`));
  }

  get nowMs(): number {
    return this.processes.clock.nowMs;
  }

  /** Whether a fault with this probability happens now. */
  strikes(probability: number): boolean {
    return this.hasFaults && this.phase === 'disturbed' && this.draw.chance(probability);
  }

  count(name: string): number {
    return (this.counts[name] = (this.counts[name] ?? 0) + 1);
  }

  fail(thrown: unknown): void {
    this.failure ??= thrown instanceof Error ? thrown : new Error(String(thrown));
  }

  violation(invariant: string, job: Job | undefined, what: string): void {
    this.fail(new WorldViolation(invariant, job ? `job ${job.id}: ${what}` : what, this.processes.clock));
  }

  newJob(order: JobOrder): Job {
    const job = new Job(this.jobs.length, order);
    this.jobs.push(job);
    this.count('jobs');
    return job;
  }

  /** @param text has a job's label */
  jobIn(text: string): Job {
    const job = this.jobs[Number(/private job (\d+)/.exec(text)?.[1])];
    if (job === undefined) throw new RangeError(`no job is named in ${text}`);
    return job;
  }

  /** For the options of a process. */
  logOf(name: string): (level: string, event: string, details?: object) => void {
    return (level, event, details) => {
      if (level !== 'warn' && level !== 'error') return;
      this.trace?.(`${name} logs ${event} ${JSON.stringify(details)}`);
      this.onLog?.(event, details);
    };
  }
}
