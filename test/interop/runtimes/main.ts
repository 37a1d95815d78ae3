// Runs the packed library in Bun and Deno, and under the fake timers of Jest and Vitest. It only reads the build.
// Arguments choose checks: `node test/interop/runtimes/main.ts node bun`.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bundlePackingChecks } from '../../../packages/rpc-engine/test/packed/bundle.ts';

/** Only ends what hangs. */
const limitMs = 10 * 60_000;
const root = join(import.meta.dirname, '../../..');
const project = mkdtempSync(join(tmpdir(), 'rserpool-runtimes-'));
const modules = join(project, 'node_modules');
const vitest = join(root, 'node_modules/.bin/vitest');
const bun = join(modules, '@oven/bun-linux-x64/bin/bun');
const deno = [join(modules, '@deno/linux-x64-glibc/deno'), 'run', '-A'];
const env: NodeJS.ProcessEnv = { ...process.env, DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1' };
process.on('exit', () => rmSync(project, { recursive: true, force: true }));

const checks: Record<string, () => void> = {
  jest: () => {
    for (const enableGlobally of [false, true])
      run(
        project,
        join(modules, '.bin/jest'),
        '--testTimeout=60000',
        '--config',
        JSON.stringify({ fakeTimers: { enableGlobally } }),
      );
  },
  vitest: () => run(project, vitest, 'run'),
  node: () => {
    checkTransports(['node']);
    run(project, 'node', 'stop.mjs');
    checkUnwinding(['node']);
    checkUnwinding(['node', '--unhandled-rejections=strict']);
  },
  bun: () => checkRuntime(bun),
  deno: () => checkRuntime(...deno),
  packing: () => {
    const program = bundlePackingChecks(project);
    run(project, process.execPath, '--expose-gc', program);
    run(project, ...deno, '--v8-flags=--expose-gc', program);
    run(project, bun, program);
  },
};

cpSync(join(import.meta.dirname, 'project'), project, { recursive: true });
run(project, 'npm', 'ci', '--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund');
run(root, process.execPath, 'scripts/npm-packages.ts', modules);
for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(checks)) {
  const check = checks[name];
  if (check === undefined)
    throw new Error(`expected one of ${Object.keys(checks).join(', ')}, got '${name}'`);
  check();
  console.log(`${name}: passed`);
}

function checkRuntime(...command: string[]): void {
  env['TEST_RUNTIME'] = command.join(' ');
  checkTransports(command);
  run(project, ...command, 'stop.mjs');
  checkUnwinding(command);
  run(root, vitest, 'run', '--mode', 'slow', 'test/interop/certificates');
  run(root, vitest, 'run', '--mode', 'system', 'test/product/manual/guide');
}

function checkTransports(command: string[]): void {
  const hasSctp = command[0] !== bun;
  for (const transport of hasSctp ? ['auto', 'sctp-udp'] : ['auto']) {
    const runtime = ['env', `RSERPOOL_TRANSPORT=${transport}`, ...command];
    run(project, ...runtime, 'failover.mjs', ...command);
    run(project, ...runtime, 'exit.mjs');
  }
}

function checkUnwinding([program = '', ...args]: string[]): void {
  const { status, stdout, stderr } = spawnSync(program, [...args, 'unwind.mjs'], {
    cwd: project,
    env,
    encoding: 'utf8',
    timeout: limitMs,
  });
  assert.deepEqual(
    [stdout, stderr.includes('unrelated'), status],
    ['survived unfinished\n', true, 1],
    stderr,
  );
}

function run(cwd: string, ...[program = '', ...args]: string[]): void {
  execFileSync(program, args, { cwd, env, stdio: ['ignore', 'inherit', 'inherit'], timeout: limitMs });
}
