// Downloads and uploads of bytes over TLS, beside the same through Node's https and with release 0.4.0.
import { BenchProcess } from '../bench-process.ts';
import { median } from '../measures.ts';
import { releaseArguments } from './costs.ts';
import type { Timing } from './costs.ts';
import type { Transfer } from './transfer-party.ts';

const systems = {
  tls: ['rserpool'],
  'tls in 0.4': ['rserpool', ...releaseArguments],
  https: ['https'],
};
type Name = keyof typeof systems;

/** Chunks are few, so V8 needs seconds to optimise their path, and a round must span several garbage collections. */
const timeFactor = 4;

interface Sample {
  readonly megabytesPerSecond: number;
  /** Of client and server together. */
  readonly cpuUsPerMegabyte: number;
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
  const usedMs = async (): Promise<number> =>
    (await server.ask<number>('cpu')) + (await client.ask<number>('cpu'));
  const beforeMs = await usedMs();
  const startMs = performance.now();
  const megabytes = (await client.ask<number>(transfer)) / 1e6;
  const megabytesPerSecond = (1_000 * megabytes) / (performance.now() - startMs);
  return { megabytesPerSecond, cpuUsPerMegabyte: (1_000 * ((await usedMs()) - beforeMs)) / megabytes };
}

/** Each system's median, and the median of its rounds' ratios to the baseline. */
function figuresOf(subjects: readonly Subject[], figure: keyof Sample, baseline: Name): object {
  const base = subjects.find(({ name }) => name === baseline)?.samples;
  const entries = subjects.map(({ name, samples }) => {
    const values = samples.map((sample) => sample[figure]);
    const ratios = values.map((value, round) => value / (base?.[round]?.[figure] ?? NaN));
    return [name, { median: Math.round(median(values)), ratio: Number(median(ratios).toFixed(2)) }] as const;
  });
  return Object.fromEntries(entries);
}

export async function compareTransfers(
  direction: Transfer['direction'],
  { warmUpMs, rounds, roundMs }: Timing,
): Promise<object> {
  const subjects = await Promise.all((Object.keys(systems) as Name[]).map(start));
  for (const subject of subjects) await measure(subject, { direction, durationMs: timeFactor * warmUpMs });
  for (let round = 0; round < rounds; round += 1)
    for (const subject of subjects)
      subject.samples.push(await measure(subject, { direction, durationMs: timeFactor * roundMs }));
  for (const { client, server } of subjects) {
    await client.stop();
    await server.stop();
  }
  return {
    shape: direction,
    megabytesPerSecond: figuresOf(subjects, 'megabytesPerSecond', 'https'),
    cpuUsPerMegabyte: figuresOf(subjects, 'cpuUsPerMegabyte', 'tls in 0.4'),
  };
}
