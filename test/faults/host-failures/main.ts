import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import { missingProgram } from '@rserpool/testkit/needs';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { integerFrom, readOptions, refuse } from '../../../scripts/command-line.ts';
import { conditions } from './conditions.ts';
import { bundlePrograms, bundleSweep, makeSecrets, root } from './install.ts';
import { outcomes, sweeps, transports } from './row-order.ts';
import type { PointReport, RowOrder } from './row-order.ts';
import { startupCalls, systemCalls } from './system-calls.ts';
import { table } from './table.ts';

const causesOf = {
  conditions: Object.keys(conditions),
  calls: Object.keys(systemCalls),
  startup: startupCalls,
};
/** Only ends a row that hangs, such as one whose program no longer answers its injector. */
const rowLimitMs = 45 * 60_000;

const help = `Breaks the host of every long-running program, and checks that it works again: test/README.md. It needs Linux and root.

  npm run host-failures -- [--sweep NAME] [--row NAME]... [--cause NAME]... [--transport NAME]... [--checkout PATH]

Options
  --sweep NAME      conditions: real failures of the host (the default)
                    calls: the n-th system call of a job fails
                    startup: the n-th system call of a new process fails
  --row NAME        one of the rows below (all)
  --cause NAME      one of the sweep's conditions or system calls below (all)
  --transport NAME  ${transports.join(', ')} (tcp)
  --depth N         the highest n (2)
  --jobs N          rows that run side by side; they mostly wait (12)
  --checkout PATH   the built checkout whose programs are tested (this one)
  --verbose         print each point that passes too

Rows
  ${Object.keys(table).join('\n  ')}

Conditions
  ${causesOf.conditions.join('\n  ')}

System calls
  ${causesOf.calls.join('\n  ')}

Example
  npm run host-failures -- --row sara-active --cause recreated-interface

Exit code 1: a point has failed; 2: wrong options.
`;

const values = readOptions(help, {
  sweep: { type: 'string', default: 'conditions' },
  row: { type: 'string', multiple: true, default: Object.keys(table) },
  cause: { type: 'string', multiple: true },
  transport: { type: 'string', multiple: true, default: ['tcp'] },
  depth: { type: 'string', default: '2' },
  jobs: { type: 'string', default: '12' },
  checkout: { type: 'string', default: root },
  verbose: { type: 'boolean', default: false },
});
const sweep = oneOf(sweeps, 'sweep', values.sweep);
const causes = values.cause?.map((name) => oneOf(causesOf[sweep], 'cause', name)) ?? causesOf[sweep];
const depth = integerFrom(1, 'depth', values.depth);
const jobs = integerFrom(1, 'jobs', values.jobs);
const checkout = resolve(values.checkout);
const waiting = values.row.flatMap((row) =>
  values.transport.map((transport) => ({
    row: oneOf(Object.keys(table), 'row', row),
    transport: oneOf(transports, 'transport', transport),
  })),
);
if (!existsSync(join(checkout, 'packages/cli/dist/bundle')))
  refuse(`run 'npm run pack' in ${checkout} first`);
const obstacle = whyNoNetworks() ?? missingProgram('nft', 'openssl', 'prlimit', 'unshare');
if (obstacle !== undefined) refuse(obstacle);

const folder = mkdtempSync(join(tmpdir(), 'rserpool-host-failures-'));
process.once('exit', () => rmSync(folder, { recursive: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
await bundleSweep(folder);
await bundlePrograms(join(folder, 'programs'), checkout);
makeSecrets(folder);

const reports: PointReport[] = [];
await Promise.all(Array.from({ length: jobs }, runWaiting));
const points = reports.filter(({ outcome }) => outcome !== 'not reached').length;
console.log(`\n${points} points tried: ${tally(reports)}`);
if (points === 0 || reports.some(({ outcome }) => !outcomes[outcome])) process.exitCode = 1;

function oneOf<Name extends string>(names: readonly Name[], option: string, text: string): Name {
  return (
    names.find((name) => name === text) ??
    refuse(`--${option}: expected one that --help lists, got '${text}'`)
  );
}

function tally(some: readonly PointReport[]): string {
  return Object.keys(outcomes)
    .map((name) => ({ name, count: some.filter(({ outcome }) => outcome === name).length }))
    .flatMap(({ name, count }) => (count === 0 ? [] : [`${count} ${name}`]))
    .join(', ');
}

async function runWaiting(): Promise<void> {
  for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
    const { row, transport } = next;
    const ofRow: PointReport[] = [];
    await runRow(row, transport, (report) => {
      const { point, outcome, details = '' } = report;
      ofRow.push(report);
      if (!outcomes[outcome])
        console.log(`FAILED ${row} ${transport} ${point}: ${outcome}\n${indent(details)}`);
      else if (values.verbose) console.log(`  ${row} ${transport} ${point}: ${outcome}`);
    });
    reports.push(...ofRow);
    console.log(`${row} ${transport}: ${tally(ofRow) || 'no points'}`);
    if (ofRow.some(({ outcome }) => !outcomes[outcome]))
      console.log(`  again: npm run host-failures -- --sweep ${sweep} --row ${row} --transport ${transport}`);
  }
}

function indent(text: string): string {
  return text.replace(/^(.{0,300}).*$/gm, '    $1');
}

/** Whatever a row mounts, connects or starts ends with its namespaces, even after SIGKILL. */
async function runRow(
  row: string,
  transport: string,
  onReport: (report: PointReport) => void,
): Promise<void> {
  const cwd = mkdtempSync(join(folder, `${row}-`));
  symlinkSync(folder, join(cwd, 'secrets'));
  mkdirSync('/run/netns', { recursive: true });
  const order: RowOrder = { sweep, row, causes, depth, checkout, programs: join(folder, 'programs') };
  const namespaces = ['unshare', '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
  // The shell stays as process 1, to reap orphans.
  const init = ['sh', '-c', 'mount -t tmpfs netns /run/netns && "$@"; exit', 'sh'];
  const command = [process.execPath, join(folder, 'sweep-row.js'), JSON.stringify(order)];
  const child = new Subprocess([...namespaces, ...init, ...command], {
    cwd,
    detached: true, // else a frozen program could bring SIGHUP upon the caller's whole process group
    env: {
      PATH: process.env['PATH'],
      RSERPOOL_INSECURE: 'true', // for the peers in that process; the machines of its LAN set it themselves
      RSERPOOL_KEY: randomBytes(32).toString('hex'),
      ...(transport === 'tls'
        ? { RSERPOOL_CREDENTIAL: join(folder, 'keys/anybody') }
        : { RSERPOOL_TRANSPORT: transport }),
    },
    onLine(line, from) {
      if (from === 'stdout') onReport(JSON.parse(line) as PointReport);
    },
  });
  const timer = setTimeout(() => child.kill('SIGKILL'), rowLimitMs);
  const { code } = await child.ended;
  clearTimeout(timer);
  if (code === 0) return;
  const details = [`the row has ended (${code ?? 'it took too long'})`, ...child.stderr.items].join('\n');
  onReport({ point: 'remaining points', outcome: 'sweep error', details });
}
