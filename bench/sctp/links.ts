// Two machines as network namespaces. Needs root, and python3 for MPTCP.
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { jobPair } from '../../packages/pool/test/system/job-pair.ts';
import type { JobPair } from '../../packages/pool/test/system/job-pair.ts';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { addSecondNetwork, secondAddressOf } from '@rserpool/testkit/two-networks';
import { withoutKoffi } from '../hosts.ts';
import { cpuMsOf } from '../measures.ts';
import type { LoadAddress, Usage } from './load-peer.ts';
import { LoadProcess } from './peer-pair.ts';
import { report, reportFigure, round } from './report.ts';

interface Setting {
  readonly lan: Lan;
  readonly server: Machine;
  readonly client: Machine;
  readonly folder: string;
}

const linkBytes = 24_000_000;
const messageBytes = 60_000;

/** Two links of 10 Mbit/s: beside the kernel's MPTCP, and a file of `rserpool run`. */
export function measureLinks(): Promise<void> {
  return withMachines(async (setting) => {
    const { lan, server, client, folder } = setting;
    addSecondNetwork(lan, [server, client], '10mbit');
    if (hasMptcp(server)) await compareWithMptcp(setting);
    else report('skipped', { reason: 'the comparison with MPTCP needs net.mptcp.enabled = 1' });
    const pair = await jobPair(server, client, folder);
    const one = await transferFile(pair, folder, linkBytes, 'off');
    const both = await transferFile(pair, folder, linkBytes, 'lia');
    reportFigure('24 MB through run: rate, times one link', one.elapsedMs / both.elapsedMs, '>= 1.7');
  });
}

/** The CPU time of both sides for a GiB from file to file, over a link with an MTU of 1,500. Like `run`, the copy computes SHA-256 on both sides. */
export function measureFile(): Promise<void> {
  return withMachines(async ({ server, client, folder }) => {
    process.env['NODE_OPTIONS'] = withoutKoffi;
    const { cpuMs } = await transferFile(await jobPair(server, client, folder), folder, 2 ** 30, 'lia');
    delete process.env['NODE_OPTIONS'];
    const beforeMs = childrenCpuMs();
    const hashed = `const hash = require('node:crypto').createHash('sha256'); const hashed = (from) => from.on('data', (data) => hash.update(data));`;
    const receive = `${hashed} const server = net.createServer((from) => { hashed(from).pipe(fs.createWriteStream('${folder}/copy')); server.close(); }).listen(5001, console.log)`;
    const receiver = await started(server.start(process.execPath, '-e', receive));
    client.exec(
      process.execPath,
      '-e',
      `${hashed} hashed(fs.createReadStream('${folder}/data')).pipe(net.connect(5001, '${server.address}'))`,
    );
    await once(receiver, 'exit');
    const tcpCpuMs = childrenCpuMs() - beforeMs;
    report('file', { cpuMs, tcpCpuMs });
    reportFigure('1 GiB through run: CPU, times a TCP copy that hashes', cpuMs / tcpCpuMs, '<= 3');
  });
}

async function withMachines(measure: (setting: Setting) => Promise<void>): Promise<void> {
  const reason = whyNoNetworks();
  if (reason !== undefined) {
    report('skipped', { reason });
    return;
  }
  const lan = new Lan();
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-links-'));
  try {
    await measure({ lan, server: lan.machine(1), client: lan.machine(2), folder });
  } finally {
    await lan.close();
    rmSync(folder, { recursive: true });
  }
}

/** The setting is missing if the kernel was built without MPTCP. */
function hasMptcp(machine: Machine): boolean {
  return machine.exec('sysctl', '--ignore', '--values', 'net.mptcp.enabled').trim() === '1';
}

async function compareWithMptcp(setting: Setting): Promise<void> {
  const [ours, mptcp] = [await ourMbitPerSecond(setting), await mptcpMbitPerSecond(setting)];
  report('two links', { mbitPerSecond: round(ours, 1), mptcpMbitPerSecond: round(mptcp, 1) });
  reportFigure('two links of 10 Mbit/s: rate, times MPTCP', ours / mptcp, '>= 0.95');
}

async function ourMbitPerSecond({ server, client }: Setting): Promise<number> {
  const receiver = new LoadProcess('sctp-all-networks', server);
  const sender = new LoadProcess('sctp-all-networks', client);
  const ports = await receiver.tell<LoadAddress>({ do: 'listen' });
  await sender.tell({ do: 'connect', to: { ...ports, addresses: [server.address] } });
  const count = linkBytes / messageBytes;
  const [{ elapsedMs }] = await Promise.all([
    receiver.tell<Usage>({ do: 'expect', count }),
    sender.tell({ do: 'send', count, messageBytes }),
  ]);
  await Promise.all([sender.stop(), receiver.stop()]);
  return ((linkBytes - messageBytes) * 8) / elapsedMs / 1_000; // the time begins with the end of the first message
}

async function mptcpMbitPerSecond({ server, client }: Setting): Promise<number> {
  const program = join(import.meta.dirname, 'mptcp.py');
  for (const machine of [server, client])
    machine.ip('mptcp', 'limits', 'set', 'subflows', 2, 'add_addr_accepted', 2);
  server.ip('mptcp', 'endpoint', 'add', secondAddressOf(server), 'dev', 'eth1', 'signal');
  await started(server.start('python3', program, '0.0.0.0'));
  return Number(client.exec('python3', program, server.address, String(linkBytes)));
}

async function transferFile(
  { element, run }: JobPair,
  folder: string,
  sizeBytes: number,
  mode: string,
): Promise<Usage> {
  writeFileSync(join(folder, 'data'), Buffer.alloc(sizeBytes, randomBytes(1_000)));
  const usedMs = (): number => childrenCpuMs() + cpuMsOf(element.pid);
  const [startMs, beforeMs] = [performance.now(), usedMs()];
  const { stdout, stderr } = await run(
    '--multipath',
    mode,
    '--transferfile',
    '{}',
    `wc -c {} # ${mode}`,
    ':::',
    'data',
  ).end();
  if (!stdout.startsWith(`${sizeBytes} `)) throw new Error(`the file has not arrived: ${stderr}`);
  return { elapsedMs: performance.now() - startMs, cpuMs: usedMs() - beforeMs };
}

async function started(child: ChildProcess): Promise<ChildProcess> {
  if (child.stdout !== null) await once(child.stdout, 'data', { signal: AbortSignal.timeout(30_000) });
  return child;
}

/** Of those that have ended. */
function childrenCpuMs(): number {
  return cpuMsOf(process.pid, true) - cpuMsOf(process.pid);
}
