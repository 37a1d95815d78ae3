import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { missingProgram } from '@rserpool/testkit/needs';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import { integerFrom, numberFrom, readOptions, refuse } from '../../../scripts/command-line.ts';
import { install } from './install.ts';
import { runTrial } from './run-trial.ts';
import { transports } from './schedule.ts';

const help = `The shop and a file service on three hosts, under seeded traffic and faults: test/faults/trial/README.md. It needs Linux and root.

  npm run trial -- [--minutes 10] [--transport NAME]... [--seed 1] [--package PATH]

Options
  --minutes N       how long there are faults (10); every 2 minutes have all kinds
  --transport NAME  ${transports.join(', ')}; several run side by side (all)
  --seed N          of the traffic and the faults (1)
  --package PATH    a tarball of rserpool, or a checkout after "npm run build:packages" (this one)
  --commits         sessions with commits instead of the shop and the file service
  --keep            keep the log of a run that passes

Example
  npm run trial -- --minutes 2 --transport tls --seed 7

Progress and problems on standard error, a line of JSON for each transport on standard output. Exit code 1: the trial has
failed; 2: wrong options.
`;

const values = readOptions(help, {
  minutes: { type: 'string', default: '10' },
  transport: { type: 'string', multiple: true, default: [...transports] },
  seed: { type: 'string', default: '1' },
  package: { type: 'string' },
  commits: { type: 'boolean', default: false },
  keep: { type: 'boolean', default: false },
});
const minutes = numberFrom(0.1, 'minutes', values.minutes);
const seed = integerFrom(1, 'seed', values.seed);
const chosen = values.transport.map(
  (text) =>
    transports.find((name) => name === text) ??
    refuse(`--transport: expected ${transports.join(', ')}, got '${text}'`),
);
if (values.package !== undefined && !existsSync(values.package))
  refuse(`--package: there is no ${values.package}`);
const obstacle = whyNoNetworks() ?? missingProgram('tc', 'nft');
if (obstacle !== undefined) refuse(obstacle);

const interruption = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => interruption.abort());
const project = mkdtempSync(join(tmpdir(), 'rserpool-project-'));
process.once('exit', () => rmSync(project, { recursive: true }));
await install(project, values.package);
const runs = chosen.map(async (transport) => {
  const progress = (line: string): void => console.error(`${transport} ${line}`);
  const { failure, counts, memory } = await runTrial({
    transport,
    traffic: values.commits ? 'commits' : 'mixed',
    minutes,
    seed,
    project,
    progress,
    keepsLog: values.keep,
    signal: interruption.signal,
  });
  console.log(JSON.stringify({ transport, minutes, seed, passed: failure === undefined, ...counts, memory }));
  return failure;
});
for (const failure of await Promise.all(runs)) {
  if (failure === undefined) continue;
  console.error(`\n${failure}`);
  process.exitCode = 1;
}
