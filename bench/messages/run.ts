// The message API beside the package ws: CPU time of client and server together, between two hosts, for each kind of work in works.ts.
//   npm run build && node bench/messages/run.ts [WORK ...] [--only tcp,tls,sctp-udp,ws-aes] [--rounds 7] [--short]
//                                                  [--cached] [--against-release | --against INDEX_JS]
// It measures the bundle that npm installs. Each row has its own two processes, and each round runs every row of a work once. Times are
// medians, and ratios are medians of the rounds' ratios: TLS to wss, and all else to ws.
// The row `ws-aes` shows what encrypting the state costs, and `--cached` what it saves not to ask the registrar for each session.
// `--against-release` compares each of our rows with itself in the last release, which is built from git; `--against` does so with any build.
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { makeCredentials } from '@rserpool/operations/operations';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { BenchProcess } from '../bench-process.ts';
import { onTwoHosts, withoutKoffi } from '../hosts.ts';
import type { Hosts } from '../hosts.ts';
import { median } from '../measures.ts';
import { works } from './works.ts';
import type { Work } from './works.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', default: 'tcp,tls' },
    rounds: { type: 'string', default: '7' },
    short: { type: 'boolean', default: false },
    'against-release': { type: 'boolean', default: false },
    against: { type: 'string' },
    cached: { type: 'boolean', default: false },
  },
});
const unknownName = positionals.find((name) => !works.some((work) => work.name === name));
if (unknownName !== undefined)
  throw new Error(`unknown work '${unknownName}'; there are ${works.map(({ name }) => name).join(', ')}`);

const rounds = values.short ? 1 : Number(values.rounds);
/** V8 optimizes code only after thousands of runs, also that which runs once in a session. */
const warmUpRoundsOf = ({ sessions }: Work): number => (values.short ? 0 : sessions > 1 ? 15 : 10);
/** A TLS handshake takes as long as several sessions over TCP. */
const tlsSessionsDivisor = 5;

const staleCacheMs = values.cached ? 1_000 : undefined;

const ownLibrary = new URL('../../packages/cli/dist/bundle/index.js', import.meta.url);
const otherPath = values['against-release']
  ? `${(await builtRelease(lastRelease)).root}/dist/npm/rserpool/dist/bundle/index.js`
  : values.against;
const otherLibrary = otherPath === undefined ? undefined : pathToFileURL(otherPath);

interface Subject {
  readonly name: string;
  /** One of our transports, or a variant of ws. */
  readonly system: string;
  /** Undefined for ws. */
  readonly library?: URL;
}

interface Row {
  readonly name: string;
  /** In each round. */
  readonly sessions: number;
  readonly client: BenchProcess;
  readonly server: BenchProcess;
  /** One for each round, per message. */
  readonly samples: { clientUs: number; serverUs: number; totalUs: number; states: number }[];
}

await using keys = await mkdtempDisposable(join(tmpdir(), 'bench-messages-'));
await makeCredentials(keys.path);
await onTwoHosts(async (hosts) => {
  for (const work of works.filter(({ name }) => positionals.length === 0 || positionals.includes(name)))
    await compare(hosts, values.short ? shortened(work) : work);
});

function shortened(work: Work): Work {
  return { ...work, sessions: Math.min(work.sessions, 5), messages: Math.min(work.messages, 100) };
}

/** The subject of a system's row, after the one that it is compared with. Empty if there is nothing to compare. */
function pairOf(system: string, { stateBytes }: Work): readonly [] | readonly [Subject, Subject] {
  const wsSystem = system === 'tls' ? 'wss' : 'ws';
  const ws = { name: wsSystem, system: wsSystem };
  if (system === 'ws-aes')
    return otherLibrary === undefined && stateBytes > 0 ? [ws, { name: system, system }] : [];
  const other = otherLibrary && { name: `${system} of the other build`, system, library: otherLibrary };
  return [other ?? ws, { name: system, system, library: ownLibrary }];
}

async function compare(hosts: Hosts, work: Work): Promise<void> {
  const baselines = new Map<Row, Row>();
  for (const system of values.only.split(',')) {
    const pair = pairOf(system, work);
    if (pair.length === 0) continue;
    const [reference, subject] = pair;
    const known = baselines.keys().find(({ name }) => name === reference.name);
    const baseline = known ?? (await startRow(hosts, work, reference));
    baselines.set(baseline, baseline).set(await startRow(hosts, work, subject), baseline);
  }
  const rows = [...baselines.keys()];
  for (let round = -warmUpRoundsOf(work); round < rounds; round++)
    for (const row of round % 2 === 0 ? rows : rows.toReversed()) {
      const sample = await measure(row, work);
      if (round >= 0) row.samples.push(sample);
    }
  for (const [row, baseline] of baselines)
    console.log(JSON.stringify({ bench: 'messages', work: work.name, ...summaryOf(row, baseline) }));
  await Promise.all(rows.map(({ client }) => client.stop()));
  await Promise.all(rows.map(({ server }) => server.stop()));
}

async function startRow(hosts: Hosts, work: Work, { name, system, library }: Subject): Promise<Row> {
  const start = (role: keyof Hosts, address?: string): BenchProcess => {
    const { address: host, within } = hosts[role];
    const settings = JSON.stringify({
      role,
      library,
      system,
      work,
      host,
      address,
      keys: keys.path,
      staleCacheMs,
    });
    return new BenchProcess(new URL('party.mjs', import.meta.url), [settings], [withoutKoffi], within);
  };
  const server = start('server');
  const client = start('client', await server.next<string>());
  await client.next();
  const hasTls = system === 'tls' || system === 'wss';
  const sessions = Math.ceil(work.sessions / (hasTls ? tlsSessionsDivisor : 1));
  return { name, sessions, server, client, samples: [] };
}

async function measure({ client, server, sessions }: Row, work: Work): Promise<Row['samples'][number]> {
  const count = sessions * work.messages;
  const before = { client: await cpuUsOf(client), server: await cpuUsOf(server) };
  const states = (await client.ask<number>({ sessions })) / count;
  const clientUs = ((await cpuUsOf(client)) - before.client) / count;
  const serverUs = ((await cpuUsOf(server)) - before.server) / count;
  return { clientUs, serverUs, totalUs: clientUs + serverUs, states };
}

async function cpuUsOf(party: BenchProcess): Promise<number> {
  const { user, system } = await party.ask<NodeJS.CpuUsage>('cpu');
  return user + system;
}

function summaryOf({ name, samples }: Row, baseline: Row): object {
  const rounded = (value: number): number => Number(value.toPrecision(3));
  const medianOf = (field: keyof Row['samples'][number]): number =>
    rounded(median(samples.map((sample) => sample[field])));
  const ratios = samples.map(({ totalUs }, round) => totalUs / (baseline.samples[round]?.totalUs ?? NaN));
  return {
    name,
    totalUs: medianOf('totalUs'),
    clientUs: medianOf('clientUs'),
    serverUs: medianOf('serverUs'),
    statesPerMessage: medianOf('states'),
    [otherLibrary === undefined ? 'timesWs' : 'timesOtherBuild']: rounded(median(ratios)),
    range: [Math.min(...ratios), Math.max(...ratios)].map(rounded),
  };
}
