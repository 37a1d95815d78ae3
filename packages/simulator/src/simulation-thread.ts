import { fileURLToPath, pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { failureOf } from './campaign/failure.ts';
import type { Failure, Outcome, Task } from './campaign/task.ts';

/** Beside this file, also in bundles. */
export const workerFile = fileURLToPath(new URL('./simulation-worker.js', import.meta.url));

/** Saves a sixth of the time. */
const youngGenerationMb = 192;
const watchIntervalMs = 250;

/** A thread that makes one run at a time. After a failure it is of no further use. */
export class SimulationThread {
  /** The thread counts here while virtual time advances: a run sends no message before it ends. -1 while it reads a workload, which is no stall. */
  readonly #steps = new Int32Array(new SharedArrayBuffer(4));
  // A thread inherits the options of its process, and Node refuses to start one from a file under `--input-type`.
  readonly #worker = new Worker(`import(${JSON.stringify(pathToFileURL(workerFile))})`, {
    eval: true,
    workerData: this.#steps,
    resourceLimits: { maxYoungGenerationSizeMb: youngGenerationMb },
  });
  #onEnding: ((ending: Outcome | Failure) => void) | undefined;
  #failure: Failure | undefined;

  constructor() {
    this.#worker
      .on('message', (ending: Outcome | Failure) => this.#onEnding?.(ending))
      .on('error', (error) => this.fail(failureOf(error)))
      .on('exit', (code) => this.fail({ failure: `its thread has exited with code ${code}`, stack: '' }));
  }

  /** @param onStalled is told again and again for how long virtual time has stood still */
  async run(task: Task, onStalled: (forMs: number) => void): Promise<Outcome | Failure> {
    if (this.#failure !== undefined) return this.#failure;
    let [steps, stalledMs] = [0, 0];
    // Counted in turns of the timer, so that a suspended process does not look stalled when it wakes.
    const watch = setInterval(() => {
      const before = steps;
      steps = Atomics.load(this.#steps, 0);
      stalledMs = steps === before && steps >= 0 ? stalledMs + watchIntervalMs : 0;
      if (stalledMs > 0) onStalled(stalledMs);
    }, watchIntervalMs);
    try {
      return await new Promise((resolve) => {
        this.#onEnding = resolve;
        this.#worker.postMessage(task);
      });
    } finally {
      clearInterval(watch);
    }
  }

  /** Ends the present run with this result. */
  fail(failure: Failure): void {
    this.#failure ??= failure;
    this.#onEnding?.(this.#failure);
  }

  async end(): Promise<void> {
    await this.#worker.terminate();
  }
}
