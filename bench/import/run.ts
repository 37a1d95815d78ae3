// Cold start: the CPU time to import the packed package, beside gRPC's. Each import has a fresh process, and all take turns.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { integerFrom, readOptions } from '../../scripts/command-line.ts';
import { median } from '../measures.ts';

const options = readOptions(
  `npm run build && npx tsx bench/import/run.ts [OPTIONS]
  --rounds N   processes for each entry point (default: 21)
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

/** Installs the packages of this work tree in a project. @returns the path of its importer */
function install(project: string): string {
  const pack = ['--import', 'tsx', 'scripts/npm-packages.ts', join(project, 'node_modules')];
  execFileSync(process.execPath, pack, { cwd: fileURLToPath(new URL('../..', import.meta.url)) });
  const program = join(project, 'importer.mjs');
  writeFileSync(program, importer);
  return program;
}

function importCpuMs(program: string, entry: string): number {
  const env = { ...process.env, NODE_COMPILE_CACHE: undefined }; // a cold start has none
  return Number(execFileSync(process.execPath, [program, entry], { env, encoding: 'utf8' }));
}

const folder = mkdtempSync(join(tmpdir(), 'rserpool-bench-'));
try {
  const program = install(folder);
  const grpc = import.meta.resolve('@grpc/grpc-js');
  console.log(`CPU time of an import on Node ${process.versions.node}, median of ${rounds}`);
  for (const entry of ['rserpool/rpc/handler', 'rserpool/rpc']) {
    const samples = Array.from({ length: rounds }, () => ({
      grpcMs: importCpuMs(program, grpc),
      oursMs: importCpuMs(program, entry),
    }));
    const grpcMs = median(samples.map((sample) => sample.grpcMs));
    const oursMs = median(samples.map((sample) => sample.oursMs));
    const ratio = (oursMs / grpcMs).toFixed(2);
    console.log(`${entry.padEnd(22)}${oursMs.toFixed(1)} ms; gRPC: ${grpcMs.toFixed(1)} ms; ratio ${ratio}`);
  }
} finally {
  rmSync(folder, { recursive: true });
}
