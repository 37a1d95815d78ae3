// What callers see when one of four servers is bad, or all are overloaded, beside HAProxy. It takes about eleven minutes.
//
//   node bench/bad-servers/run.ts [--short]
import { setTimeout as sleep } from 'node:timers/promises';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { median } from '../measures.ts';
import type { Ailment } from './server.ts';
import { capacityPerSecond, startSite } from './site.ts';
import type { Site } from './site.ts';

const size = process.argv.includes('--short')
  ? { rounds: 1, timeoutMs: 1_000, healthySeconds: 1, badSeconds: 4, recoverySeconds: 3 }
  : { rounds: 3, timeoutMs: 10_000, healthySeconds: 5, badSeconds: 60, recoverySeconds: 40 };

const warmUpSeconds = 2;

interface Outcome {
  readonly atMs: number;
  /** Infinity if the call has failed. */
  readonly tookMs: number;
}
type Way = Site['ways'][number];
/** A label, and a figure for each way. */
type Row = readonly [string, readonly number[]];

/** Begins calls at a part of the capacity, whether or not earlier ones have ended. Resolves when the last has begun. */
async function offer(way: Way, load: number, seconds: number): Promise<Promise<Outcome>[]> {
  const outcomes: Promise<Outcome>[] = [];
  const startMs = performance.now();
  for (let atMs = 0; atMs < seconds * 1_000; atMs += 1_000 / (load * capacityPerSecond)) {
    const leftMs = startMs + atMs - performance.now();
    if (leftMs > 0) await sleep(leftMs);
    const sentMs = performance.now();
    outcomes.push(
      way().then(
        () => ({ atMs, tookMs: performance.now() - sentMs }),
        () => ({ atMs, tookMs: Infinity }),
      ),
    );
  }
  return outcomes;
}

function atHalfLoad({ ways }: Site, seconds: number): Promise<Outcome[][]> {
  return Promise.all(ways.map(async (way) => Promise.all(await offer(way, 0.5, seconds))));
}

const medianMs = (outcomes: readonly Outcome[] = []): number => median(outcomes.map(({ tookMs }) => tookMs));
const failedPart = (outcomes: readonly Outcome[]): number =>
  outcomes.filter(({ tookMs }) => tookMs === Infinity).length / outcomes.length;

async function oneBad(site: Site, ailment: Ailment, label: string): Promise<Row[]> {
  await atHalfLoad(site, warmUpSeconds);
  const healthy = await atHalfLoad(site, size.healthySeconds);
  await site.harm(ailment);
  const bad = await atHalfLoad(site, size.badSeconds);
  await site.stop();
  return [
    [`one ${label}: % of calls that fail`, bad.map((outcomes) => 100 * failedPart(outcomes))],
    [
      `one ${label}: median over the healthy pool's`,
      bad.map((outcomes, way) => medianMs(outcomes) / medianMs(healthy[way])),
    ],
  ];
}

/** Afterwards the load is 80 %. Calls are normal again when none fails or takes five times as long as in the healthy pool. */
async function overload(site: Site): Promise<Row[]> {
  await atHalfLoad(site, warmUpSeconds);
  const healthy = await atHalfLoad(site, size.healthySeconds);
  const runs = site.ways.map(async (way, index) => {
    const during = await offer(way, 2, size.badSeconds);
    const after = await Promise.all(await offer(way, 0.8, size.recoverySeconds));
    const limitMs = 5 * medianMs(healthy[index]);
    const seconds = (after.findLast(({ tookMs }) => tookMs > limitMs)?.atMs ?? 0) / 1_000;
    return {
      // At first, even a queue that grows without end answers in time.
      goodput: 200 * (1 - failedPart(await Promise.all(during.slice(during.length / 3)))),
      seconds: seconds > size.recoverySeconds - 1 ? Infinity : seconds,
    };
  });
  const results = await Promise.all(runs);
  await site.stop();
  return [
    ['twice the capacity: goodput in % of the capacity', results.map(({ goodput }) => goodput)],
    ['twice the capacity: seconds until normal again', results.map(({ seconds }) => seconds)],
  ];
}

if (lacks(missingProgram('haproxy'))) process.exit();
const rounds: Row[][] = [];
const start = (): Promise<Site> => startSite(size.timeoutMs);
while (rounds.length < size.rounds) {
  // Handlers only wait, so three sites do not disturb each other.
  const sites = [await start(), await start(), await start()] as const;
  const rows = await Promise.all([
    oneBad(sites[0], 'throws', 'throws'),
    oneBad(sites[1], 'slow', 'is ten times slower'),
    oneBad(sites[2], 'hangs', 'hangs'),
  ]);
  rounds.push([...rows.flat(), ...(await overload(await start()))]);
}
const print = (label: string, cells: readonly string[]): void =>
  console.log(label.padEnd(56) + cells.map((cell) => cell.padStart(14)).join(''));
print(`Four servers; median of ${size.rounds} rounds`, ['calls', 'new sessions', 'HAProxy']);
for (const [row, [label, figures]] of (rounds[0] ?? []).entries()) {
  const medians = figures.map((_, way) => median(rounds.map((rows) => rows[row]?.[1][way] ?? NaN)));
  print(
    label,
    medians.map((figure) => (figure === Infinity ? 'not seen' : figure.toFixed(2))),
  );
}
