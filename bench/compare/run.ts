// One order service on RSerPool, NATS and Moleculer: three servers and 50 customers, while something dies.
//   npm run compare [-- --short]
// Needs Debian's nats-server for NATS; without it, the others are compared.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@rserpool/testkit';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { build } from 'esbuild';
import { BenchProcess } from '../bench-process.ts';
import { cpuMsOf } from '../measures.ts';
import type { Happened } from './customers.ts';
import type { SystemName } from './server.ts';

const isShort = process.argv.includes('--short');
const [warmUpCalls, steadyMs, afterFaultMs] = isShort ? [500, 1_000, 2_500] : [10_000, 4_000, 6_000];
const faults = ['kill -9 a server', 'SIGTERM to a server', 'kill -9 in the middle'] as const;
type Fault = (typeof faults)[number];

/** As one file each, as `rserpool` comes from npm: starting from the sources would take most of the processor time. */
const programs = new URL('../../dist/compare/', import.meta.url);
await build({
  entryPoints: ['server.ts', 'customers.ts'].map((name) => fileURLToPath(new URL(name, import.meta.url))),
  outdir: fileURLToPath(programs),
  ...{ bundle: true, splitting: true, platform: 'node', format: 'esm', logLevel: 'warning' },
  conditions: ['@rserpool/source'],
  external: ['moleculer', 'nats'],
});

const memory = '/dev/shm'; // so that the disk does not count
const directory = mkdtempSync(join(existsSync(memory) ? memory : tmpdir(), 'rserpool-compare-'));
process.once('exit', () => {
  rmSync(directory, { recursive: true });
});
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130));

interface Middle {
  readonly nodes: readonly Subprocess[];
  /** Tells servers and clients where they are. */
  readonly environment: string;
}

/** Starts a node, and waits until its health check answers. */
async function startNode(health: string, command: string, ...args: string[]): Promise<Subprocess> {
  const node = new Subprocess([command, ...args], { stdout: 'ignore', stderr: 'inherit' });
  while (!(await fetch(health).catch(() => undefined))?.ok) {
    if (!node.isRunning) throw new Error(`${command} has ended`);
    await setTimeout(50);
  }
  return node;
}

/** What stands between servers and clients, as its makers recommend it for production. */
const startMiddle: Record<SystemName, () => Promise<Middle>> = {
  async rserpool() {
    const [asap = [], enrp = [], http = []] = await addresses(3, 2);
    const command = fileURLToPath(new URL('../../packages/cli/bin/rserpool.js', import.meta.url));
    const nodes = asap.map((address, index) => {
      const listen = ['--asap', address, '--enrp', enrp[index] ?? '', '--peer', enrp[1 - index] ?? ''];
      const health = `http://${http[index]}/readyz`;
      const options = [
        ...listen,
        '--http',
        http[index] ?? '',
        '--transport',
        'sctp-udp',
        '--log-level',
        'error',
      ];
      return startNode(health, process.execPath, command, 'registrar', ...options);
    });
    const registrars = asap.map((address) => `sctp://${address}`); // these select SCTP for servers and clients too
    return { nodes: await Promise.all(nodes), environment: `RSERPOOL_REGISTRAR=${registrars.join(' ')}` };
  },
  async nats() {
    const [client = [], cluster = [], http = []] = await addresses(3, 3);
    const nodes = client.map((address, index) => {
      const [host = '', port = ''] = address.split(':');
      const routes = cluster.map((route) => `nats://${route}`);
      return startNode(
        `http://${http[index]}/healthz`,
        'nats-server',
        ...['--addr', host, '--port', port, '--http_port', http[index]?.split(':')[1] ?? ''],
        ...['--name', `node-${index}`, '--cluster_name', 'compare', '--cluster', routes[index] ?? ''],
        ...['--routes', routes.join(), '--jetstream', '--store_dir', join(directory, port)],
        ...['--log', join(directory, `${port}.log`)],
      );
    });
    return { nodes: await Promise.all(nodes), environment: `NATS_URL=${client.join()}` };
  },
  moleculer: () => Promise.resolve({ nodes: [], environment: `NAMESPACE=compare-${Date.now()}` }),
};

/** @returns lists of free addresses on this machine */
async function addresses(lists: number, length: number): Promise<string[][]> {
  const ports = await freePorts(lists * length);
  return Array.from({ length: lists }, (_, list) =>
    ports.slice(list * length, (list + 1) * length).map((port) => `127.0.0.1:${port}`),
  );
}

interface Result extends Happened {
  /** Of customers, servers and what is in the middle, before the fault. */
  readonly cpuMicroseconds: number;
}

async function tryOut(system: SystemName, fault: Fault): Promise<Result> {
  const { nodes, environment } = await startMiddle[system]();
  const start = (program: string, ...args: number[]): BenchProcess =>
    new BenchProcess(new URL(program, programs), [system, ...args], [], ['env', environment]);
  const servers = [1, 2, 3].map(() => start('server.js'));
  await Promise.all(servers.map((server) => server.next()));
  const customers = start('customers.js', warmUpCalls);
  await customers.next();
  await customers.ask('go on');

  const processes = [...nodes, ...servers, customers];
  const before = new Map(processes.map(({ pid }) => [pid, cpuMsOf(pid)]));
  await setTimeout(steadyMs);
  const usedMs = ({ pid }: { readonly pid: number }): number => cpuMsOf(pid) - (before.get(pid) ?? 0);
  const cpuMs = processes.reduce((sum, each) => sum + usedMs(each), 0);
  const [busiest] = servers.sort((one, other) => usedMs(other) - usedMs(one));
  const steady = await customers.ask<Happened>('go on');

  if (fault === 'kill -9 in the middle') nodes[0]?.kill('SIGKILL');
  else busiest?.kill(fault === 'kill -9 a server' ? 'SIGKILL' : 'SIGTERM');
  await setTimeout(afterFaultMs);
  const happened = await customers.ask<Happened>('end');

  await Promise.all([customers, ...servers].map((program) => program.stop()));
  for (const node of nodes) await node.stop('SIGKILL');
  return {
    ...{ calls: steady.calls + happened.calls, slowestMs: happened.slowestMs },
    ...{ lost: steady.lost + happened.lost, repeated: steady.repeated + happened.repeated },
    cpuMicroseconds: (1_000 * cpuMs) / steady.calls,
  };
}

/** A row of the table. */
function row(...cells: readonly string[]): string {
  const widths = [21, 9, 5, 4, 8, 12, 8];
  return cells
    .map((cell, index) => (index < 2 ? cell.padEnd(widths[index] ?? 0) : cell.padStart(widths[index] ?? 0)))
    .join('  ');
}

const hasNats = spawnSync('nats-server', ['--version']).error === undefined;
if (!hasNats) console.log('skipped: nats-server is not installed');
const systems = (Object.keys(startMiddle) as SystemName[]).filter((name) => hasNats || name !== 'nats');

console.log(row('what happens', 'system', 'calls', 'lost', 'repeated', 'slowest call', 'CPU/call'));
for (const fault of isShort ? faults.slice(0, 1) : faults) {
  const running: Promise<unknown>[] = [];
  for (const system of systems) {
    if (system === 'moleculer' && fault === 'kill -9 in the middle') continue; // there is nothing
    const trial = tryOut(system, fault).then(({ calls, lost, repeated, slowestMs, cpuMicroseconds }) => {
      const counts = [calls, lost, repeated].map(String);
      console.log(
        row(fault, system, ...counts, `${slowestMs.toFixed(0)} ms`, `${cpuMicroseconds.toFixed(0)} µs`),
      );
      if (system === 'rserpool' && lost + repeated > 0) process.exitCode = 1;
    });
    running.push(trial);
    if (!isShort) await trial; // one at a time, so that they do not disturb each other
  }
  await Promise.all(running);
}
