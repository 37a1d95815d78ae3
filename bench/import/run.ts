// Cold start: the CPU time to import the packed package, against release 0.4.0. Each import has a fresh process, and all take turns.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { builtRelease } from '@rserpool/testkit/releases';
import { integerFrom, readOptions } from '../../scripts/command-line.ts';
import { median } from '../measures.ts';

const options = readOptions(
  `npm run build && npx tsx bench/import/run.ts [OPTIONS]
  --rounds N   processes for each entry and version (default: 21)
  --short      one round, which only shows that the benchmark works
`,
  { rounds: { type: 'string', default: '21' }, short: { type: 'boolean', default: false } },
);
const rounds = options.short ? 1 : integerFrom(1, 'rounds', options.rounds);

/** Counts all threads, and leaves out Node's own start. */
const importer = `
const before = process.cpuUsage();
await import(process.argv[2]);
const { user, system } = process.cpuUsage(before);
console.log((user + system) / 1000);
`;

/** Makes a project that has the packages of a built work tree. @returns the path of its importer */
function install(tree: string, project: string): string {
  mkdirSync(project);
  const pack = ['--import', 'tsx', 'scripts/npm-packages.ts', join(project, 'node_modules')];
  execFileSync(process.execPath, pack, { cwd: tree });
  const program = join(project, 'importer.mjs');
  writeFileSync(program, importer);
  return program;
}

function importCpuMs(program: string, entry: string): number {
  const env = { ...process.env, NODE_COMPILE_CACHE: undefined }; // a cold start has none
  return Number(execFileSync(process.execPath, [program, entry], { env, encoding: 'utf8' }));
}

const release = await builtRelease('795df2c9');
const folder = mkdtempSync(join(tmpdir(), 'rserpool-bench-'));
try {
  const released = install(release.root, join(folder, 'released'));
  const current = install(fileURLToPath(new URL('../..', import.meta.url)), join(folder, 'current'));
  console.log(`CPU time of an import on Node ${process.versions.node}, median of ${rounds}`);
  for (const entry of ['rserpool/rpc/handler', 'rserpool/rpc']) {
    const samples = Array.from({ length: rounds }, () => ({
      releasedMs: importCpuMs(released, entry.replace('/rpc', '')),
      currentMs: importCpuMs(current, entry),
    }));
    const releasedMs = median(samples.map((sample) => sample.releasedMs));
    const currentMs = median(samples.map((sample) => sample.currentMs));
    const ratio = (currentMs / releasedMs).toFixed(2);
    console.log(
      `${entry.padEnd(22)}${currentMs.toFixed(1)} ms; 0.4.0: ${releasedMs.toFixed(1)} ms; ratio ${ratio}`,
    );
  }
} finally {
  rmSync(folder, { recursive: true });
}
