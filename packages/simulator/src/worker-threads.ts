import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { Piscina } from 'piscina';
import { toJson } from './campaign/task.ts';
import type { Outcome, Runner, Task } from './campaign/task.ts';

/** Beside this file, also in bundles. */
export const workerFile = fileURLToPath(new URL('./simulation-worker.js', import.meta.url));

/** Saves a sixth of the time. */
export const youngGenerationMb = 192;

export function inThreads(workers = availableParallelism()): Runner {
  return async (tasks, onOutcome, signal) => {
    const threads = Math.min(workers, tasks.length);
    const pool = new Piscina<Task, Outcome>({
      filename: workerFile,
      resourceLimits: { maxYoungGenerationSizeMb: youngGenerationMb },
      minThreads: threads,
      maxThreads: threads,
    });
    const end = (): void => void pool.destroy();
    signal?.addEventListener('abort', end, { once: true });
    const waiting = tasks.entries();
    const work = async (): Promise<void> => {
      for (const [index, task] of waiting) {
        signal?.throwIfAborted();
        onOutcome(
          index,
          await pool.run(task).catch((cause: unknown) => Promise.reject(failure(task, cause))),
        );
      }
    };
    try {
      await Promise.all(Array.from({ length: threads }, work));
    } catch (error) {
      signal?.throwIfAborted(); // what the ended workers throw tells nobody anything
      throw error;
    } finally {
      signal?.removeEventListener('abort', end);
      await pool.destroy();
    }
  };
}

function failure({ scenario, seed }: Task, cause: unknown): Error {
  const text = cause instanceof Error ? cause.message : String(cause);
  return new Error(`${text}, in the run of ${toJson(scenario)} with seed ${seed}`, { cause });
}
