// A download as a stream of bytes over TLS, beside the same through Node's https.
import { BenchProcess } from '../bench-process.ts';
import { median } from '../measures.ts';
import type { Timing } from './costs.ts';
import type { Download } from './download-party.ts';

async function start(name: 'rserpool' | 'https') {
  const party = new URL('download-party.ts', import.meta.url);
  const server = new BenchProcess(party, [name]);
  const client = new BenchProcess(party, [name, await server.next<string>()]);
  await client.next();
  return { server, client, rates: [] as number[] };
}

export async function download({ warmUpMs, rounds, roundMs }: Timing): Promise<object> {
  const [ours, https] = await Promise.all([start('rserpool'), start('https')]);
  for (let round = 0; round <= rounds; round += 1)
    for (const { client, rates } of [ours, https]) {
      const request: Download = { durationMs: round === 0 ? warmUpMs : roundMs };
      const megabytesPerSecond = await client.ask<number>(request);
      if (round > 0) rates.push(megabytesPerSecond);
    }
  for (const party of [ours.client, ours.server, https.client, https.server]) await party.stop();
  const ratios = ours.rates.map((rate, round) => rate / (https.rates[round] ?? NaN));
  return {
    shape: 'download',
    megabytesPerSecond: { tls: Math.round(median(ours.rates)), https: Math.round(median(https.rates)) },
    ratio: Number(median(ratios).toFixed(2)),
  };
}
