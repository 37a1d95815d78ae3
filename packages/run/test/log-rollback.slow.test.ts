// Earlier releases still read a job log that records its meaning.
import { spawnSync } from 'node:child_process';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { builtRelease } from '@rserpool/testkit/releases';
import { describe, expect, test } from 'vitest';
import { useJobPool } from './job-pool.ts';
import { loggedSweep } from './logged-sweep.ts';

const root = useJobPool();

describe.skipIf(lacks(missingLinux('/proc')))('a log', () => {
  test.each(['1cb8fd47', '2e7a7749'] as const)('is continued by %s after a rollback', async (release) => {
    const { run, directory } = await loggedSweep(root, 'printf');
    await run('a', '0.2');
    const words = 'run --dry-run --resume --joblog log --basefile model printf ::: a b'.split(' ');
    const { command } = await builtRelease(release);
    const { stdout, stderr } = spawnSync(process.execPath, [command, ...words], {
      cwd: directory,
      encoding: 'utf8',
    });
    expect(stdout).toBe('printf b\n');
    expect(stderr).not.toContain('cannot use');
  });
});
