// The scenarios of the script `run`. They run side by side, each on its own node.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { nodeCpus, slurm, startCluster } from './cluster.ts';
import { Site } from './site.ts';

/** Only ends what hangs. */
const scenarioLimitMs = 600_000;

/** The order of Slurm's signals is a race, so two machines are ended. After three without a finished job, a run asks for no more. */
async function endMachines(site: Site, end: () => Promise<unknown>): Promise<void> {
  const rounds = 2;
  const run = site.runWaitingJobs();
  for (let round = 1; round <= rounds; round++) {
    await site.attempts(round);
    if (round === rounds) site.letJobsEnd();
    await end();
  }
  await site.assertWholeResults(run);
}

function preempt(site: Site, ...command: readonly string[]): Promise<string> {
  return slurm('srun', '-p', 'urgent', '-w', site.node, '-c', `${nodeCpus}`, ...command);
}

const scenarios: Readonly<Record<string, (site: Site) => Promise<void>>> = {
  preemption: (site) => endMachines(site, () => preempt(site, 'true')),

  // Slurm signals job steps at once, and the machine only when the grace time is over.
  async gracetime(site) {
    const job = `srun sh job.sh ${site.folder} {}`;
    const files = ['--basefile', 'job.sh', '--basefile', 'input'];
    const run = site.run(`-p grace -c ${nodeCpus}`, ['--retries', '2', ...files, job, ':::', 'dies']);
    const attempts = join(site.folder, 'attempts-dies');
    await until(() => existsSync(attempts));
    await preempt(site, 'touch', join(site.folder, 'go'));
    const { code, stdout, stderr } = await run.end();
    assert.deepEqual({ code, stdout }, { code: 0, stdout: 'whole' }, stderr);
  },

  scancel: (site) => endMachines(site, async () => slurm('scancel', await site.allocations())),

  // Slurm first warns only the machine, whose jobs go on. At the limit, it signals all processes.
  async timelimit(site) {
    const run = site.runWaitingJobs('-t 1');
    await site.attempts(1);
    const id = await slurm('squeue', '-h', '-w', site.node, '-o', '%A');
    site.letJobsEnd();
    await site.assertWholeResults(run);
    assert.match(
      readFileSync(join(root, 'slurmctld.log'), 'utf8'),
      new RegExp(`Time limit exhausted for JobId=${id}_`),
    );
  },

  async ctrlc(site) {
    const run = site.runWaitingJobs();
    await site.attempts(1);
    run.kill('SIGINT');
    assert.equal((await run.end()).code, 130);
  },

  // The run is itself a job of Slurm, with other resources than its machine.
  async nested(site) {
    const outer = ['salloc', '--quiet', '-w', site.node, '-n', '2', '--mem-per-cpu=50'];
    const run = site.run('--mem=200', ['srun echo', ':::', 'once'], outer);
    const { code, stdout, stderr } = await run.end();
    assert.deepEqual({ code, stdout }, { code: 0, stdout: 'once' }, stderr);
  },

  async ownsignal(site) {
    const { code, stderr } = await site.run('', ['kill -TERM $$; : {}', ':::', 'a']).end();
    assert.equal(code, 1);
    assert.match(stderr, /job 1 was killed by signal 15/);
  },
};

async function play(name: string): Promise<void> {
  const scenario = scenarios[name];
  assert.ok(scenario, `the scenarios are ${Object.keys(scenarios).join(', ')}`);
  const site = new Site(root, name);
  await scenario(site);
  await site.assertNothingLeft();
}

async function report(name: string): Promise<boolean> {
  const limit = sleep(scenarioLimitMs).then(() => assert.fail('it has not ended'));
  try {
    await Promise.race([play(name), limit]);
    console.log(`passed ${name}`);
    return true;
  } catch (thrown) {
    console.log(`FAILED ${name}`, thrown);
    return false;
  }
}

const [root = '', ...wanted] = process.argv.slice(2);
if (lacks(missingProgram('munged', 'slurmctld', 'slurmd', 'sbatch'))) process.exit();
const names = wanted.length > 0 ? wanted : Object.keys(scenarios);
await startCluster(root, names);
const results = await Promise.all(names.map(report));
if (results.includes(false)) console.log(readFileSync(join(root, 'slurmctld.log'), 'utf8'));
process.exit(results.includes(false) ? 1 : 0);
