import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { startInSlurm } from '../src/client/slurm.ts';
import { runJobs } from '../src/run-jobs.ts';
import { newPool, registrars, useJobPool } from './job-pool.ts';

const root = useJobPool();

/** Programs that answer as those of Slurm 22.05 do. @returns how they were called */
function slurm(squeue: string): (program: string) => readonly string[] {
  const folder = mkdtempSync(join(root, 'slurm-'));
  const programs = {
    sbatch: 'sh >/dev/null 2>&1; echo "$(grep -c . "$0.calls");north"',
    squeue,
    scancel: '',
  };
  for (const [name, script] of Object.entries(programs)) {
    writeFileSync(join(folder, name), `#!/bin/sh\necho "$@" >>"$0.calls"\n${script}\n`, { mode: 0o755 });
    writeFileSync(join(folder, `${name}.calls`), '');
  }
  vi.stubEnv('PATH', `${folder}:${process.env['PATH'] ?? ''}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  return (program) =>
    readFileSync(join(folder, `${program}.calls`), 'utf8')
      .split('\n')
      .slice(0, -1);
}

test('allocations are known by their identifiers, whatever their name', async () => {
  const calls = slurm('yes 1 | head -1000; yes 2 | head -500');
  const leave = startInSlurm({
    elements: 1_500,
    options: '-J sweep',
    command: ['true'],
    isBusy: () => true,
    checkIntervalMs: 10,
  });
  await expect.poll(() => calls('squeue').length, { timeout: 60_000 }).toBeGreaterThan(2);
  leave();
  expect(calls('sbatch').map((call) => /--array=(\S+)/.exec(call)?.[1])).toEqual(['1-1000', '1-500']);
  expect(calls('scancel')).toEqual(['--clusters=north --quiet 1 2']);
});

test('machines that never work are requested three times, and the run ends with their words', async () => {
  const calls = slurm('echo "slurm_load_jobs error: Invalid job id specified" >&2; exit 1');
  vi.stubEnv('RSERPOOL_CONFIG', 'only for the run');
  const command = ['sh', '-c', 'echo "no node here [$RSERPOOL_CONFIG]" >&2'];
  const running = runJobs(
    { words: ['echo', ':::', 'a'] },
    {
      pool: newPool(),
      client: { registrars: registrars() },
      slurm: { elements: 1, options: '', command, checkIntervalMs: 10 },
    },
  );
  await expect(running).rejects.toThrow(/no more are requested.*no node here \[\]/s);
  expect(calls('scancel')).toEqual(['--clusters=north --quiet 1 2 3']);
});
