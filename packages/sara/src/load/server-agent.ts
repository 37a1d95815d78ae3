import { setTimeout as sleep } from 'node:timers/promises';
import type { Log } from 'rserpool';
import { addressText } from '../sessions/address.ts';
import type { Address } from '../sessions/address.ts';
import type { DispatcherStatus } from '../status.ts';
import { readStatus } from '../status-client.ts';
import { overallLoad } from './machine-load.ts';
import type { LoadMeter } from './machine-load.ts';

const measureIntervalMs = 1_000;
const askIntervalMs = 1_000;

/** Measures the load of this machine each second until the signal. @param onLoad gets it whenever it changes */
export async function reportLoad(
  meter: LoadMeter,
  onLoad: (load: number) => void,
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  for (let load = 0; !signal.aborted;) {
    await sleep(measureIntervalMs, undefined, { signal }).catch(() => undefined); // Ctrl-C ends the pause
    const measured = await meter.measure();
    log('debug', 'load', { ...measured });
    const rounded = Math.round(100 * overallLoad(measured)) / 100;
    if (rounded === load) continue;
    load = rounded;
    onLoad(load);
  }
}

/**
 * Waits until no dispatcher has calls at a server that has left the pool.
 * @param onCalls gets their number whenever it changes; undefined: no dispatcher answers
 */
export async function untilCallsEnd(
  server: string,
  dispatchers: readonly Address[],
  limitMs: number,
  onCalls: (calls: number | undefined) => void,
): Promise<void> {
  const endMs = performance.now() + limitMs;
  for (let known: number | undefined = NaN; known !== 0 && performance.now() < endMs;) {
    await sleep(askIntervalMs); // first, since a dispatcher may have chosen this server a moment ago
    const states = await Promise.all(dispatchers.map(readStatus));
    const counts = states.flatMap((state) => (state === undefined ? [] : callsAt(server, state)));
    const calls = counts.length === 0 ? undefined : Math.max(...counts);
    if (calls !== known) onCalls(calls);
    known = calls;
  }
}

function callsAt(server: string, { servers }: DispatcherStatus): number {
  return servers
    .filter((known) => addressText(known) === server)
    .reduce((sum, { ringing, talking }) => sum + ringing + talking, 0);
}
