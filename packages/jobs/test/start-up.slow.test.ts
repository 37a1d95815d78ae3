// Start-up files that end, replace or change the shell of a job.
import { mkdtempSync, writeFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { JobProcesses } from '../src/element/job-processes.ts';
import { element, newPool, run, useJobPool } from './job-pool.ts';

const root = useJobPool();
const isSkipped = lacks(missingLinux('/proc'));
afterEach(() => void vi.unstubAllEnvs());

function homeWith(bashrc: string): string {
  const home = mkdtempSync(join(root, 'home-'));
  writeFileSync(join(home, '.bashrc'), `${bashrc}\n`);
  return home;
}

const ofSsh = { SSH_CLIENT: '127.0.0.1 1 22', SHLVL: '0' };
const sent = { BASH_ENV: '~/.bashrc', SHLVL: '1' };

describe.skipIf(isSkipped).each(['with', 'without'])('%s Perl', (perl) => {
  let processes: JobProcesses | undefined;

  async function runAfter(bashrc: string, command: string, variables: Record<string, string> = ofSsh) {
    if (perl === 'without') vi.stubEnv('PATH', '/nowhere');
    processes ??= new JobProcesses(mkdtempSync(join(root, 'scratch-')));
    const home = homeWith(bashrc);
    const seen = { output: '', told: '' };
    const { exitCode } = await processes.run(
      { command, variables: { ...variables, HOME: home, PATH: '/usr/bin:/bin' } },
      {
        folder: home,
        signal: new AbortController().signal,
        tell: (text) => (seen.told += text),
        onOutput: async (_, output) => {
          for await (const part of output) seen.output += String(part);
        },
      },
    );
    return { ...seen, exitCode, home };
  }

  test.each([
    'exec sh',
    'exit',
    'trap "exit 0" EXIT; exit 1',
    'set -n',
    '[ -e once ] || { touch once; exit; }',
  ])('a job fails after `%s`, and the file is named', async (bashrc) => {
    for (const variables of [ofSsh, sent]) {
      const { told, home, ...end } = await runAfter(bashrc, 'echo job', variables);
      expect(end).toEqual({ exitCode: 126, output: '' });
      expect(told).toContain(`${home}/.bashrc ends or replaces the shell`);
    }
  });

  test.each([
    'return 1; exit',
    'read line; cat',
    'set -euxC; false',
    'exec >/dev/null 2>&1',
    'trap "echo bye; exit 0" EXIT',
    'printf() { :; }; shopt -s expand_aliases; alias unset=exit',
  ])('`%s` changes neither output nor exit code', async (bashrc) => {
    const end = await runAfter(bashrc, 'false; echo job; exit 3');
    expect(end).toMatchObject({ exitCode: 3, output: 'job\n', told: '' });
  });

  test('an ERR trap applies to the job', async () => {
    expect(await runAfter('trap "exit 1" ERR', 'false; echo a')).toMatchObject({ exitCode: 1, output: '' });
  });

  test('a job counts if the file passes it to another shell', async () => {
    const { exitCode, home, told } = await runAfter('exec sh -c "$BASH_EXECUTION_STRING"', 'mkdir done');
    expect([exitCode, await readdir(home)]).toEqual([0, ['.bashrc', 'done']]);
    expect(told).toContain('lose their output');
  });

  test.each([
    ['cd /', 'folder'],
    ['BETA=host', '$BETA'],
    ['trap "exit 0" EXIT', 'exit code'],
  ])('a job fails if bash abandons the file after `%s`', async (line, change) => {
    const end = await runAfter(`${line}; set -u; echo $MISSING`, 'true', { ...ofSsh, BETA: 'mine' });
    expect(end.exitCode).toBe(126);
    expect(end.told).toContain(`with the wrong ${change}, because`);
  });

  test('an EXIT trap still cleans up', async () => {
    const { home } = await runAfter(`touch 'a lock'; trap "rm 'a lock'" EXIT`, 'true');
    expect(await readdir(home)).toEqual(['.bashrc']);
  });

  test('a job counts if bash abandons the file but runs the command', async () => {
    const end = await runAfter('set -u; echo $MISSING', 'echo job');
    expect(end).toMatchObject({ exitCode: 0, output: 'job\n' });
    expect(end.told).toContain(`has not reached the end of ${end.home}/.bashrc`);
  });

  test.each([
    ['set -e; false && :', 0, 'job\n'],
    ['set -e; echo no licence; false; echo more', 1, 'no licence\n'],
    ['trap "echo bye" EXIT', 0, 'job\nbye\n'],
    ['exec sh -c "$BASH_EXECUTION_STRING"', 0, 'job\n'],
  ])('a BASH_ENV of the user with `%s` works as in plain bash', async (file, exitCode, output) => {
    expect(await runAfter(file, 'echo job', sent)).toMatchObject({ exitCode, output });
  });
});

test.skipIf(isSkipped)('jobs that could not start run on another machine', async () => {
  const pool = newPool();
  await element(pool, { jobs: 1 });
  const tried = join(root, 'tried');
  vi.stubEnv('BASH_ENV', join(homeWith(`touch ${tried}; exit 1`), '.bashrc'));
  await element(pool);
  const ran = await run(pool, `until [ -e ${tried} ]; do sleep 0.05; done; echo {}`, ['a', 'b', 'c']);
  expect(ran).toMatchObject({ stdout: 'a\nb\nc\n', state: { succeeded: 3, failed: 0 } });
  expect(ran.told).toContainEqual(expect.stringMatching(/did not start .*\.bashrc/));
});
