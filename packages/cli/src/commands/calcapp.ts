import { type PoolElement, PoolUser } from '@rserpool/pool';
import { withSctpByDefault } from '@rserpool/pool/internal';
import { calcAppPool, runCalcAppUser, serveCalcApp } from '@rserpool/services';
import type { CompletedJob, ServiceOptions } from '@rserpool/services';
import { arrivalsOf } from '@rserpool/services/calcapp';
import type { Arrival } from '@rserpool/services/calcapp';
import { idText } from '@rserpool/wire';
import { RandomStream } from '@rserpool/virtual-network';
import { ExitCode } from '../exit-code.ts';
import { defineCommand } from '../program/define-command.ts';
import { duration, flag, inGroup, integer, text, withDefault } from '../settings/setting.ts';
import type { SettingValues } from '../settings/setting.ts';
import { clientOptions, clientSettings } from '../settings/shared-settings.ts';
import { clientPolicySettings, loadPolicies } from '../settings/policy-settings.ts';

/** Options of `rserpool serve calcapp`. */
export const calcAppSettings = inGroup('CalcApp', {
  capacity: integer('<n>', 'calculations per second, shared by all jobs (default: 1e6)', { min: 1 }),
  cookieCalculations: integer('<n>', 'calculations between two state cookies (default: 5e6)', { min: 1 }),
});

/** `rserpool serve calcapp`. */
export function calcAppService(
  options: ServiceOptions,
  { capacity, cookieCalculations }: SettingValues<typeof calcAppSettings>,
): Promise<PoolElement> {
  return serveCalcApp({
    ...options,
    calculationsPerSecond: capacity,
    calculationsPerCookie: cookieCalculations,
  });
}

const settings = {
  ...clientSettings,
  ...clientPolicySettings,
  pool: withDefault(text('<handle>', 'pool handle'), calcAppPool),
  count: integer('<n>', 'number of jobs (default: until Ctrl-C)', { min: 1 }),
  size: withDefault(integer('<n>', 'mean calculations of a job', { min: 1, max: 1e14 }), 5e6),
  interval: withDefault(duration('<seconds>', 'mean time between two jobs', { minMs: 1 }), 15_000),
  constant: flag('use exactly --size and --interval, instead of exponential distributions'),
  seed: integer('<n>', 'the same seed gives the same jobs (default: random)', { min: 0 }),
  keepAlive: withDefault(duration('<time>', 'keep-alive interval and timeout', { minMs: 1 }), 5_000),
  deadline: withDefault(
    duration('<time>', 'give up after this long without any server', { minMs: 1 }),
    30_000,
  ),
  json: flag('print JSON: one object for each job, and a summary'),
};

/** `rserpool calcapp`: a user of the calculation service. */
export const calcAppCommand = defineCommand({
  name: 'calcapp',
  summary: 'put a synthetic workload on a pool of `serve calcapp`, and report handling times',
  arguments: [],
  settings,
  logLevel: 'warn',
  examples: [
    ['calcapp --count 20 --size 1e6 --interval 2', 'twenty jobs that take a second on an idle server'],
    ['calcapp --count 1 --size 6e7 --constant', 'one long job: kill its server, and another one continues'],
  ],
  async run({ log, output, interruption }, values) {
    const policies = await loadPolicies(values);
    const user = new PoolUser({ log, policies, ...withSctpByDefault(clientOptions(values, 'connects')) });
    const signal = AbortSignal.any([interruption.signal, output.closed]);
    const total = { jobs: 0, calculations: 0, handlingMs: 0, failovers: 0 };
    try {
      await runCalcAppUser({
        user,
        signal,
        pool: values.pool,
        arrivals: workloadOf(values),
        keepAliveMs: values.keepAlive,
        deadlineMs: values.deadline,
        onCompleted(job) {
          total.jobs++;
          total.calculations += job.calculations;
          total.handlingMs += job.handlingMs;
          total.failovers += job.elementIds.length - 1;
          if (values.json) output.json({ event: 'job', ...job });
          else output.line(jobText(job));
        },
      });
    } catch (error) {
      // Ctrl-C is the normal end of a workload without --count.
      const isDone = output.closed.aborted || (signal.aborted && values.count === undefined);
      if (!isDone) throw error;
    } finally {
      const { jobs, calculations, handlingMs, failovers } = total;
      const speed = `${Math.round((1_000 * calculations) / handlingMs)} calculations/s`;
      if (values.json) output.json({ event: 'summary', ...total });
      else if (jobs > 0)
        output.line(
          `jobs: ${jobs}, failovers: ${failovers}, mean handling time ${seconds(handlingMs / jobs)}, ${speed}`,
        );
      await user.close();
    }
    return ExitCode.ok;
  },
});

/** The first job arrives at once. */
function* workloadOf(values: SettingValues<typeof settings>): Generator<Arrival> {
  const { count = Infinity, seed = Math.floor(Math.random() * 2 ** 32) } = values;
  const random = new RandomStream(seed);
  const draw = (mean: number): number => (values.constant ? mean : random.nextExponential(mean));
  let jobs = 0;
  const intervalMs = (): number => (jobs === 0 ? 0 : draw(values.interval));
  for (const arrival of arrivalsOf(intervalMs, () => draw(values.size))) {
    if (++jobs > count) return;
    yield arrival;
  }
}

function jobText(job: CompletedJob): string {
  const parts = `queueing ${seconds(job.queueingMs)}, start-up ${seconds(job.startupMs)}`;
  const elements = job.elementIds.map(idText).join(', then ');
  return `job ${job.jobId}: ${job.calculations} calculations in ${seconds(job.handlingMs)} (${parts}) at ${elements}`;
}

function seconds(ms: number): string {
  return `${(Math.max(0, ms) / 1_000).toFixed(3)} s`;
}
