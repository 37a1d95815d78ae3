// Right jobs with background processes, on a machine without /proc.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

const root = fs.mkdtempSync(join(tmpdir(), 'without-proc-'));
const preload = new URL('shared/hide-proc.mjs', import.meta.url);
// As on macOS, the temporary folder is behind a link.
fs.mkdirSync(join(root, 'private'));
fs.symlinkSync('private', join(root, 'tmp'));

// $1 is the result. The jobs that leave an idle helper need lsof.
const jobs = {
  'idle-helper': 'sleep 120 >/dev/null 2>&1 & seq 3 >"$1"',
  'helper-with-stdout': 'sleep 120 & seq 3 >"$1"',
  'helper-with-log': 'sleep 120 >"$1.log" 2>&1 & seq 3 >"$1"',
  'helper-with-same-name': 'mkdir sub; sleep 120 >"sub/$1" 2>&1 & seq 3 >"$1"',
  'helper-that-reads': 'seq 3 >"$1"; sleep 120 <"$1" >/dev/null 2>&1 &',
  'late-writer': '(echo 1; sleep 1; seq 2 3) >"$1" 2>/dev/null &',
  'late ü rename': '(sleep 1; seq 3 >part; mv part "$1") >/dev/null 2>&1 &',
  substitution: 'seq 3 > >(exec >"$1" 2>/dev/null; sleep 1; cat)',
  'awaited-group': 'set -m; (sleep 1; seq 3) >"$1" & wait',
  'killed-helper': 'exec >"$1"; sleep 120 & seq 3; kill -9 $!',
  'own-failure': 'sleep 1 & exit 7',
};
const names = Object.keys(jobs);
for (const name of names) fs.writeFileSync(join(root, name), jobs[name]);

async function run(label, options) {
  const cwd = join(root, label);
  fs.mkdirSync(cwd);
  const args = [
    'run',
    '-S',
    `${names.length}/:`,
    ...options,
    '--joblog',
    'log',
    '--return',
    '{}.out',
    `bash '${root}'/{} {}.out`,
    ':::',
    ...names,
  ];
  const env = { ...process.env, TMPDIR: join(root, 'tmp'), NODE_OPTIONS: `--import ${preload}` };
  const [code] = await once(
    spawn(process.execPath, [resolve(process.argv[2]), ...args], { cwd, env, stdio: 'ignore' }),
    'close',
  );
  const rows = fs
    .readFileSync(join(cwd, 'log'), 'utf8')
    .split('\n')
    .map((line) => line.split('\t'));
  const lines = names.map((name, index) => {
    const file = join(cwd, `${name}.out`);
    const result = fs.existsSync(file) ? JSON.stringify(fs.readFileSync(file, 'utf8')) : 'no file';
    return `  ${name}: exit ${rows.findLast((row) => row[0] === String(index + 1))?.[6]}, ${result}`;
  });
  return [`${label}: exit ${code}`, ...lines].join('\n');
}

try {
  console.log((await Promise.all([run('in-place', []), run('own-folder', ['--wd', '...'])])).join('\n'));
} finally {
  fs.rmSync(root, { recursive: true, force: true });
}
