import { copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { readPolicySource } from '@rserpool/services/calcapp';
import { isPolicyFile } from '../scenario.ts';
import type { PolicyFile, Workload } from '../scenario.ts';
import { workerFile } from '../simulation-thread.ts';
import { codeFiles } from './code-files.ts';
import { copyImportedPackages } from './imported-packages.ts';
import { fromJson, toJson } from './task.ts';
import type { Failure, Outcome, Task } from './task.ts';

/** Runs as jobs for other machines, which need nothing but Node: the code travels with them. */
export interface Batches {
  /** What every job needs, in the folder. */
  readonly basefile: string;
  readonly batches: readonly {
    /** For a shell. */
    readonly command: string;
    /** A file in the folder. */
    readonly input: string;
    /** Of its first task. */
    readonly index: number;
  }[];
}

/** A run takes about half a second, and starting a job about as long. */
const largestBatch = 40;
/** So that a small campaign still spreads over machines. */
const fewestBatches = 32;

/**
 * Writes the simulator, custom policies, workloads and the tasks into an empty folder. Needs the bundled simulator.
 * @param stallTimeoutMs a run of a custom policy fails if its virtual time stands still for this long
 */
export function writeBatches(tasks: readonly Task[], folder: string, stallTimeoutMs = Infinity): Batches {
  const basefile = 'code';
  const worker = copyCode(workerFile, folder, `${basefile}/simulator`);
  writeFileSync(join(folder, basefile, 'simulator/package.json'), '{ "type": "module" }');
  const copies = new Map<string, PolicyFile>();
  const portable = tasks.map(({ scenario: local, seed }) => {
    const scenario = local.workload
      ? { ...local, workload: copyWorkload(local.workload, folder, basefile) }
      : local;
    const { policy } = scenario;
    if (!isPolicyFile(policy)) return { scenario, seed };
    const { path } = readPolicySource(policy);
    const copy = copies.getOrInsertComputed(path, () =>
      copyPolicy(resolve(path), folder, `${basefile}/policy-${copies.size}`),
    );
    return { scenario: { ...scenario, policy: copy + policy.slice(path.length) }, seed };
  });
  // A host of -S says which Node it has found. Machines from Slurm may have Node only where this one has it.
  const node = `"$(command -v "\${RSERPOOL_WORKER_NODE:-node}" || echo '${process.execPath.replaceAll("'", `'\\''`)}')"`;
  const size = Math.min(largestBatch, Math.ceil(tasks.length / fewestBatches));
  const batches = Array.from({ length: Math.ceil(tasks.length / size) }, (_, number) => {
    const [input, index] = [`tasks-${number + 1}.json`, number * size];
    writeFileSync(join(folder, input), toJson(portable.slice(index, index + size)));
    return {
      command: `exec ${node} ${worker} --batch ${stallTimeoutMs} < ${input}`,
      input,
      index,
    };
  });
  return { basefile, batches };
}

/** What became of each run. @param stdout of a batch that has succeeded */
export function readBatch(stdout: string): (Outcome | Failure)[] {
  return fromJson(stdout.trimEnd().split('\n').at(-1) ?? '') as (Outcome | Failure)[]; // of the worker that was sent
}

/** The same as {@link readBatch}, for a caller that needs every run. @throws Error if one has failed */
export function readOutcomes(stdout: string): Outcome[] {
  return readBatch(stdout).map((ending) => {
    if ('failure' in ending) throw new Error(ending.failure);
    return ending;
  });
}

function copyWorkload(workload: Workload, folder: string, place: string): Workload {
  const path = `${place}/workload-${workload.sha256}`;
  if (!existsSync(join(folder, path))) copyFileSync(workload.path, join(folder, path));
  return { ...workload, path };
}

function copyPolicy(entry: string, folder: string, place: string): PolicyFile {
  copyImportedPackages(codeFiles(entry), join(folder, place));
  return copyCode(entry, folder, place);
}

/** Copies a module with what it imports, in the same layout. @returns its path from the folder */
function copyCode(entry: string, folder: string, place: string): PolicyFile {
  const files = codeFiles(entry);
  let top = dirname(entry);
  while ([...files.keys()].some((path) => relative(top, path).startsWith(`..${sep}`))) top = dirname(top);
  for (const [path, code] of files) {
    const copy = join(folder, place, relative(top, path));
    mkdirSync(dirname(copy), { recursive: true });
    writeFileSync(copy, code);
  }
  return `${place}/${relative(top, entry).replaceAll(sep, '/')}` as PolicyFile; // it keeps its extension
}
