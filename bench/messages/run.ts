// The message API: CPU time of client and server per message of 100 bytes, with a signed state of 32 bytes, over loopback.
//   npm run build:packages && npx tsx bench/messages/run.ts [--transport sctp-udp|tcp] [--rounds 11] [--short]
// It measures the packages as npm installs them: this tree's, and that of release 0.6.0, which is built from git. Each row has its own two
// processes, and each round runs one session of every row. Times are medians, and ratios are medians of the rounds' ratios.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { builtRelease } from '@rserpool/testkit/releases';
import { Registrar } from 'rserpool';
import { BenchProcess } from '../bench-process.ts';
import { median } from '../measures.ts';

const { values } = parseArgs({
  options: {
    short: { type: 'boolean', default: false },
    transport: { type: 'string', default: 'sctp-udp' },
    rounds: { type: 'string', default: '11' },
  },
});
const { transport } = values;
const { count, warmUpRounds, rounds } = values.short
  ? { count: 200, warmUpRounds: 0, rounds: 1 }
  : { count: 20_000, warmUpRounds: 3, rounds: Number(values.rounds) };

interface Row {
  readonly name: string;
  readonly baseline: Row | undefined;
  readonly client: BenchProcess;
  readonly server: BenchProcess;
  /** One for each round, per message. */
  readonly samples: { clientUs: number; serverUs: number; totalUs: number; states: number }[];
}

const folder = mkdtempSync(join(tmpdir(), 'rserpool-bench-'));
process.once('exit', () => rmSync(folder, { recursive: true }));
const packages = {
  now: fileURLToPath(new URL('../../dist/npm', import.meta.url)),
  '0.6.0': join(folder, 'npm'),
};
execFileSync(process.execPath, ['--import', 'tsx', 'scripts/npm-packages.ts', packages['0.6.0']], {
  cwd: (await builtRelease('8e584990')).root,
});

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
const rows: Row[] = [];
await addRow('no state', 'now', await addRow('no state', '0.6.0'));
const saving = await addRow('saveState each', 'now', await addRow('saveState each', '0.6.0'));
for (const mode of ['commit each', 'commit each, no state', 'commit 100']) await addRow(mode, 'now', saving);

for (let round = -warmUpRounds; round < rounds; round++)
  for (const row of round % 2 === 0 ? rows : rows.toReversed()) {
    const sample = await measure(row);
    if (round >= 0) row.samples.push(sample);
  }
for (const row of rows) console.log(JSON.stringify({ bench: 'messages', transport, ...summaryOf(row) }));
await Promise.all(rows.flatMap(({ client, server }) => [client.stop(), server.stop()]));
await registrar.stop();

async function addRow(mode: string, version: keyof typeof packages, baseline?: Row): Promise<Row> {
  const library = pathToFileURL(join(packages[version], 'rserpool/dist/index.js'));
  const options = { registrars: [registrar.asapAddress], transport };
  const start = async (role: string): Promise<BenchProcess> => {
    const settings = { role, library, mode, pool: `row-${rows.length}`, count, options };
    const party = new BenchProcess(new URL('party.mjs', import.meta.url), [JSON.stringify(settings)]);
    await party.next();
    return party;
  };
  const name = version === 'now' ? mode : `${mode} in ${version}`;
  const row = { name, baseline, server: await start('server'), client: await start('client'), samples: [] };
  rows.push(row);
  return row;
}

async function measure({ client, server }: Row): Promise<Row['samples'][number]> {
  const before = { client: await cpuUsOf(client), server: await cpuUsOf(server) };
  const states = (await client.ask<number>('upload')) / count;
  const clientUs = ((await cpuUsOf(client)) - before.client) / count;
  const serverUs = ((await cpuUsOf(server)) - before.server) / count;
  return { clientUs, serverUs, totalUs: clientUs + serverUs, states };
}

async function cpuUsOf(party: BenchProcess): Promise<number> {
  const { user, system } = await party.ask<NodeJS.CpuUsage>('cpu');
  return user + system;
}

function summaryOf({ name, samples, baseline }: Row): object {
  const rounded = (value: number): number => Number(value.toPrecision(3));
  const medianOf = (field: keyof Row['samples'][number]): number =>
    rounded(median(samples.map((sample) => sample[field])));
  const ratios = samples.map(({ totalUs }, round) => totalUs / (baseline?.samples[round]?.totalUs ?? NaN));
  return {
    name,
    totalUs: medianOf('totalUs'),
    clientUs: medianOf('clientUs'),
    serverUs: medianOf('serverUs'),
    statesPerMessage: medianOf('states'),
    ...(baseline && {
      against: baseline.name,
      ratio: rounded(median(ratios)),
      ratioRange: [Math.min(...ratios), Math.max(...ratios)].map(rounded),
    }),
  };
}
