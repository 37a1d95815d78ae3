import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { build } from 'esbuild';
import { integerFrom, readOptions, refuse } from '../../../scripts/command-line.ts';
import { makeSecrets, root } from '../host-failures/install.ts';
import { addresses } from '../host-failures/row.ts';
import { plantedScene, scenes } from './scenes.ts';
import type { Scene } from './scenes.ts';
import { leakedResources, resources } from './usage.ts';
import type { Usage } from './usage.ts';
import { Wave } from './wave.ts';

const help = `Lets servers and clients come and go past each long-lived role, and checks that it does not grow: test/README.md.

  test/support/own-network node test/faults/churn/main.ts [--scene NAME]... [--transport NAME] [--peers N]

Options
  --scene NAME        ${Object.keys(scenes).join(', ')} (all)
  --transport NAME    tcp, sctp-udp or tls (tcp)
  --peers N           servers or clients in each scene (10000)
  --wave N            how many of them come at once; lower it on a busy machine (50)
  --plants            run programs with planted leaks instead, and fail unless exactly those are found
  --snapshots FOLDER  write a heap snapshot of each process at both measurements

Exit code 1: a process has grown or failed; 2: wrong options.
`;

/** The first measurement comes after this share of the peers, which fill the bounded caches. */
const warmUpShare = 0.3;
/** Longer than a role remembers a peer on purpose. SIP's 32 s for retransmissions are the longest. */
const forgetMs = 35_000;

const values = readOptions(help, {
  scene: { type: 'string', multiple: true, default: Object.keys(scenes) },
  transport: { type: 'string', default: 'tcp' },
  peers: { type: 'string', default: '10000' },
  wave: { type: 'string', default: '50' },
  plants: { type: 'boolean', default: false },
  snapshots: { type: 'string' },
});
const waveSize = integerFrom(1, 'wave', values.wave);
const waveCount = Math.ceil(integerFrom(2 * waveSize, 'peers', values.peers) / waveSize);
const chosen = values.scene.map((name) => ({
  name,
  scene: scenes[name] ?? refuse(`unknown scene '${name}'`),
}));
if (!['tcp', 'sctp-udp', 'tls'].includes(values.transport))
  refuse('--transport must be tcp, sctp-udp or tls');
if (networkInterfaces()['eth0']?.[0]?.address !== addresses.peers)
  refuse('start this through test/support/own-network, since it uses fixed ports');

const folder = mkdtempSync(join(tmpdir(), 'rserpool-churn-'));
process.once('exit', () => rmSync(folder, { recursive: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
await install();
for (const { name, scene } of values.plants ? [{ name: 'plants', scene: plantedScene }] : chosen)
  await play(name, scene);

/** Builds the programs, and sets the variables that they and the peers in this process read. */
async function install(): Promise<void> {
  const entryPoints = [join(import.meta.dirname, 'programs/*.ts')];
  await build({ entryPoints, outdir: folder, format: 'esm', target: 'node26' });
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  makeSecrets(folder);
  Object.assign(process.env, {
    HOME: folder,
    TMPDIR: folder,
    RSERPOOL_KEY: randomBytes(32).toString('hex'),
    RSERPOOL_INSECURE: String(values.transport !== 'tls'),
    RSERPOOL_REGISTRAR: `${addresses.peers}:3863`,
    ...(values.transport === 'tls'
      ? { RSERPOOL_CREDENTIAL: join(folder, 'keys/anybody') }
      : { RSERPOOL_TRANSPORT: values.transport }),
  });
}

function start(name: string, line: string): Subprocess {
  const [program, ...args] = line.split(' ');
  const file = program === 'rserpool' ? join(root, 'packages/cli/bin/rserpool.js') : 'library.js';
  // Functions that V8 discards would hide a leak, the records of its optimiser look like one, and concurrent sweeping makes the heap's size inexact.
  const node = [
    process.execPath,
    '--expose-gc',
    '--no-flush-bytecode',
    '--no-opt',
    '--no-maglev',
    '--single-threaded-gc',
    '--import',
    './probe.js',
  ];
  return new Subprocess([...node, file, ...args], { name, cwd: folder, ipc: true, keptLines: 2 * waveSize });
}

async function measure(child: Subprocess, label: string): Promise<Usage> {
  child.send({ snapshotPath: values.snapshots && resolve(values.snapshots, `${label}.heapsnapshot`) });
  return (await child.messages.take((message) => typeof message === 'object')) as Usage;
}

async function play(sceneName: string, scene: Scene): Promise<void> {
  const programs = {
    registrar: `rserpool registrar --asap ${addresses.peers}:3863 --enrp ${addresses.peers}:9901`,
    ...scene.programs,
  };
  const processes = new Map(Object.entries(programs).map(([name, line]) => [name, start(name, line)]));
  const startMs = performance.now();
  let waves = 0;
  const passWave = async (): Promise<void> => {
    const wave = new Wave(++waves, waveSize, processes);
    await scene.visit(wave).finally(() => wave.end());
  };
  const usagesAfter = async (lastWave: number): Promise<Map<string, Usage>> => {
    while (waves < lastWave - 1) await passWave();
    await sleep(forgetMs);
    await passWave(); // some expired records are dropped only when a new one is made
    await sleep(forgetMs);
    const usages = new Map<string, Usage>();
    for (const [name, child] of processes)
      usages.set(name, await measure(child, `${sceneName}-${name}-${waves}`));
    return usages;
  };
  try {
    const before = await usagesAfter(Math.ceil(warmUpShare * waveCount));
    const after = await usagesAfter(waveCount);
    const seconds = Math.round((performance.now() - startMs) / 1_000);
    console.log(`${sceneName}: ${waves * waveSize} peers over ${values.transport} in ${seconds} s`);
    for (const [name, usage] of after) judge(name, before.get(name) ?? assert.fail(name), usage);
  } catch (error) {
    process.exitCode = 1;
    console.error(`${sceneName} has failed in wave ${waves}:`, error);
    for (const [name, { stderr }] of processes)
      console.error([`${name}:`, ...stderr.items.slice(-5)].join('\n  '));
  } finally {
    await Promise.all([...processes.values()].map((child) => child.stop('SIGKILL')));
  }
}

function judge(role: string, before: Usage, after: Usage): void {
  const leaked = leakedResources(before, after).join(', ');
  const planted = resources.find((name) => name === role) ?? '';
  const figures = resources.map((name) => {
    const growth = (after[name] - before[name]).toLocaleString('en', { signDisplay: 'always' });
    return `${name} ${before[name].toLocaleString('en')} ${growth}`;
  });
  if (leaked !== '') figures.push(`leaks ${leaked}`);
  console.log(`  ${leaked === planted ? 'ok  ' : 'FAIL'} ${role.padEnd(15)} ${figures.join('; ')}`);
  if (leaked !== planted) process.exitCode = 1;
}
