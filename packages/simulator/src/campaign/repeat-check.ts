import type { Results } from '../statistics.ts';
import { toJson } from './task.ts';
import type { Runner, Task } from './task.ts';

/** A run that has been made. */
export interface MadeRun {
  readonly task: Task;
  readonly results: Results;
  readonly hasRealTimer?: boolean;
}

/**
 * - `same`: the repetitions gave the same results.
 * - `changed`: one gave other results, twice the same, or failed. So the policy reads something that has changed.
 * - `random`: one gave other results each time.
 */
export type Repeatability = 'same' | 'changed' | 'random';

/** A hidden input may matter only at some points, but a large campaign must not be made twice. */
const mostRepeatedPoints = 8;

/**
 * Which runs of one policy and one earlier campaign to repeat: the first of each point, and the last of all, since an input may have
 * changed while that campaign was running.
 * @param runs in the order in which they were made
 */
export function sampleOf(runs: readonly MadeRun[]): MadeRun[] {
  const firsts = new Map<object, MadeRun>();
  for (const run of runs) if (!firsts.has(run.task.scenario)) firsts.set(run.task.scenario, run);
  const all = [...firsts.values()];
  const count = Math.min(all.length, mostRepeatedPoints);
  const spread = Array.from(
    { length: count },
    (_, index) => all[Math.floor((index * all.length) / count)] ?? [],
  );
  return [...new Set([...spread.flat(), ...runs.slice(-1)])];
}

/** Makes runs again and compares. No key can cover a settings file, a variable, a package, `Math.random()` or the clock; this does. */
export async function repeatRuns(
  runs: readonly MadeRun[],
  runner: Runner,
  signal: AbortSignal | undefined,
): Promise<Repeatability> {
  const repeat = async (some: readonly MadeRun[]): Promise<(string | undefined)[]> => {
    const texts: (string | undefined)[] = [];
    await runner(
      some.map(({ task }) => task),
      (index, ending) => (texts[index] = 'failure' in ending ? undefined : toJson(ending.results)),
      signal,
    );
    return texts;
  };
  const texts = await repeat(runs);
  const other = runs.findIndex(({ results }, index) => toJson(results) !== texts[index]);
  if (other < 0) return 'same';
  if (texts[other] === undefined) return 'changed';
  const [again] = await repeat(runs.slice(other, other + 1));
  return again === texts[other] ? 'changed' : 'random';
}
