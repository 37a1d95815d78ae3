// What a job gets of its caller's environment, and what the caller sees of a job that still runs.
import { mkdtempSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { runJobs } from '../src/run-jobs.ts';
import type { RunJobsOptions } from '../src/run-jobs.ts';
import { element, newPool, registrars, useJobPool } from './job-pool.ts';

const root = useJobPool();
const isSkipped = lacks(missingLinux('/proc'));
const patiently = { timeout: 60_000 };
afterEach(() => void vi.unstubAllEnvs());

function start(pool: string, words: readonly string[], options: RunJobsOptions = {}) {
  const directory = realpathSync(mkdtempSync(join(root, 'caller-')));
  const seen = { stdout: '', stderr: '' };
  const ended = runJobs(
    { words },
    {
      ...{ pool, directory, client: { registrars: registrars() } },
      tell: (text) => (seen.stderr += `${text}\n`),
      write: (to, data) => Promise.resolve(void (seen[to] += Buffer.from(data).toString())),
      ...options,
    },
  ).then(() => seen);
  return { seen, ended, directory, release: (name: string) => writeFileSync(join(directory, name), '') };
}

describe.skipIf(isSkipped)('--here', () => {
  test.each([
    ['', {}],
    [' without Perl', { PATH: '/nowhere' }],
  ])('gives jobs the environment of the caller, and what describes their machine%s', async (_, more) => {
    const pool = newPool();
    const ofMachine = { ONLY_THERE: 'x', CUDA_VISIBLE_DEVICES: '1', SLURM_JOB_ID: 'there', ...more };
    for (const [name, value] of Object.entries(ofMachine)) vi.stubEnv(name, value);
    await element(pool);
    vi.unstubAllEnvs();
    const ofCaller = {
      REFERENCE: 'new',
      PATH: '/mine:/usr/bin:/bin',
      SLURM_JOB_ID: 'here',
      RSERPOOL_TOKEN: 'x',
    };
    for (const [name, value] of Object.entries(ofCaller)) vi.stubEnv(name, value);
    const names = 'REFERENCE PATH ONLY_THERE CUDA_VISIBLE_DEVICES SLURM_JOB_ID RSERPOOL_TOKEN';
    const { ended, directory } = start(pool, [`pwd; printenv ${names}; :`, ':::', 'a'], { isHere: true });
    expect((await ended).stdout).toBe(`${directory}\nnew\n/mine:/usr/bin:/bin\n1\nthere\n`);
  });

  test('is named for a missing program, but not for settings that the machine has too', async () => {
    const pool = newPool();
    await element(pool);
    vi.stubEnv('OMP_NUM_THREADS', '17');
    // The machine shares this process, and so has the setting whenever it is asked.
    const ofMachine = vi.fn<NonNullable<RunJobsOptions['onAttempt']>>();
    const { stderr } = await start(pool, ['no-such-program', ':::', 'a'], { onAttempt: ofMachine }).ended;
    expect(ofMachine.mock.calls[0]?.[1].settings).toHaveProperty('OMP_NUM_THREADS');
    expect(stderr).toContain('--here gives it this folder and your PATH');
    expect(stderr).not.toContain('OMP_NUM_THREADS');
  });
});

describe.skipIf(isSkipped)('output of a job that still runs', () => {
  const waiting =
    'printf "{} begins\\nhalf"; echo warns >&2; until test -e {}; do sleep 0.02; done; echo " line"';
  const startWaiting = async (options: RunJobsOptions): Promise<ReturnType<typeof start>> => {
    const pool = newPool();
    await element(pool);
    return start(pool, [waiting, ':::', 'a', 'b'], { isHere: true, tag: true, ...options });
  };
  const sorted = (text: string): string[] => text.split('\n').sort();

  test('--line-buffer prints whole lines with their tags', async () => {
    const { seen, ended, release } = await startWaiting({ live: 'line' });
    await expect.poll(() => sorted(seen.stdout), patiently).toEqual(['', 'a\ta begins', 'b\tb begins']);
    await expect.poll(() => seen.stderr, patiently).toContain('b\twarns\n');
    release('b');
    await expect.poll(() => seen.stdout, patiently).toMatch(/begins\nb\thalf line\n$/);
    release('a');
    expect((await ended).stdout).toMatch(/\nb\thalf line\na\thalf line\n$/);
  });

  test('with --keep-order, the next job catches up when its turn comes', async () => {
    const { seen, ended, release } = await startWaiting({ live: 'line', keepOrder: true });
    await expect.poll(() => seen.stdout, patiently).toBe('a\ta begins\n');
    release('a');
    await expect.poll(() => seen.stdout, patiently).toContain('a\ta begins\na\thalf line\nb\tb begins\n');
    release('b');
    expect((await ended).stdout).toBe('a\ta begins\na\thalf line\nb\tb begins\nb\thalf line\n');
  });

  test('--ungroup prints each byte, without tags or order; --verbose names the job before', async () => {
    const { seen, ended, release } = await startWaiting({ live: 'byte', keepOrder: true, announces: true });
    await expect.poll(() => seen.stdout.match(/half/g), patiently).toHaveLength(2);
    expect(seen.stderr).toContain(`${waiting.replaceAll('{}', 'b')}\n`);
    for (const name of ['a', 'b']) release(name);
    expect((await ended).stdout).not.toContain('\t');
  });

  test('a repeated job prints again from its start, and lines of any length stay whole', async () => {
    const pool = newPool();
    await element(pool);
    const long =
      'head -c 200000 /dev/zero | tr "\\0" {}; echo; test -e {} || { touch {}; printf cut; false; }';
    const { stdout, stderr } = await start(pool, [long, ':::', 'a', 'b'], {
      isHere: true,
      live: 'line',
      retries: 2,
    }).ended;
    expect(sorted(stdout)).toEqual(['', 'a', 'a', 'b', 'b'].map((letter) => letter.repeat(200_000)));
    expect(stderr.match(/runs again/g)).toHaveLength(2);
  });
});
