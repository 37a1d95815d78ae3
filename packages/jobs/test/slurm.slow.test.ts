import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connect } from 'node:tls';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { preSharedKeyTls } from 'rserpool';
import { startInSlurm } from '../src/client/slurm.ts';
import { runJobs } from '../src/run-jobs.ts';
import { newPool, registrars, useJobPool } from './job-pool.ts';

const root = useJobPool();

/** Programs that answer as those of Slurm 22.05 do. @returns how they were called */
function slurm(squeue: string, start = 'sh >/dev/null 2>&1'): (program: string) => readonly string[] {
  const folder = mkdtempSync(join(root, 'slurm-'));
  const programs = {
    sbatch: `${start}; echo "$(grep -c . "$0.calls");north"`,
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

const worker = fileURLToPath(new URL('../../cli/dist/bundle/job-worker.cjs', import.meta.url));
const ownMachines = { elements: 50, options: '', worker, listen: { host: '127.0.0.1', port: 0 } };
const arrays = (calls: readonly string[]): unknown[] => calls.map((call) => /--array=(\S+)/.exec(call)?.[1]);

test('machines need no registrar, are no more than the jobs, and admit nobody without the key', async () => {
  const script = join(root, 'batch-script');
  const calls = slurm('echo 1 1 PENDING PartitionTimeLimit; echo 1 2 PENDING None', `cat >${script}`);
  const [told, printed] = [[] as string[], [] as string[]];
  const running = runJobs(
    { words: ['echo {} $(env | grep -c INVITATION)', ':::', 'a', 'b'] },
    {
      slurm: { ...ownMachines, checkIntervalMs: 50 },
      tell: (text) => told.push(text),
      write: (_to, data) => Promise.resolve(void printed.push(Buffer.from(data).toString())),
    },
  );
  await expect
    .poll(() => told, { timeout: 60_000 })
    .toContainEqual(expect.stringMatching(/^waiting: Slurm .* job 1: PartitionTimeLimit \(the time of -t/));
  const port = Number(/"port":(\d+)/.exec(readFileSync(script, 'utf8'))?.[1]);
  const wrongKey = preSharedKeyTls({ identity: 'worker', key: Buffer.alloc(32), keyOf: () => undefined });
  for (const options of [wrongKey.client, { rejectUnauthorized: false }])
    await expect(once(connect({ ...options, host: '127.0.0.1', port }), 'secureConnect')).rejects.toThrow();
  const node = new Subprocess(['sh', script]);
  expect(await running).toMatchObject({ succeeded: 2 });
  expect(printed.join('')).toBe('a 0\nb 0\n');
  expect(arrays(calls('sbatch'))).toEqual(['1-2']);
  expect((await node.ended).code).toBe(0); // without scancel
});

test('machines are asked for as jobs come, and withdrawn if none would wait for them', async () => {
  const calls = slurm(
    'echo 1 1 RUNNING None; echo 2 1 PENDING Priority; echo 2 2 PENDING Priority',
    'cat >/dev/null',
  );
  let jobs = { running: 0, waiting: 0 };
  const options = { elements: 3, options: '', command: ['true'], isBusy: () => false, jobs: () => jobs };
  onTestFinished(startInSlurm({ ...options, checkIntervalMs: 1_200 }));
  const asked = () => expect.poll(() => arrays(calls('sbatch')), { timeout: 60_000 });
  expect(calls('sbatch')).toEqual([]);
  jobs = { running: 0, waiting: 1 };
  await asked().toEqual(['1-1']);
  jobs = { running: 1, waiting: 9 };
  await asked().toEqual(['1-1', '1-2']);
  jobs = { running: 9, waiting: 1 };
  await expect
    .poll(() => calls('scancel')[0], { timeout: 60_000 })
    .toBe('--clusters=north --quiet --state=PENDING 2_2');
});

test.each(['-N 2', '-N2', "--nodes='1-4'"])('%s becomes one node, and the run says so', (nodes) => {
  const [calls, told] = [slurm(''), [] as string[]];
  const options = `-p short ${nodes} -c 8`;
  startInSlurm({
    elements: 1,
    options,
    command: ['true'],
    isBusy: () => true,
    tell: (text) => told.push(text),
  })();
  expect(calls('sbatch')).toEqual([expect.stringMatching(/^--parsable --nodes=1 .*TERM@120 -p short -c 8$/)]);
  expect(told).toEqual([`${nodes} is left out, since each machine is one node; raise --slurm instead`]);
});

test.each([
  ['7', 'SLURM_CONF SLURM_JOB_ID'],
  [undefined, 'SLURM_CONF SLURM_MEM_PER_CPU SLURM_NTASKS'],
])('a run with the job identifier %s passes on %s', (id, names) => {
  const file = join(root, 'variables');
  slurm('', `env | grep -o '^SLURM_[A-Z_]*' | sort | xargs >${file}`);
  for (const name of ['SLURM_CONF', 'SLURM_MEM_PER_CPU', 'SLURM_NTASKS']) vi.stubEnv(name, '2');
  vi.stubEnv('SLURM_JOB_ID', id);
  startInSlurm({ elements: 1, options: '', command: ['true'], isBusy: () => true })();
  expect(readFileSync(file, 'utf8').trim()).toBe(names);
});

test('a node that cannot reach the run joins the pool of the registrars, if the run has one', async () => {
  const script = join(root, 'script-with-fallback');
  slurm('echo 1 1 RUNNING None', `cat >${script}`);
  const fallback = ['sh', '-c', 'echo "joins [$RSERPOOL_INVITATION]"'];
  const running = runJobs(
    { words: ['true', ':::', 'a'] },
    { pool: newPool(), client: { registrars: registrars() }, slurm: { ...ownMachines, fallback } },
  );
  await expect.poll(() => readFileSync(script, 'utf8'), { timeout: 60_000 }).toContain('\nexec ');
  const printed = async () => (await promisify(execFile)('sh', [script])).stdout;
  expect(await printed()).toBe('');
  expect(await running).toMatchObject({ succeeded: 1 });
  expect(await printed()).toBe('joins []\n'); // its port is closed now
});
