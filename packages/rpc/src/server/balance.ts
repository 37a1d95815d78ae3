import type { CallScheduler } from '@rserpool/rpc-engine';
import type { Log, PoolElement, PoolUser } from '@rserpool/pool';
import { spread } from '@rserpool/pool/internal';
import type { LayerReports } from '@rserpool/pool/internal';
import { eventLoopMeter, processorMeter, sleep } from '@rserpool/runtime';

const measureIntervalMs = 1_000;
/** Sessions that a server hands over before it looks again. */
const mostHandedOver = 200;
/** What a session adds to the load of an idle server, so that equally busy servers take turns. */
const leastDegradation = 1e-7;

/** What a server tells the others. */
export interface ServerLoad {
  /** From 0 to 1. */
  readonly busy: number;
  /** Undefined if the server does not tell, or a registrar does not pass it on. */
  readonly sessions: number | undefined;
}

/** The part of its sessions that a server should hand over to the others of its pool. */
export function surplus(own: ServerLoad, others: readonly ServerLoad[]): number {
  const mean = (values: number[]): number => values.reduce((sum, value) => sum + value) / values.length;
  const all = [own, ...others];
  const tooBusy = own.busy - mean(all.map(({ busy }) => busy));
  if (tooBusy > 0.15) return tooBusy / own.busy;
  // Busy servers would pass sessions to and fro.
  if (own.busy > 0.15 || own.sessions === undefined || own.sessions === 0) return 0;
  const counts = all.flatMap(({ busy, sessions }) => (busy > own.busy ? [] : (sessions ?? [])));
  return Math.max(0, 1 - mean(counts) / own.sessions);
}

/** @returns a function that tells how busy this event loop or this machine was since its last call, whichever was more */
export function busyMeter(): () => number {
  const [loop, processors] = [eventLoopMeter(), processorMeter()];
  return () => Math.max(loop(), processors());
}

interface Balanced {
  readonly element: PoolElement;
  readonly reports: LayerReports;
  /** How busy the server is, from 0 to 1. With anything else, the last value stays. */
  readonly busy: () => number | Promise<number> | undefined;
  readonly scheduler: CallScheduler;
  readonly hasState: boolean;
}

/** Keeps the registrar informed about the load of a server, until it leaves. */
export async function reportLoad({ element, reports, busy, scheduler, hasState }: Balanced): Promise<void> {
  if (hasState) reports.sessions(0);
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
      sessions: count,
    };
    const isNews = now.busy !== told.busy || Math.abs(now.sessions - told.sessions) > told.sessions / 20;
    if (!isNews || !('load' in policy)) continue;
    told = now;
    if (hasState) reports.sessions(count);
    // What one more session adds, so that not all new ones go to the same server until the next report.
    const degradation = Math.max(leastDegradation, now.busy / Math.max(10, count));
    element.updatePolicy({
      ...policy,
      load: now.busy,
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
    const others = elements.flatMap(({ elementId, policy, description }) =>
      elementId !== element.id && 'load' in policy
        ? { elementId, busy: policy.load, sessions: description?.sessions }
        : [],
    );
    const { policy } = element.state;
    if (!('load' in policy)) break;
    const own = { busy: policy.load, sessions: sessions.size };
    const tooMany = Math.floor(sessions.size * surplus(own, others) + 0.01); // for rounding errors
    const count = Math.ceil(tooMany / 2); // others hand over theirs too
    if (count === 0) continue;
    log('info', 'sessions handed over', { text: 'rebalancing to less loaded servers', pool, count });
    const leaving = [...sessions.values()]
      .filter(({ hasStreams }) => !hasStreams)
      .slice(0, Math.min(count, mostHandedOver));
    // If any server is less busy, the policy finds it.
    const takers = others.some(({ busy }) => busy < own.busy)
      ? []
      : others.filter(({ busy }) => busy === own.busy);
    await spread(leaving, intervalMs / 4, (session) => {
      const [taker] = takers.sort(
        (one, other) => (one.sessions ?? own.sessions) - (other.sessions ?? own.sessions),
      );
      if (taker?.sessions !== undefined) taker.sessions++;
      session.leave(false, taker?.elementId);
    });
  }
  await user.close();
}

/** Finer differences are chance. */
function tenths(value: number): number {
  return Math.round(10 * value) / 10;
}

/** @returns whether it was not interrupted */
function pause(ms: number, signal: AbortSignal): Promise<boolean> {
  return sleep(ms, true, { signal, ref: false }).catch(() => false);
}
