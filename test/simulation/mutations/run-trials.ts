import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Subprocess } from '@rserpool/runtime/subprocess';
import ts from 'typescript';
import { mutate } from './mutation.ts';
import type { MutationSuite } from './suites.ts';
import type { Mutation } from './mutation.ts';

const packages = new URL('../../../packages/', import.meta.url);
const program = fileURLToPath(new URL('try-mutation.mjs', import.meta.url));

/** What the world of one seed came to. */
export interface Trial {
  readonly seed: number;
  /** The one that was violated; empty when none was. */
  readonly invariant: string;
  /** The violation or exception; empty when the world held. */
  readonly what: string;
}

/** What a child process came to. */
export interface Trials {
  /** One for each seed that it got to. */
  readonly trials: readonly Trial[];
  /** It was killed, since the time was over. */
  readonly timedOut: boolean;
}

export interface TrialOptions {
  /** Undefined: the engines as they are, and all seeds are tried. */
  readonly mutation: Mutation | undefined;
  readonly seeds: readonly number[];
  /** Of CPU time. */
  readonly limitMs: number;
}

/**
 * Runs worlds, one after the other, in a child process whose engines have a mutation, until an invariant catches it.
 * @throws Error when the mutation does not fit the source, and when the child fails otherwise than by a violation
 */
export async function runTrials(
  suite: MutationSuite,
  { mutation, seeds, limitMs }: TrialOptions,
): Promise<Trials> {
  const { worlds, length } = suite;
  const module = mutation && mutatedModule(mutation.package ?? suite.package, mutation);
  // CPU time, because a trial at the lowest priority may wait for a core for most of an hour. The kernel sends SIGKILL at the limit.
  const withLimit = ['sh', '-c', `ulimit -t ${Math.ceil(limitMs / 1_000)} && exec "$@"`, 'sh'];
  const child = new Subprocess([
    ...withLimit,
    process.execPath,
    program,
    JSON.stringify({ module, worlds, length, seeds }),
  ]);
  const { code, signal } = await child.ended;
  const timedOut = signal === 'SIGKILL';
  const lines = child.stdout.items.filter((line) => line.endsWith('}')); // a kill can cut the last one short
  if (code === 0 || timedOut) return { trials: lines.map(parseTrial), timedOut };
  const what = mutation?.name ?? 'without mutation';
  throw new Error(
    `${what}: the child ended with ${code ?? signal ?? 'nothing'}: ${child.stderr.items.join('\n')}`,
  );
}

/** Does something for all items, at most `workers` at a time. */
export async function inParallel<T>(
  items: Iterable<T>,
  workers: number,
  act: (item: T) => Promise<void>,
): Promise<void> {
  const iterator = items[Symbol.iterator]();
  const work = async (): Promise<void> => {
    for (let next = iterator.next(); next.done !== true; next = iterator.next()) await act(next.value);
  };
  await Promise.all(Array.from({ length: workers }, work));
}

/** The compiled module that the mutated source is loaded in place of. */
function mutatedModule(of: string, mutation: Mutation): { readonly url: string; readonly source: string } {
  const source = readFileSync(new URL(`${of}/src/${mutation.file}`, packages), 'utf8');
  const isLoadedFromSource = of === 'sara' || of === 'rpc';
  const { outputText } = ts.transpileModule(mutate(source, mutation), {
    compilerOptions: {
      target: ts.ScriptTarget.ES2023,
      module: ts.ModuleKind.ESNext,
      verbatimModuleSyntax: true,
      rewriteRelativeImportExtensions: !isLoadedFromSource,
    },
  });
  const loaded = isLoadedFromSource
    ? `src/${mutation.file}`
    : `dist/${mutation.file.replace(/\.ts$/, '.js')}`;
  return {
    url: new URL(`${of}/${loaded}`, packages).href,
    source: outputText,
  };
}

/** One per line; what was cut off when the child was killed is left out. */
function parseTrial(line: string): Trial {
  const trial: unknown = JSON.parse(line);
  if (!isTrial(trial)) throw new Error(`expected a trial, got ${line}`);
  return trial;
}

function isTrial(value: unknown): value is Trial {
  if (typeof value !== 'object' || value === null) return false;
  const { seed, invariant, what }: Partial<Record<keyof Trial, unknown>> = value;
  return typeof seed === 'number' && typeof invariant === 'string' && typeof what === 'string';
}
