// The first process of the machine `lan`. It builds what all platforms need, and then tries them side by side.
import { inspect, parseArgs } from 'node:util';
import { composeLogs, startDocker, tryCompose } from './docker.ts';
import { ipv4, ipv6 } from './kubernetes.ts';
import { startNetwork } from './machines.ts';
import { kubernetesLogs, tryKubernetes } from './pool-scenarios.ts';
import { endedDaemons, fromManual, shell, step } from './steps.ts';
import { systemdLogs, trySystemd } from './systemd.ts';

const { values, positionals } = parseArgs({ options: { ipv4: { type: 'boolean' } }, allowPositionals: true });

interface Platform {
  readonly run: (prepared: Promise<void>) => Promise<void>;
  readonly logs: () => Promise<string>;
}

const platforms: Readonly<Record<string, Platform>> = {
  docker: { run: (prepared) => prepared.then(tryCompose), logs: () => shell(composeLogs) },
  systemd: { run: (prepared) => prepared.then(trySystemd), logs: systemdLogs },
  kubernetes: {
    run: (prepared) => tryKubernetes(values.ipv4 === true ? ipv4 : ipv6, prepared),
    logs: () => shell(kubernetesLogs),
  },
};

async function prepare(): Promise<void> {
  await Promise.all([startDocker(), shell('cp -r /lab/deploy .')]);
  await shell(fromManual('operations/deployment.md', 'docker build'), { folder: '/home/deploy' });
}

/** @returns why it has failed, after the logs that may explain it */
async function failuresOf(name: string, { run, logs }: Platform, prepared: Promise<void>): Promise<string[]> {
  try {
    await run(prepared);
    return [];
  } catch (error) {
    console.log(`--- the logs of ${name}\n${await logs().catch(String)}`);
    return [`--- ${name} has FAILED: ${inspect(error)}`];
  }
}

const names = positionals.length > 0 ? positionals : Object.keys(platforms);
if (!names.every((name) => Object.hasOwn(platforms, name))) {
  console.error(`cluster: expected some of ${Object.keys(platforms).join(', ')}, but got ${names.join(' ')}`);
  process.exit(2);
}
const chosen = Object.entries(platforms).filter(([name]) => names.includes(name));

process.env['npm_config_offline'] = 'true';
await startNetwork();
const prepared = step('the package is installed, and its image is built', prepare);
const failures = (
  await Promise.all(chosen.map(([name, platform]) => failuresOf(name, platform, prepared)))
).flat();
const cpuSeconds = Math.round(Number(await shell('cat /sys/fs/cgroup/cpuacct/cpuacct.usage')) / 1e9);
const summary = `cluster: ${failures.length === 0 ? 'passed' : 'FAILED; see test/interop/cluster/.work/logs'}`;
const lines = [
  ...endedDaemons(),
  ...failures,
  `${summary} (${Math.round(process.uptime())} s, ${cpuSeconds} s of CPU time)`,
];
process.stdout.write(`${lines.join('\n')}\n`, () => process.exit(failures.length === 0 ? 0 : 1));
