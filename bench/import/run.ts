// Cold start: the CPU time to import the packed package and to start its command, beside an import of gRPC. Each sample has a fresh
// process, and ours take turns with gRPC's.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { integerFrom, readOptions } from '../../scripts/command-line.ts';
import { entryPointsOf } from '../../scripts/entry-points.ts';
import { median } from '../measures.ts';

const options = readOptions(
  `npm run build && node bench/import/run.ts [OPTIONS]
  --rounds N        processes for each entry point and command (default: 21)
  --against FOLDER  compares each entry point and more commands with those of another work tree, after its "npm run build:packages"
  --short           one round, which only shows that the benchmark works
`,
  {
    rounds: { type: 'string', default: '21' },
    against: { type: 'string' },
    short: { type: 'boolean', default: false },
  },
);
const rounds = options.short ? 1 : integerFrom(1, 'rounds', options.rounds);

/** Counts all threads, and leaves out Node's own start. */
const importer = `
const before = process.cpuUsage();
await import(process.argv[2]);
const { user, system } = process.cpuUsage(before);
console.log((user + system) / 1000);
`;

/** The same measure for a program that Node starts after this file. */
const meter = `
const before = process.cpuUsage();
process.on('exit', () => {
  const { user, system } = process.cpuUsage(before);
  require('node:fs').writeSync(3, String((user + system) / 1000));
});
`;

const env = { ...process.env, NODE_COMPILE_CACHE: undefined }; // a cold start has none

/** Installs the packages of this work tree in a project. */
function install(project: string): void {
  const pack = ['scripts/npm-packages.ts', join(project, 'node_modules')];
  execFileSync(process.execPath, pack, { cwd: fileURLToPath(new URL('../..', import.meta.url)) });
  addMeters(project);
}

function addMeters(project: string): void {
  writeFileSync(join(project, 'importer.mjs'), importer);
  writeFileSync(join(project, 'meter.cjs'), meter);
}

function importCpuMs(project: string, entry: string): number {
  return Number(
    execFileSync(process.execPath, ['importer.mjs', entry], { cwd: project, env, encoding: 'utf8' }),
  );
}

function commandCpuMs(project: string, line: string): number {
  const args = ['--require', './meter.cjs', 'node_modules/rserpool/bin/rserpool.js', ...line.split(' ')];
  const { status, output } = spawnSync(process.execPath, args, {
    cwd: project,
    env,
    stdio: ['ignore', 'ignore', 'inherit', 'pipe'],
    encoding: 'utf8',
  });
  if (status !== 0) throw new Error(`rserpool ${line} failed with exit code ${status}`);
  return Number(output[3]);
}

/** Prints the medians of two measures that take turns. */
function compare(name: string, oursCpuMs: () => number, other: string, otherCpuMs: () => number): void {
  const samples = Array.from({ length: rounds }, () => ({ otherMs: otherCpuMs(), oursMs: oursCpuMs() }));
  const otherMs = median(samples.map((sample) => sample.otherMs));
  const oursMs = median(samples.map((sample) => sample.oursMs));
  const ratio = (oursMs / otherMs).toFixed(2);
  console.log(
    `${name.padEnd(27)}${oursMs.toFixed(1)} ms; ${other}: ${otherMs.toFixed(1)} ms; ratio ${ratio}`,
  );
}

function compareWithGrpc(project: string): void {
  const grpcCpuMs = (): number => importCpuMs(project, import.meta.resolve('@grpc/grpc-js'));
  for (const entry of ['rserpool/rpc/handler', 'rserpool/rpc'])
    compare(entry, () => importCpuMs(project, entry), 'gRPC', grpcCpuMs);
  console.log('CPU time of a command; completion loads all commands');
  for (const line of ['registrar --help', 'run --help', 'completion bash'])
    compare(`rserpool ${line}`, () => commandCpuMs(project, line), 'gRPC', grpcCpuMs);
}

function compareWithTree(project: string, tree: string): void {
  const other = join(project, 'other');
  cpSync(join(tree, 'dist/npm/rserpool'), join(other, 'node_modules/rserpool'), { recursive: true });
  addMeters(other);
  const compareBoth = (name: string, cpuMsIn: (folder: string) => number): void =>
    compare(
      name,
      () => cpuMsIn(project),
      'other',
      () => cpuMsIn(other),
    );
  for (const { specifier } of entryPointsOf('rserpool'))
    compareBoth(specifier, (folder) => importCpuMs(folder, specifier));
  console.log('CPU time of a command');
  for (const name of ['registrar', 'serve', 'call', 'top', 'proxy', 'run', 'sim'])
    compareBoth(`rserpool ${name} --help`, (folder) => commandCpuMs(folder, `${name} --help`));
}

const temporary = mkdtempSync(join(tmpdir(), 'rserpool-bench-'));
try {
  install(temporary);
  console.log(`CPU time of an import on Node ${process.versions.node}, median of ${rounds}`);
  if (options.against === undefined) compareWithGrpc(temporary);
  else compareWithTree(temporary, options.against);
} finally {
  rmSync(temporary, { recursive: true });
}
