// The message API beside the package ws: CPU time of client and server per message of 100 bytes, with a signed state of 32 bytes, between two hosts.
//   npm run build:packages && npx tsx bench/messages/run.ts [--rounds 7] [--short]
// It measures the package as npm installs it. Each row has its own two processes, and each round runs one session of every row. Times are
// medians, and ratios are medians of the rounds' ratios.
import { parseArgs } from 'node:util';
import { BenchProcess } from '../bench-process.ts';
import { onTwoHosts, withoutKoffi } from '../hosts.ts';
import type { Hosts } from '../hosts.ts';
import { median } from '../measures.ts';

const { values } = parseArgs({
  options: {
    short: { type: 'boolean', default: false },
    rounds: { type: 'string', default: '7' },
  },
});
const { warmUpRounds, rounds } = values.short
  ? { warmUpRounds: 0, rounds: 1 }
  : { warmUpRounds: 3, rounds: Number(values.rounds) };
const library = new URL('../../dist/npm/rserpool/dist/index.js', import.meta.url);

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
  const baseline = await startRow(hosts, work, 'ws', work.modes[0]);
  const rows = [baseline];
  for (const mode of work.modes)
    for (const transport of ['tcp', 'sctp-udp']) rows.push(await startRow(hosts, work, transport, mode));
  for (let round = -warmUpRounds; round < rounds; round++)
    for (const row of round % 2 === 0 ? rows : rows.toReversed()) {
      const sample = await measure(row, work.count);
      if (round >= 0) row.samples.push(sample);
    }
  for (const row of rows) console.log(JSON.stringify({ bench: 'messages', ...summaryOf(row, baseline) }));
  await Promise.all(rows.map(({ client }) => client.stop()));
  await Promise.all(rows.map(({ server }) => server.stop()));
}

/** @param system 'ws', or one of our transports */
async function startRow(hosts: Hosts, { load, count }: Work, system: string, mode: string): Promise<Row> {
  const start = (role: keyof Hosts, address?: string): BenchProcess => {
    const { address: host, within } = hosts[role];
    const settings = JSON.stringify({ role, library, system, load, mode, count, host, address });
    return new BenchProcess(new URL('party.mjs', import.meta.url), [settings], [withoutKoffi], within);
  };
  const server = start('server');
  const client = start('client', await server.next<string>());
  await client.next();
  return { name: `${load}, ${mode}: ${system}`, server, client, samples: [] };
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
    timesWs: rounded(median(ratios)),
    range: [Math.min(...ratios), Math.max(...ratios)].map(rounded),
  };
}
