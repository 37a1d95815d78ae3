// Downloads and uploads of bytes over TLS, beside the same through Node's https and with the last release if asked.
import { BenchProcess } from '../bench-process.ts';
import { median } from '../measures.ts';
import { releaseArguments } from './costs.ts';
import type { Timing } from './costs.ts';
import type { Transfer } from './transfer-party.ts';

const systems = {
  tls: ['rserpool'],
  'tls in release': ['rserpool', ...releaseArguments],
  https: ['https'],
};
type Name = keyof typeof systems;

/** Chunks are few, so V8 needs seconds to optimise their path, and a round must span several garbage collections. */
const timeFactor = 4;
/** A process keeps the garbage collection pattern that it falls into at its start, so more rounds cannot replace more processes. */
export const pairsOfProcesses = 5;

interface Sample {
  readonly megabytesPerSecond: number;
  readonly serverCpuUsPerMegabyte: number;
  readonly clientCpuUsPerMegabyte: number;
}

interface Subject {
  readonly name: Name;
  readonly server: BenchProcess;
  readonly client: BenchProcess;
  readonly samples: Sample[];
}

async function start(name: Name): Promise<Subject> {
  const party = new URL('transfer-party.ts', import.meta.url);
  const server = new BenchProcess(party, ['server', ...systems[name]]);
  const client = new BenchProcess(party, [await server.next<string>(), ...systems[name]]);
  await client.next();
  return { name, server, client, samples: [] };
}

async function measure({ server, client }: Subject, transfer: Transfer): Promise<Sample> {
  const serverBeforeMs = await server.ask<number>('cpu');
  const clientBeforeMs = await client.ask<number>('cpu');
  const startMs = performance.now();
  const megabytes = (await client.ask<number>(transfer)) / 1e6;
  return {
    megabytesPerSecond: (1_000 * megabytes) / (performance.now() - startMs),
    serverCpuUsPerMegabyte: (1_000 * ((await server.ask<number>('cpu')) - serverBeforeMs)) / megabytes,
    clientCpuUsPerMegabyte: (1_000 * ((await client.ask<number>('cpu')) - clientBeforeMs)) / megabytes,
  };
}

/** For each figure, the lowest, the median and the highest of the pairs. A pair's value is the median of its rounds' ratios to `https`. */
function ratiosOf(pairs: readonly Subject[], https: Subject): object {
  const figures = ['megabytesPerSecond', 'serverCpuUsPerMegabyte', 'clientCpuUsPerMegabyte'] as const;
  const entries = figures.map((figure) => {
    const ratios = pairs.map(({ samples }) =>
      median(samples.map((sample, round) => sample[figure] / (https.samples[round]?.[figure] ?? NaN))),
    );
    const [lowest, middle, highest] = [Math.min(...ratios), median(ratios), Math.max(...ratios)].map(
      (ratio) => Number(ratio.toFixed(2)),
    );
    return [figure, { lowest, median: middle, highest }] as const;
  });
  return Object.fromEntries(entries);
}

export async function compareTransfers(
  direction: Transfer['direction'],
  { warmUpMs, rounds, roundMs }: Timing,
  { pairs, againstRelease }: { readonly pairs: number; readonly againstRelease: boolean },
): Promise<object> {
  const names: Name[] = againstRelease ? ['tls', 'tls in release'] : ['tls'];
  const https = await start('https');
  const subjects = [https];
  for (let left = pairs; left > 0; left -= 1) subjects.push(...(await Promise.all(names.map(start))));
  for (const subject of subjects) await measure(subject, { direction, durationMs: timeFactor * warmUpMs });
  for (let round = 0; round < rounds; round += 1)
    for (const subject of subjects)
      subject.samples.push(await measure(subject, { direction, durationMs: timeFactor * roundMs }));
  for (const { client, server } of subjects) {
    await client.stop();
    await server.stop();
  }
  const pairsOf = (name: Name): Subject[] => subjects.filter((subject) => subject.name === name);
  return {
    shape: direction,
    httpsMegabytesPerSecond: Math.round(median(https.samples.map((sample) => sample.megabytesPerSecond))),
    timesHttps: Object.fromEntries(names.map((name) => [name, ratiosOf(pairsOf(name), https)])),
  };
}
