import { setTimeout as sleep } from 'node:timers/promises';
import type { CallScheduler } from '@rserpool/core';
import { eventLoopMeter, processorMeter } from '@rserpool/transport';
import type { Log } from '../log.ts';
import type { PoolElement } from '../server/pool-element.ts';
import type { PoolUser } from '../client/pool-user.ts';
import { spread } from '../waiting.ts';

const measureIntervalMs = 1_000;
/** Sessions that a server hands over before it looks again. */
const mostHandedOver = 200;
/** This part of a reported load only says how many sessions there are. It decides between servers that are equally busy. */
const sessionsPart = 0.001;

/** What a server tells the others by its load. Both values are from 0 to 1. */
export interface ServerLoad {
  /** In tenths, since finer differences are chance. */
  readonly busy: number;
  /** Its sessions, as a part of `maxSessions`. */
  readonly sessions: number;
}

export function toLoad({ busy, sessions }: ServerLoad): number {
  return Math.min(1, busy + sessionsPart * sessions);
}

export function fromLoad(load: number): ServerLoad {
  const busy = tenths(load);
  return { busy, sessions: Math.max(0, load - busy) / sessionsPart };
}

/** The part of its sessions that a server should hand over to the others of its pool. */
export function surplus(own: ServerLoad, others: readonly ServerLoad[]): number {
  const mean = (value: (load: ServerLoad) => number): number =>
    [own, ...others].reduce((sum, load) => sum + value(load), 0) / (others.length + 1);
  const tooBusy = own.busy - mean(({ busy }) => busy);
  if (tooBusy > 0.15) return tooBusy / own.busy;
  // Busy servers would pass sessions to and fro.
  if (own.busy > 0.15 || own.sessions === 0) return 0;
  return Math.max(0, 1 - mean(({ sessions }) => sessions) / own.sessions);
}

/** @returns a function that tells how busy this event loop or this machine was since its last call, whichever was more */
export function busyMeter(): () => number {
  const [loop, processors] = [eventLoopMeter(), processorMeter()];
  return () => Math.max(loop(), processors());
}

interface Balanced {
  readonly element: PoolElement;
  /** How busy the server is, from 0 to 1. With anything else, the last value stays. */
  readonly busy: () => number | Promise<number> | undefined;
  readonly scheduler: CallScheduler;
}

/** Keeps the registrar informed about the load of a server, until it leaves. */
export async function reportLoad({ element, busy, scheduler }: Balanced): Promise<void> {
  const { maxSessions } = scheduler.limits;
  let average = 0;
  let told = { busy: 0, sessions: 0 };
  while (await pause(measureIntervalMs, element.signal)) {
    const measured = Number(await Promise.resolve(busy()).catch(() => undefined)); // its guard has logged that
    if (element.signal.aborted) return;
    if (!Number.isNaN(measured)) average += (Math.min(1, Math.max(0, measured)) - average) / 2;
    const { policy } = element.state;
    const count = scheduler.sessions.size;
    const now = {
      busy: Math.abs(average - told.busy) > 0.075 ? tenths(average) : told.busy,
      sessions: Math.min(1, count / maxSessions),
    };
    const isNews = now.busy !== told.busy || Math.abs(now.sessions - told.sessions) > told.sessions / 20;
    if (!isNews || !('load' in policy)) continue;
    told = now;
    // What one more session adds, so that not all new ones go to the same server until the next report.
    const degradation = Math.max(sessionsPart / maxSessions, now.busy / Math.max(10, count));
    element.updatePolicy({
      ...policy,
      load: toLoad(now),
      ...('degradation' in policy ? { degradation } : {}),
    });
  }
}

interface Shared {
  readonly element: PoolElement;
  readonly pool: string;
  /** Finds out how busy the other servers are. */
  readonly user: PoolUser;
  readonly sessions: CallScheduler['sessions'];
  readonly intervalMs: number;
  readonly log: Log;
}

/** Hands sessions over to servers of the pool that have less to do, until this one leaves. */
export async function shareSessions(shared: Shared): Promise<void> {
  const { element, pool, user, sessions, intervalMs, log } = shared;
  // At random times, so that not all servers of a pool hand over sessions to the same one.
  while (await pause(intervalMs * (0.5 + Math.random()), element.signal)) {
    if (sessions.size === 0) continue;
    const elements = await user.resolve(pool).catch(() => []); // without a registrar, everything stays as it is
    const others = elements.flatMap(({ elementId, policy }) =>
      elementId !== element.id && 'load' in policy ? fromLoad(policy.load) : [],
    );
    const { policy } = element.state;
    if (!('load' in policy)) break;
    const tooMany = Math.floor(sessions.size * surplus(fromLoad(policy.load), others) + 0.01); // for rounding errors
    const count = Math.ceil(tooMany / 2); // others hand over theirs too
    if (count === 0) continue;
    log('info', 'sessions handed over', { text: 'other servers have less to do', pool, count });
    const leaving = [...sessions.values()]
      .filter(({ hasStreams }) => !hasStreams)
      .slice(0, Math.min(count, mostHandedOver));
    await spread(leaving, intervalMs / 4, (session) => session.leave());
  }
  await user.close();
}

function tenths(value: number): number {
  return Math.round(10 * value) / 10;
}

/** @returns whether it was not interrupted */
function pause(ms: number, signal: AbortSignal): Promise<boolean> {
  return sleep(ms, true, { signal, ref: false }).catch(() => false);
}
