import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import { missingProgram } from '@rserpool/testkit/needs';
import { integerFrom, readOptions, refuse } from '../../../../scripts/command-line.ts';
import { install } from '../install.ts';
import { pools } from './pool-site.ts';
import { runScenario } from './run-scenario.ts';
import { scenarios } from './scenarios.ts';

const transports = ['tcp', 'sctp-udp', 'tls'] as const;

const help = `A pool of real processes under partial partitions, kills, freezes and loss: test/faults/trial/README.md. It needs Linux and root.

  npm run partitions -- [--transport NAME]... [--scenario NAME]... [--jobs 4] [--package PATH]

Options
  --transport NAME  ${transports.join(', ')} (all)
  --scenario NAME   one of those below (all)
  --jobs N          scenarios that run side by side, each for about a minute (4)
  --package PATH    a tarball of rserpool, or a checkout after "npm run build:packages" (this one)

Scenarios
  ${Object.keys(scenarios).join('\n  ')}

Example
  npm run partitions -- --transport tls --scenario isolated-registrar

Exit code 1: a scenario has failed; 2: wrong options.
`;

const values = readOptions(help, {
  transport: { type: 'string', multiple: true, default: [...transports] },
  scenario: { type: 'string', multiple: true, default: Object.keys(scenarios) },
  jobs: { type: 'string', default: '4' },
  package: { type: 'string' },
});
const jobs = integerFrom(1, 'jobs', values.jobs);
const waiting = values.transport.flatMap((text) =>
  values.scenario.map((name) => ({
    name,
    transport:
      transports.find((each) => each === text) ??
      refuse(`--transport: expected ${transports.join(', ')}, got '${text}'`),
    scenario: scenarios[name] ?? refuse(`--scenario: expected one that --help lists, got '${name}'`),
  })),
);
if (values.package !== undefined && !existsSync(values.package))
  refuse(`--package: there is no ${values.package}`);
const obstacle = whyNoNetworks() ?? missingProgram('nft', 'flock');
if (obstacle !== undefined) refuse(obstacle);

const interruption = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => interruption.abort());
const project = mkdtempSync(join(tmpdir(), 'rserpool-project-'));
process.once('exit', () => rmSync(project, { recursive: true }));
await install(project, values.package);
makeCredentials(join(project, 'keys'));
const logs = mkdtempSync(join(tmpdir(), 'rserpool-partitions-'));
await Promise.all(Array.from({ length: jobs }, runWaiting));
if (process.exitCode === undefined) rmSync(logs, { recursive: true });

function makeCredentials(folder: string): void {
  const names = pools.join(' ');
  const access = ['registrar registrar', `server serve ${names}`, `client use ${names}`];
  mkdirSync(folder);
  writeFileSync(join(folder, 'access.txt'), `${access.join('\n')}\n`);
  execFileSync(process.execPath, [join(project, 'node_modules/rserpool/bin/rserpool.js'), 'keys', folder], {
    stdio: 'pipe',
  });
}

async function runWaiting(): Promise<void> {
  const { signal } = interruption;
  for (let next = waiting.shift(); next !== undefined && !signal.aborted; next = waiting.shift()) {
    const { name, transport, scenario } = next;
    const logFile = join(logs, `${transport}-${name}.log`);
    const { problems, acknowledged, failed } = await runScenario(
      scenario,
      { transport, project, logFile },
      signal,
    ).catch((error: unknown) => ({ problems: [String(error)], acknowledged: 0, failed: 0 }));
    const result = problems.length === 0 ? 'passed' : 'FAILED';
    console.log(`${result} ${transport} ${name}: ${acknowledged} updates acknowledged, ${failed} failed`);
    if (problems.length === 0) continue;
    process.exitCode = 1;
    for (const problem of problems.slice(0, 20)) console.log(`  ${problem}`);
    console.log(`  the output of all processes: ${logFile}`);
    console.log(`  again: npm run partitions -- --transport ${transport} --scenario ${name}`);
  }
}
