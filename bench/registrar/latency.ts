import { median } from '../measures.ts';
import { fill } from './fill.ts';
import { bareFraming, rserpoolFraming } from './framing.ts';
import type { RequestRing } from './load-connection.ts';
import { Load } from './load.ts';
import type { Latency } from './load.ts';
import { report } from './report.ts';
import { ServerProcess } from './server-process.ts';
import { bareRing, resolutionRing } from './workload.ts';

const clients = 64;
const elementsEach = 156;
/** Of a resolution, for the floor. */
const [requestBytes, answerBytes] = [20, 64];

/**
 * Latency under half of the top rate: that of 64 clients with one request outstanding each. The floor gets its requests at
 * the same rate. Requests are due at even intervals, whatever the server does.
 */
export async function measureLatency(isShort: boolean): Promise<void> {
  const registrar = await ServerProcess.registrar();
  const members = Array.from({ length: clients * elementsEach }, (_, index) => ({
    pool: 'pool',
    elementId: index + 1,
  }));
  const filled = await fill(registrar, members, { name: 'least-used', load: 0 });
  const ring = resolutionRing(['pool'], 1);
  const rings = Array.from({ length: clients }, () => ring);
  await measure(registrar, rings, isShort);
  filled.close();
  await registrar.stop();
}

async function measure(
  registrar: ServerProcess,
  rings: readonly RequestRing[],
  isShort: boolean,
): Promise<void> {
  const load = await Load.connect(registrar, rserpoolFraming, rings);
  const floor = await ServerProcess.bare(answerBytes);
  const floorRing = bareRing(bareFraming, requestBytes);
  const floorLoad = await Load.connect(
    floor,
    bareFraming,
    rings.map(() => floorRing),
  );
  await floorLoad.saturate(1, 300);
  const top = await load.saturate(1, isShort ? 300 : 2_000);
  const perSecond = Math.round(top.perSecond / 2);
  const rounds = isShort ? 1 : 5;
  const ours: Latency[] = [];
  const floors: Latency[] = [];
  for (let round = 0; round < rounds; round += 1) {
    floors.push(await floorLoad.pace(perSecond, isShort ? 500 : 3_000));
    ours.push(await load.pace(perSecond, isShort ? 500 : 3_000));
  }
  report('latency of a handle resolution', {
    clients,
    perSecond,
    milliseconds: medianOf(ours),
    floorMilliseconds: medianOf(floors),
  });
  load.close();
  floorLoad.close();
  await floor.stop();
}

/** Each percentile is the median of the rounds', so that what else the machine did in one of them does not count. */
function medianOf(rounds: readonly Latency[]): Latency {
  return {
    p50: median(rounds.map(({ p50 }) => p50)),
    p99: median(rounds.map(({ p99 }) => p99)),
    p999: median(rounds.map(({ p999 }) => p999)),
    max: median(rounds.map(({ max }) => max)),
  };
}
