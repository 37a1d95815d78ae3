// The message API beside the package ws: CPU time of client and server per message of 100 bytes, with a signed state of 32 bytes, between two hosts.
//   npm run build:packages && npx tsx bench/messages/run.ts [--rounds 7] [--short] [--against-release]
// It measures the package as npm installs it. Each row has its own two processes, and each round runs one session of every row. Times are
// medians, and ratios are medians of the rounds' ratios.
// `--against-release` compares each of our rows with itself in the last release, which is built from git, instead of with ws.
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { BenchProcess } from '../bench-process.ts';
import { onTwoHosts, withoutKoffi } from '../hosts.ts';
import type { Hosts } from '../hosts.ts';
import { median } from '../measures.ts';

const { values } = parseArgs({
  options: {
    short: { type: 'boolean', default: false },
    'against-release': { type: 'boolean', default: false },
    rounds: { type: 'string', default: '7' },
  },
});
const { warmUpRounds, rounds } = values.short
  ? { warmUpRounds: 0, rounds: 1 }
  : { warmUpRounds: 3, rounds: Number(values.rounds) };
const ownLibrary = new URL('../../dist/npm/rserpool/dist/bundle/index.js', import.meta.url);
const release = values['against-release'] ? lastRelease : undefined;
const releasedLibrary =
  release && pathToFileURL(`${(await builtRelease(release)).root}/dist/npm/rserpool/dist/index.js`);

interface Work {
  /** An upload sends as fast as it can. Requests wait for their replies, one at a time. */
  readonly load: 'upload' | 'requests';
  /** Messages in a session. */
  readonly count: number;
  /** What the server does for a message. ws does the first of them. */
  readonly modes: readonly [string, ...string[]];
}

const works: readonly Work[] = [
  { load: 'upload', count: 20_000, modes: ['no state', 'commit, no state'] },
  { load: 'upload', count: 20_000, modes: ['state', 'commit', 'commit 100'] },
  { load: 'requests', count: 4_000, modes: ['state', 'commit'] },
];

interface Row {
  readonly name: string;
  readonly client: BenchProcess;
  readonly server: BenchProcess;
  /** One for each round, per message. */
  readonly samples: { clientUs: number; serverUs: number; totalUs: number; states: number }[];
}

await onTwoHosts(async (hosts) => {
  for (const work of works) await compare(hosts, values.short ? { ...work, count: 200 } : work);
});

async function compare(hosts: Hosts, work: Work): Promise<void> {
  const ws = releasedLibrary === undefined ? await startRow(hosts, work, 'ws', work.modes[0]) : undefined;
  const baselines = new Map<Row, Row>();
  for (const mode of work.modes)
    for (const transport of ['tcp', 'sctp-udp']) {
      const baseline = ws ?? (await startRow(hosts, work, transport, mode, releasedLibrary));
      baselines.set(baseline, baseline).set(await startRow(hosts, work, transport, mode), baseline);
    }
  const rows = [...baselines.keys()];
  for (let round = -warmUpRounds; round < rounds; round++)
    for (const row of round % 2 === 0 ? rows : rows.toReversed()) {
      const sample = await measure(row, work.count);
      if (round >= 0) row.samples.push(sample);
    }
  for (const [row, baseline] of baselines)
    console.log(JSON.stringify({ bench: 'messages', ...summaryOf(row, baseline) }));
  await Promise.all(rows.map(({ client }) => client.stop()));
  await Promise.all(rows.map(({ server }) => server.stop()));
}

/** @param system 'ws', or one of our transports */
async function startRow(
  hosts: Hosts,
  { load, count }: Work,
  system: string,
  mode: string,
  library = ownLibrary,
): Promise<Row> {
  const start = (role: keyof Hosts, address?: string): BenchProcess => {
    const { address: host, within } = hosts[role];
    const settings = JSON.stringify({ role, library, system, load, mode, count, host, address });
    return new BenchProcess(new URL('party.mjs', import.meta.url), [settings], [withoutKoffi], within);
  };
  const server = start('server');
  const client = start('client', await server.next<string>());
  await client.next();
  const origin = library === ownLibrary ? '' : ` in ${release}`;
  return { name: `${load}, ${mode}: ${system}${origin}`, server, client, samples: [] };
}

async function measure({ client, server }: Row, count: number): Promise<Row['samples'][number]> {
  const before = { client: await cpuUsOf(client), server: await cpuUsOf(server) };
  const states = (await client.ask<number>('session')) / count;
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
    [release === undefined ? 'timesWs' : 'timesRelease']: rounded(median(ratios)),
    range: [Math.min(...ratios), Math.max(...ratios)].map(rounded),
  };
}
