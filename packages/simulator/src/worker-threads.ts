import { availableParallelism } from 'node:os';
import { toJson } from './campaign/task.ts';
import type { Failure, Runner, Task } from './campaign/task.ts';
import { isPolicyFile } from './scenario.ts';
import { SimulationThread } from './simulation-thread.ts';

/** What becomes of a run whose virtual time stands still. */
export interface StallOptions {
  /** After this time a run of a custom policy fails. Other runs are only slow. */
  readonly stallTimeoutMs?: number;
  /** Called once for a run that has stood still for {@link stallNoticeMs}. */
  readonly onStall?: (task: Task) => void;
}

export const stallNoticeMs = 10_000;

/**
 * Each run of a policy file gets a new thread: nothing else resets the variables of all files and packages that it imports. After a
 * failure the scenario's other seeds fail without being run, since each could loop until the timeout.
 */
export function inThreads(
  workers = availableParallelism(),
  { stallTimeoutMs = Infinity, onStall }: StallOptions = {},
): Runner {
  return async (tasks, onOutcome, signal) => {
    const threads = new Set<SimulationThread>();
    const failures = new Map<string, Failure>();
    let isOver = false;
    const end = (thread: SimulationThread): Promise<void> => {
      threads.delete(thread);
      return thread.end();
    };
    const endAll = (): Promise<unknown> => {
      isOver = true;
      return Promise.all([...threads].map(end));
    };
    const onAbort = (): void => void endAll();
    const waiting = tasks.entries();
    const work = async (): Promise<void> => {
      let shared: SimulationThread | undefined;
      for (const [index, task] of waiting) {
        const point = toJson(task.scenario);
        const known = failures.get(point);
        if (known !== undefined) {
          onOutcome(index, known);
          continue;
        }
        if (hasEnded()) return;
        const isCustom = isPolicyFile(task.scenario.policy);
        const thread = isCustom ? new SimulationThread() : (shared ??= new SimulationThread());
        threads.add(thread);
        const ending = await thread.run(task, (forMs) => {
          if (isCustom && forMs >= stallTimeoutMs) thread.fail(stallFailure(forMs));
          else if (forMs === stallNoticeMs) onStall?.(task);
        });
        if (hasEnded()) return; // what an ended thread reports tells nobody anything
        if ('failure' in ending) failures.set(point, ending);
        onOutcome(index, ending);
        if (!isCustom && !('failure' in ending)) continue;
        if (thread === shared) shared = undefined;
        await end(thread);
      }
    };
    const hasEnded = (): boolean => isOver;
    signal?.throwIfAborted();
    signal?.addEventListener('abort', onAbort, { once: true });
    try {
      await Promise.all(Array.from({ length: Math.min(workers, tasks.length) }, work));
      signal?.throwIfAborted();
    } finally {
      signal?.removeEventListener('abort', onAbort);
      await endAll();
    }
  };
}

function stallFailure(forMs: number): Failure {
  const advice = 'the policy loops for ever, or needs a longer --stall-timeout';
  return { failure: `virtual time has stood still for ${forMs / 1_000} s: ${advice}`, stack: '' };
}
