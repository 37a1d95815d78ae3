import type { Host, Timer } from '@rserpool/pool';
import type { Job } from './job.ts';

/** A job of a workload. */
export interface Arrival {
  /** Since the user has started. */
  readonly atMs: number;
  readonly calculations: number;
}

export interface QueuedJob extends Job {
  /** By the host's clock. */
  readonly arrivedAtMs: number;
}

export interface JobQueueHandler {
  onArrival?(job: QueuedJob): void;
  /** Call `next` when this job is completed. */
  onTurn(job: QueuedJob): void;
  /** The workload has ended, and all its jobs are completed. */
  onEnd?(): void;
}

/** An endless workload, from the time until each job and its size. */
export function* arrivalsOf(intervalMs: () => number, calculations: () => number): Generator<Arrival> {
  for (let atMs = intervalMs(); ; atMs += intervalMs()) yield { atMs, calculations: calculations() };
}

/** The papers' user: jobs arrive whether it is busy or not, and wait until those before them are completed. */
export class JobQueue {
  readonly #host: Host;
  readonly #arrivals: Iterator<Arrival, unknown>;
  readonly #handler: JobQueueHandler;
  readonly #startedAtMs: number;
  /** The first one is in work. */
  readonly #jobs: QueuedJob[] = [];
  #lastJobId = 0;
  /** Undefined after the last arrival. */
  #timer: Timer | undefined;

  constructor(host: Host, arrivals: Iterable<Arrival>, handler: JobQueueHandler) {
    this.#host = host;
    this.#arrivals = arrivals[Symbol.iterator]();
    this.#handler = handler;
    this.#startedAtMs = host.nowMs();
    this.#timer = host.setTimer(0, () => {
      this.#awaitArrival();
      this.#beginFirst();
    });
  }

  next(): void {
    this.#jobs.shift();
    this.#beginFirst();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #beginFirst(): void {
    const job = this.#jobs[0];
    if (job !== undefined) this.#handler.onTurn(job);
    else if (this.#timer === undefined) this.#handler.onEnd?.();
  }

  #awaitArrival(): void {
    const next = this.#arrivals.next();
    this.#timer = undefined;
    if (next.done === true) return;
    const job = {
      jobId: ++this.#lastJobId,
      calculations: Math.max(1, Math.round(next.value.calculations)),
      // The planned time, so that a late timer counts as waiting.
      arrivedAtMs: this.#startedAtMs + next.value.atMs,
    };
    this.#timer = this.#host.setTimer(Math.max(0, job.arrivedAtMs - this.#host.nowMs()), () => {
      this.#awaitArrival();
      this.#handler.onArrival?.(job);
      if (this.#jobs.push(job) === 1) this.#beginFirst();
    });
  }
}
