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

export interface DrainedServer {
  readonly pool: string;
  /** All under which dispatchers may know it. */
  readonly addresses: readonly Address[];
}

/**
 * Waits until no dispatcher has calls or registrations at a server that has left the pool. A phone leaves it with its next REGISTER.
 * It asks at least once.
 * @param onChange gets their numbers whenever they change
 * @returns what remains at the end
 */
export async function untilDrained(
  server: DrainedServer,
  dispatchers: readonly Address[],
  limitMs: number,
  onChange: (remaining: Remaining) => void,
  log: Log,
): Promise<Remaining> {
  const endMs = performance.now() + limitMs;
  let known: Remaining | undefined;
  do {
    await sleep(askIntervalMs); // first, since a dispatcher may have chosen this server a moment ago
    const remaining = remainingAt(server, await statesOf(dispatchers, log));
    if (!isDeepStrictEqual(remaining, known)) onChange(remaining);
    known = remaining;
  } while (performance.now() < endMs && !isNothingLeft(known));
  return known;
}

/**
 * {@link untilDrained} for a server that an operator has drained. Its end tells the operator to stop the server, so it has no time limit.
 * It does not keep the process alive.
 * @param report gets each answer that prolongs the wait; 'selected' if a dispatcher still has the server in service
 */
export async function untilStoppable(
  server: DrainedServer,
  dispatchers: readonly Address[],
  calledOff: AbortSignal,
  report: (answer: Remaining | 'selected') => void,
  log: Log,
): Promise<void> {
  for (;;) {
    await sleep(askIntervalMs, undefined, { ref: false });
    const states = await statesOf(dispatchers, log);
    if (calledOff.aborted) return;
    const remaining = remainingAt(server, states);
    if (isSelected(server, states)) report('selected');
    else if (isNothingLeft(remaining)) return;
    else report(remaining);
  }
}

/** A dispatcher that reaches no registrar does not learn of a drain, and goes on sending calls. */
export function isSelected(
  { pool, addresses }: DrainedServer,
  states: readonly (DispatcherStatus | undefined)[],
): boolean {
  const names = new Set(addresses.map(addressText));
  return states.some(
    (state) =>
      state?.pool === pool &&
      state.servers.some((known) => known.state !== 'left' && names.has(addressText(known))),
  );
}

function isNothingLeft({ calls, registrations }: Remaining): boolean {
  return calls === 0 && registrations === 0;
}

function statesOf(dispatchers: readonly Address[], log: Log): Promise<(DispatcherStatus | undefined)[]> {
  return Promise.all(dispatchers.map((at) => readStatus(at, log)));
}

export function remainingAt(
  { pool, addresses }: DrainedServer,
  states: readonly (DispatcherStatus | undefined)[],
): Remaining {
  const informed = states.flatMap((state) => (state !== undefined && knowsAllCalls(state) ? state : []));
  if (!informed.some((state) => state.pool === pool)) return { calls: undefined, registrations: undefined };
  const names = new Set(addresses.map(addressText));
  const most = (countsOf: (state: DispatcherStatus) => readonly number[]): number =>
    Math.max(...informed.map((state) => countsOf(state).reduce((sum, count) => sum + count, 0)));
  return {
    calls: most(({ servers }) =>
      servers
        .filter((known) => names.has(addressText(known)))
        .map(({ ringing, talking }) => ringing + talking),
    ),
    registrations: most(({ registrationsByServer }) =>
      [...names].map((name) => registrationsByServer[name] ?? 0),
    ),
  };
}

/** A standby knows too little while it is still copying, and always if it relays RTSP. */
function knowsAllCalls({ role, isStandbyReady, isReplicated }: DispatcherStatus): boolean {
  return role === 'active' || (isStandbyReady && isReplicated);
}
