import { readFileSync, writeFileSync } from 'node:fs';
import type { MutationSuite } from './suites.ts';
import { inParallel, runTrials } from './run-trials.ts';

export interface SuiteRun {
  /** Write the seeds that caught the mutations into seeds.json. */
  readonly save: boolean;
  /** Names of mutations; empty for all. */
  readonly only: readonly string[];
  readonly workers: number;
}

/** By worlds and mutation, the seed to try first. Only a shortcut: a stale or missing one costs time. */
type Seeds = Record<string, Record<string, number | undefined>>;
const seedsFile = new URL('seeds.json', import.meta.url);

/** For all worlds of one mutation: far more than they take. */
const limitMs = 600_000;

/** Tries mutations on the built packages. @returns what is wrong: above all, those that survive */
export async function runSuite(suite: MutationSuite, run: SuiteRun): Promise<readonly string[]> {
  const saved = JSON.parse(readFileSync(seedsFile, 'utf8')) as Seeds;
  const known = saved[suite.worlds] ?? {};
  const wanted = suite.mutations.filter(({ name }) => run.only.length === 0 || run.only.includes(name));
  const allSeeds = Array.from({ length: suite.seeds }, (_, index) => index + 1);
  const caught = new Map<string, number>();
  const problems: string[] = [];
  await inParallel(wanted, run.workers, async (mutation) => {
    const { name, broken, file } = mutation;
    const seeds = [...new Set([known[name] ?? 1, ...allSeeds])];
    const { trials, timedOut } = await runTrials(suite, { mutation, seeds, limitMs });
    const last = trials.at(-1);
    if (last !== undefined && last.invariant !== '') {
      caught.set(name, last.seed);
      console.log(`${name}: caught by ${last.invariant}, seed ${last.seed}, try ${trials.length}`);
      return;
    }
    const how = timedOut ? `did not end in ${limitMs} ms of CPU time` : 'survived';
    const thrown = trials.find(({ what }) => what !== '')?.what ?? '';
    problems.push(`${name} ${how}: ${broken} (${file}; ${trials.length} worlds) ${thrown}`);
  });
  problems.push(...(await failuresWithoutMutation(suite, [...new Set(caught.values())])));
  if (run.save) {
    saved[suite.worlds] = Object.fromEntries(
      suite.mutations.map(({ name }) => [name, caught.get(name) ?? known[name]]),
    );
    writeFileSync(seedsFile, `${JSON.stringify(saved, undefined, 2)}\n`);
  }
  return problems;
}

/** The control: a world that fails anyway proves nothing about a mutation. */
async function failuresWithoutMutation(suite: MutationSuite, seeds: readonly number[]): Promise<string[]> {
  const { trials, timedOut } = await runTrials(suite, { mutation: undefined, seeds, limitMs });
  const failures = trials.filter(({ what }) => what !== '').map(({ seed, what }) => `seed ${seed}: ${what}`);
  if (timedOut) failures.push(`no end in ${limitMs} ms`);
  return failures.map((failure) => `without any mutation, ${failure}`);
}
