// The scripts of .ci, in a repository whose steps only note that they have run.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { describe, expect, onTestFinished, test } from 'vitest';

/** The step NAME runs the file NAME beside the repository, if there is one. */
const scriptWith = (settings: string, parts: string): string => `
  step_limit=1m
  ${settings}
  . "$(dirname "$0")/steps"
  noted='echo $0 >>../ran; [ ! -e ../$0 ] || . ../$0'
  ${parts}
  building_step build bash -c '[ ! -e ../build ] || . ../build'
  run_parts
  summary`;

function newRepository() {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-steps-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const cwd = join(folder, 'repository');
  mkdirSync(join(cwd, '.ci'), { recursive: true });
  for (const name of ['steps', 'results', 'status'])
    cpSync(join(import.meta.dirname, '../../../.ci', name), join(cwd, '.ci', name));
  const write = (path: string, text: string): void => writeFileSync(join(folder, path), text);
  write('repository/package-lock.json', '{}');
  write('repository/.ci/run', scriptWith('parts=(all)', 'part_all() { step lint bash -c "$noted" lint; }'));
  write(
    'repository/.ci/long',
    scriptWith(
      'parts=(one two); resumes=yes',
      `part_one() { step a bash -c "$noted" a; step b bash -c "$noted" b; }
       part_two() { step c bash -c "$noted" c; }`,
    ),
  );

  const git = (line: string): unknown =>
    execFileSync('git', `-c user.name=test -c user.email=test@example.org ${line}`.split(' '), { cwd });
  const commit = (): unknown => (git('add -A'), git('commit -q --allow-empty --no-gpg-sign -m next'));
  git('init -q');
  commit();

  const run = (script: string, ...args: string[]) => {
    const env = { PATH: process.env['PATH'], HOME: folder };
    const { status, stdout, stderr } = spawnSync('bash', [`.ci/${script}`, ...args], {
      cwd,
      env,
      encoding: 'utf8',
    });
    const notes = join(folder, 'ran');
    const ran = existsSync(notes) ? readFileSync(notes, 'utf8').trim().split('\n').join(' ') : '';
    rmSync(notes, { force: true });
    return { status, ran, output: stdout + stderr };
  };
  return { run, write, commit };
}

describe.skipIf(lacks(missingLinux('GNU coreutils and /proc')))('the checks', () => {
  test('repeat only the steps that have not passed for this commit', () => {
    const { run, write, commit } = newRepository();
    write('b', 'exit 1');
    expect(run('long', '--part=one')).toMatchObject({ status: 1, ran: 'a b' });
    write('b', 'exit 0');
    expect(run('long')).toMatchObject({ status: 0, ran: 'b c' });
    expect(run('long')).toMatchObject({ status: 0, ran: '' });
    expect(run('long', '--again', 'a')).toMatchObject({ status: 0, ran: 'a' });
    commit();
    expect(run('long')).toMatchObject({ status: 0, ran: 'a b c' });
  });

  test('run the whole gate each time', () => {
    const { run } = newRepository();
    expect([run('run').ran, run('run').ran]).toEqual(['lint', 'lint']);
  });

  test('accept a commit only when every step has passed, at its last run', () => {
    const { run, write, commit } = newRepository();
    write('c', 'echo "cluster skipped: no cgroup v1"');
    run('long');
    const { status, output } = run('status');
    expect(status).toBe(1);
    expect(output).toMatch(
      /not run +lint\n.*passed .* a\n.*passed .* b\n.*skipped .* c\n\n2 of 4 steps have passed/s,
    );

    write('c', '');
    expect([run('long').ran, run('run').ran, run('status').status]).toEqual(['c', 'lint', 0]);
    commit();
    expect([run('status').status, run('status', 'HEAD~').status, run('status', 'nothing').status]).toEqual([
      1, 0, 2,
    ]);

    run('run');
    run('long');
    write('a', 'exit 1');
    run('long', '--again', 'a');
    expect(run('status').output).toContain('3 of 4 steps have passed');
  });

  test('neither reuse nor record a result of a changed work tree', () => {
    const { run, write } = newRepository();
    run('long', 'a');
    write('repository/new-file', '');
    expect([run('long').ran, run('long').ran]).toEqual(['a b c', 'a b c']);
    expect(run('status').output).toContain('1 of 4 steps have passed');
  });

  test('do not record a step during which the work tree has changed', () => {
    const { run, write } = newRepository();
    write('b', 'touch new-file');
    run('long');
    expect(run('status').output).toContain('1 of 4 steps have passed');
  });

  test('run no step after a failed build', () => {
    const { run, write } = newRepository();
    write('build', 'exit 1');
    expect(run('long')).toMatchObject({ status: 1, ran: '' });
  });

  test.each([
    [['--part=three'], "There is no part 'three'. The parts are: one two."],
    [['--resume'], 'Unknown option --resume.'],
    [['d'], 'No step is called d'],
  ])('reject %j', (args, message) => {
    const { status, ran, output } = newRepository().run('long', ...args);
    expect([status, ran]).toEqual([2, '']);
    expect(output).toContain(message);
  });
});
