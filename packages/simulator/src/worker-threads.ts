import { availableParallelism } from 'node:os';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { toJson } from './campaign/task.ts';
import type { Outcome, Runner, Task } from './campaign/task.ts';

/** Beside this file, also in bundles. */
export const workerFile = fileURLToPath(new URL('./simulation-worker.js', import.meta.url));

/** Saves a sixth of the time. */
export const youngGenerationMb = 192;

export function inThreads(workers = availableParallelism()): Runner {
  return async (tasks, onOutcome, signal) => {
    const threads = Array.from({ length: Math.min(workers, tasks.length) }, () => new SimulationThread());
    const endAll = () => Promise.all(threads.map((thread) => thread.end()));
    const onAbort = (): void => void endAll();
    signal?.addEventListener('abort', onAbort, { once: true });
    const waiting = tasks.entries();
    const work = async (thread: SimulationThread): Promise<void> => {
      for (const [index, task] of waiting) {
        signal?.throwIfAborted();
        onOutcome(
          index,
          await thread.run(task).catch((cause: unknown) => Promise.reject(failure(task, cause))),
        );
      }
    };
    try {
      await Promise.all(threads.map(work));
    } catch (error) {
      signal?.throwIfAborted(); // what the ended workers throw tells nobody anything
      throw error;
    } finally {
      signal?.removeEventListener('abort', onAbort);
      await endAll();
    }
  };
}

/** A thread that makes one run at a time. An exception in a run ends the thread. */
class SimulationThread {
  // A thread inherits the options of its process, and Node refuses to start one from a file under `--input-type`.
  readonly #worker = new Worker(`import(${JSON.stringify(pathToFileURL(workerFile))})`, {
    eval: true,
    resourceLimits: { maxYoungGenerationSizeMb: youngGenerationMb },
  });
  #running: { resolve(outcome: Outcome): void; reject(error: Error): void } | undefined;
  #ending: Error | undefined;

  constructor() {
    const onEnd = (error: Error): void => {
      this.#ending ??= error;
      this.#running?.reject(this.#ending);
    };
    this.#worker
      .on('message', (outcome: Outcome) => this.#running?.resolve(outcome))
      .on('error', onEnd)
      .on('exit', (code) => onEnd(new Error(`the thread has ended with exit code ${code}`)));
  }

  run(task: Task): Promise<Outcome> {
    return new Promise((resolve, reject) => {
      if (this.#ending !== undefined) throw this.#ending;
      this.#running = { resolve, reject };
      this.#worker.postMessage(task);
    });
  }

  end(): Promise<number> {
    return this.#worker.terminate();
  }
}

function failure({ scenario, seed }: Task, cause: unknown): Error {
  const text = cause instanceof Error ? cause.message : String(cause);
  return new Error(`${text}, in the run of ${toJson(scenario)} with seed ${seed}`, { cause });
}
