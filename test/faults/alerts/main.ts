import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import { missingProgram } from '@rserpool/testkit/needs';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { build } from 'esbuild';
import { integerFrom, readOptions, refuse } from '../../../scripts/command-line.ts';
import { linkPackages } from '../../support/packed-library.ts';
import type { Row } from './row.ts';
import { table } from './table.ts';

const root = join(import.meta.dirname, '../../..');
/** Only ends a row that hangs. */
const rowLimitMs = 20 * 60_000;
/** Routine rows keep starting processes, and fail at any timeout, so few of them run at once, and not beside the faults. */
const routineJobs = 2;

const help = `Runs routine operations and faults over TLS, and lets Prometheus judge them with the shipped alerts: test/README.md.
It needs Linux, root, Prometheus, nginx, curl and "npm run pack".

  node test/faults/alerts/main.ts [--row NAME]... [--jobs N]

Options
  --row NAME   one of the rows below (all)
  --jobs N     faults that run side by side; they mostly wait (10)

Rows
  ${Object.keys(table).join('\n  ')}

Exit code 1: a row has failed, and the logs of its hosts are kept; 2: wrong options.
`;

const values = readOptions(help, {
  row: { type: 'string', multiple: true, default: Object.keys(table) },
  jobs: { type: 'string', default: '10' },
});
const jobs = integerFrom(1, 'jobs', values.jobs);
for (const row of values.row)
  if (!(row in table)) refuse(`--row: expected one that --help lists, got '${row}'`);
const obstacle = whyNoNetworks() ?? missingProgram('prometheus', 'nginx', 'curl', 'unshare');
if (obstacle !== undefined) refuse(obstacle);

const folder = mkdtempSync(join(tmpdir(), 'rserpool-alerts-'));
process.once('exit', () => rmSync(folder, { recursive: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
linkPackages(folder);
writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
await build({
  entryPoints: ['run-row.ts', 'programs/*.ts'].map((path) => join(import.meta.dirname, path)),
  outdir: folder,
  bundle: true,
  splitting: true,
  packages: 'external',
  platform: 'node',
  format: 'esm',
});

const failed: string[] = [];
/** A row needs the CPU mostly while its processes start, so rows start one after the other. */
let lastStart: Promise<unknown> = Promise.resolve();
await runAll('routine', Math.min(jobs, routineJobs));
await runAll('fault', jobs);
console.log(`\n${values.row.length - failed.length} of ${values.row.length} rows passed`);
if (failed.length > 0) {
  console.log(`again: node test/faults/alerts/main.ts ${failed.map((row) => `--row ${row}`).join(' ')}`);
  process.exitCode = 1;
}

async function runAll(kind: Row['kind'], lanes: number): Promise<void> {
  const waiting = values.row.filter((row) => table[row]?.kind === kind);
  const runLane = async (): Promise<void> => {
    for (let row = waiting.shift(); row !== undefined; row = waiting.shift()) await runRow(row);
  };
  await Promise.all(Array.from({ length: lanes }, runLane));
}

async function runRow(row: string): Promise<void> {
  const starting = lastStart.then(() => startRow(row));
  lastStart = starting;
  const { child, cwd, startMs } = await starting;
  const timer = setTimeout(() => child.kill('SIGKILL'), rowLimitMs);
  const { code } = await child.ended;
  clearTimeout(timer);

  const seconds = Math.round((performance.now() - startMs) / 1_000);
  console.log(`${code === 0 ? 'ok    ' : 'FAILED'} ${row} (${seconds} s)`);
  const details = code === 0 ? [] : [...child.stderr.items, `the logs are in ${cwd}`];
  for (const line of [...child.stdout.items, ...details]) console.log(`         ${line}`);
  if (code === 0) rmSync(cwd, { recursive: true });
  else failed.push(row);
}

/** Whatever a row connects or starts ends with its namespaces, even after SIGKILL. */
async function startRow(row: string): Promise<{ child: Subprocess; cwd: string; startMs: number }> {
  const cwd = mkdtempSync(join(tmpdir(), `rserpool-alerts-${row}-`));
  mkdirSync('/run/netns', { recursive: true });
  const namespaces = ['unshare', '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
  // The shell stays as process 1, to reap orphans.
  const init = ['sh', '-c', 'mount -t tmpfs netns /run/netns && "$@"; exit', 'sh'];
  const startMs = performance.now();
  const child = new Subprocess(
    [...namespaces, ...init, process.execPath, join(folder, 'run-row.js'), row, root],
    {
      cwd,
      detached: true, // else a frozen program could bring SIGHUP upon the caller's whole process group
      env: { PATH: process.env['PATH'] },
    },
  );
  await child.stdout.take((line) => line === 'started').catch(() => undefined); // runRow reports its end
  return { child, cwd, startMs };
}
