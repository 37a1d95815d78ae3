import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Log } from '@rserpool/pool';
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

/** What still needs a server. Undefined: no dispatcher says. */
export interface Remaining {
  readonly calls: number | undefined;
  readonly registrations: number | undefined;
}

/**
 * Waits until no dispatcher has calls or registrations at a server that has left the pool. A phone leaves it with its next REGISTER.
 * @param onChange gets their numbers whenever they change
 * @returns what remains at the end
 */
export async function untilDrained(
  server: string,
  dispatchers: readonly Address[],
  limitMs: number,
  onChange: (remaining: Remaining) => void,
  log: Log,
): Promise<Remaining> {
  const endMs = performance.now() + limitMs;
  let known: Remaining | undefined;
  while (performance.now() < endMs && (known?.calls !== 0 || (known.registrations ?? 0) > 0)) {
    await sleep(askIntervalMs); // first, since a dispatcher may have chosen this server a moment ago
    const remaining = remainingAt(server, await Promise.all(dispatchers.map((at) => readStatus(at, log))));
    if (!isDeepStrictEqual(remaining, known)) onChange(remaining);
    known = remaining;
  }
  return known ?? { calls: undefined, registrations: undefined };
}

function remainingAt(server: string, states: readonly (DispatcherStatus | undefined)[]): Remaining {
  // A standby that is still copying knows too little.
  const informed = states.flatMap((state) =>
    state !== undefined && (state.role === 'active' || state.isStandbyReady) ? state : [],
  );
  const most = (counts: readonly number[]): number | undefined =>
    counts.length === 0 ? undefined : Math.max(...counts);
  return {
    calls: most(informed.map((state) => callsAt(server, state))),
    registrations: most(informed.map(({ registrationsByServer }) => registrationsByServer[server] ?? 0)),
  };
}

function callsAt(server: string, { servers }: DispatcherStatus): number {
  return servers
    .filter((known) => addressText(known) === server)
    .reduce((sum, { ringing, talking }) => sum + ringing + talking, 0);
}
