// Does `sim run --workload` predict what a real proxy does? Bursty, heavy-tailed traffic is recorded at `rserpool proxy` before unequal servers.
// The recorded arrivals are then sent again under other policies, and simulated. The simulator gets only the access log and the kind of
// server: it has to find the requests' sizes and the servers' speeds itself. Takes two and a half minutes.
//
//   node bench/workload/run.ts [--seed N] [--speeds 1.3,1,0.7] [--short]
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { Agent, get, type IncomingMessage } from 'node:http';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs, promisify } from 'node:util';
import type { Summary } from '@rserpool/simulator';
import { RandomStream } from '@rserpool/virtual-network';
import { type Policy, PoolElement, silent } from 'rserpool';
import { host, listen, registrar, rserpool } from '../gateway/programs.ts';
import { type Request, traffic } from './traffic.ts';
import { type Model, WaitingServer } from './waiting-server.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    speeds: { type: 'string', default: '1.3,1,0.7' },
    short: { type: 'boolean' },
  },
});
const isShort = values.short === true;
const durationMs = isShort ? 500 : 70_000;
const models: Model[] = isShort ? ['workers:4'] : ['workers:4', 'shared:4'];
const speeds = values.speeds.split(',').map(Number);
const speedsByPort = new Map<number, number>();
const fullLoadRequests = 20;
const folder = mkdtempSync(join(tmpdir(), 'bench-workload-'));
process.on('exit', () => rmSync(folder, { recursive: true }));

/** What a server registers. The first is that of the recording. */
const policies = {
  random: () => ({ name: 'random' }),
  'round-robin': () => ({ name: 'round-robin' }),
  'least-connections': () => ({ name: 'round-robin' }),
  'weighted-round-robin': (speed) => ({ name: 'weighted-round-robin', weight: Math.round(100 * speed) }),
  'least-used': (speed, requests) => ({
    name: 'least-used',
    load: Math.min(1, requests / (speed * fullLoadRequests)),
  }),
} satisfies Record<string, (speed: number, requests: number) => Policy>;
type PolicyName = keyof typeof policies;
const compared = Object.keys(policies).slice(1, isShort ? 2 : undefined) as PolicyName[];

/** Starts servers and a proxy. @returns sends requests at their times, and gives the path of the access log */
async function startPool(
  model: Model,
  policy: PolicyName,
): Promise<(requests: readonly Request[]) => Promise<string>> {
  const pool = `${model}-${policy}`.replace(':', '');
  for (const speed of speeds) {
    const server = new WaitingServer(model, speed);
    const serverPort = await listen(server.http);
    speedsByPort.set(serverPort, speed);
    const service = `tcp:${host}:${serverPort}`;
    const report = (): Policy => policies[policy](speed, server.requests);
    const registrars = [registrar.asapAddress];
    const element = await PoolElement.register({ pool, service, registrars, policy: report(), log: silent });
    // As `rserpool register --load-command` does. Servers do not start in step.
    if ('load' in report())
      setTimeout(() => setInterval(() => element.updatePolicy(report()), 1_000), 1_000 * Math.random());
  }
  const log = join(folder, `${pool}.log`);
  const balance = policy === 'least-connections' ? ['--balance', policy] : [];
  const { child, port } = await rserpool(
    'proxy',
    pool,
    '--listen',
    '0',
    '--mode',
    'http',
    '--access-log',
    log,
    ...balance,
  );
  const agent = new Agent({ keepAlive: true, timeout: 2_000 });
  return async (requests) => {
    const startMs = performance.now();
    const send = async ({ atMs, path }: Request): Promise<void> => {
      await sleep(Math.max(0, startMs + atMs - performance.now()));
      const [response] = (await once(get({ host, port, path, agent }), 'response')) as [IncomingMessage];
      if (response.statusCode !== 200) throw new Error(`${pool}: status ${response.statusCode}`);
      await once(response.resume(), 'end');
    };
    await Promise.all(requests.map(send));
    agent.destroy();
    child.kill('SIGTERM');
    await child.ended;
    return log;
  };
}

function linesOf(log: string): { time: string; server: string; target: string; totalMs: number }[] {
  return JSON.parse(`[${readFileSync(log, 'utf8').trim().replaceAll('\n', ',')}]`) as ReturnType<
    typeof linesOf
  >;
}

function recorded(log: string): Request[] {
  const lines = linesOf(log);
  const firstMs = Math.min(...lines.map(({ time }) => Date.parse(time)));
  return lines.map(({ time, target }) => ({ atMs: Date.parse(time) - firstMs, path: target }));
}

interface Times {
  readonly meanMs: number;
  readonly p99Ms: number;
}

function timesOf(log: string): Times {
  const timesMs = Float64Array.from(linesOf(log), ({ totalMs }) => totalMs).sort();
  return {
    meanMs: timesMs.reduce((total, ms) => total + ms) / timesMs.length,
    p99Ms: timesMs[Math.ceil(0.99 * timesMs.length) - 1] ?? NaN,
  };
}

async function simulate(model: Model, log: string, ...more: string[]): Promise<Summary['points']> {
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [
    fileURLToPath(new URL('../../packages/cli/bin/rserpool.js', import.meta.url)),
    ...['sim', 'run', '--workload', log, '--vary', `policy=${compared.join()}`, '--json', '--output', folder],
    ...['--set', `concurrency=${model}`, '--set', `fullLoadRequests=${fullLoadRequests}`, ...more],
  ]);
  if (!isShort) process.stderr.write(stderr);
  return (JSON.parse(stdout.split('\n', 1)[0] ?? '') as Summary).points;
}

function simulatedTimes(point: Summary['points'][number] | undefined): Times {
  const { handlingTime, p99 } = point?.estimates ?? {};
  if (handlingTime === undefined || p99 === undefined) throw new Error('a point has no simulated result');
  return { meanMs: 1_000 * handlingTime.mean, p99Ms: 1_000 * p99.mean };
}

async function print(model: Model, log: string, replays: readonly string[]): Promise<void> {
  // The simulator has the servers in the order of their addresses.
  const ports = [...new Set(linesOf(log).map(({ server }) => Number(server.split(':')[1])))];
  const trueSpeeds = ports.sort((one, other) => one - other).map((port) => speedsByPort.get(port));
  const estimated = await simulate(model, log);
  const informed = isShort
    ? estimated
    : await simulate(model, log, '--set', `recordedSpeeds=${trueSpeeds.join('+')}`);
  const rows = compared.map((policy, index) => ({
    policy,
    real: timesOf(replays[index] ?? ''),
    simulated: simulatedTimes(estimated[index]),
    informed: simulatedTimes(informed[index]),
  }));
  const found = estimated[0]?.servers?.map(({ speed }) => speed.toFixed(2)) ?? [];
  console.log(
    `${model}, ${linesOf(log).length} requests, speeds ${trueSpeeds.join(', ')}, estimated as ${found.join(', ')}`,
  );
  console.log('  Real time, and simulated / real (in brackets: if the simulator is told the speeds)');
  for (const row of rows) {
    const text = (key: keyof Times): string => {
      const ratio = (side: 'simulated' | 'informed'): string => (row[side][key] / row.real[key]).toFixed(2);
      return `${row.real[key].toFixed(0).padStart(4)} ms ${ratio('simulated')} (${ratio('informed')})`;
    };
    console.log(`  ${row.policy.padEnd(21)} mean ${text('meanMs')}   99th percentile ${text('p99Ms')}`);
  }
  const [real, simulated] = (['real', 'simulated'] as const).map((side) =>
    rows
      .toSorted((one, other) => one[side].meanMs - other[side].meanMs)
      .map(({ policy }) => policy)
      .join(' < '),
  );
  console.log(
    `  Order by the mean: ${real === simulated ? `the same, ${real}` : `really ${real}, simulated ${simulated}`}`,
  );
}

const pools = await Promise.all(
  models.map(async (model) => ({
    model,
    record: await startPool(model, 'random'),
    replays: await Promise.all(compared.map((policy) => startPool(model, policy))),
  })),
);
const requests = traffic(new RandomStream(Number(values.seed)), durationMs);
const pauses = monitorEventLoopDelay();
pauses.enable();
const logs = await Promise.all(
  pools.map(async ({ model, record, replays }) => {
    const log = await record(requests);
    // Bursts at all proxies in the same moment would make them wait for the processors.
    const replayed = replays.map((replay, index) => sleep(700 * index).then(() => replay(recorded(log))));
    return { model, log, replays: await Promise.all(replayed) };
  }),
);
pauses.disable();
for (const { model, log, replays } of logs) await print(model, log, replays);
// A pause of the clients and servers makes a burst that the recording did not have.
console.log(
  `Longest pause of this process: ${Math.round(pauses.max / 1e6)} ms; load average: ${loadavg()[0] ?? 0}`,
);
process.exit();
