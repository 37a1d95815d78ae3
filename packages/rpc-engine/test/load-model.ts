import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import { CallScheduler } from '../src/server/call-scheduler.ts';

/** Calls of one kind, which arrive at random. */
export interface Flow {
  /** One, or the share of each. */
  readonly methods?: readonly number[];
  /** Before and after the overload, and during it. */
  readonly perSecond: readonly [number, number];
  /** Of each query. Without `database`, queries do not queue. */
  readonly queryMs: number;
  readonly isExponential?: boolean;
  readonly database?: number;
  readonly queries?: number;
  readonly hitShare?: number;
  readonly kind?: 'stream' | 'steps';
  readonly timeoutMs?: number;
}

export interface Shape {
  readonly flows: readonly Flow[];
  /** The connections of each database, which all servers share. */
  readonly connections: readonly number[];
  readonly timeoutMs: number;
  readonly servers?: number;
}

export const overload = { fromMs: 10_000, untilMs: 50_000 };

export interface Outcome {
  readonly flow: number;
  readonly atMs: number;
  readonly result: 'ok' | 'late' | 'refused';
  readonly tookMs: number;
}

/** A queue whose waiting queries cannot be cancelled. */
function database(clock: VirtualClock, connections: number) {
  const freeAtMs = Array.from({ length: connections }, () => 0);
  return (queryMs: number): number => {
    const first = freeAtMs.indexOf(Math.min(...freeAtMs));
    return (freeAtMs[first] = Math.max(clock.nowMs, freeAtMs[first] ?? 0) + queryMs) - clock.nowMs;
  };
}

/** Offers the load to schedulers in virtual time, until 10 s after the overload. */
export function runShape(shape: Shape, seed = 1): Outcome[] {
  const { flows, servers = 1 } = shape;
  const { fromMs, untilMs } = overload;
  const clock = new VirtualClock(seed);
  const host = new VirtualHost(clock, 'server');
  const stream = clock.randomStream('load');
  const random = (): number => stream.nextBetween(0, 1);
  const exponential = (meanMs: number): number => -meanMs * Math.log(1 - random());
  const schedulers = Array.from({ length: servers }, () => new CallScheduler(host));
  const databases = shape.connections.map((connections) => database(clock, connections));
  const outcomes: Outcome[] = [];

  function call(flow: Flow, index: number): void {
    const { methods = [1], timeoutMs = shape.timeoutMs, kind } = flow;
    const atMs = clock.nowMs;
    const end = (result: Outcome['result']) =>
      outcomes.push({ flow: index, atMs, result, tookMs: clock.nowMs - atMs });
    let luck = random() * methods.reduce((sum, share) => sum + share);
    schedulers[Math.floor(random() * servers)]?.add({
      method: `${index}.${methods.findIndex((share) => (luck -= share) <= 0)}`,
      readyAtMs: atMs,
      deadlineMs: kind === 'stream' ? Infinity : atMs + timeoutMs,
      shed: () => end('refused'),
      start(admission) {
        let longestMs = 0;
        if (kind === 'stream') admission.onStream();
        if (kind === 'steps') admission.ignoreDuration();
        const next = (queriesLeft: number): void => {
          if (queriesLeft === 0) {
            end((kind === 'steps' ? longestMs : clock.nowMs - atMs) > timeoutMs ? 'late' : 'ok');
            return admission.finish();
          }
          const queryMs = flow.isExponential ? exponential(flow.queryMs) : flow.queryMs;
          const waitMs = databases[flow.database ?? -1]?.(queryMs) ?? queryMs;
          const onEnd = kind === 'steps' ? admission.onStep(timeoutMs) : undefined;
          longestMs = Math.max(longestMs, waitMs);
          clock.setTimer(waitMs, () => {
            onEnd?.(false);
            next(queriesLeft - 1);
          });
        };
        clock.setTimer(1, () => next(random() < (flow.hitShare ?? 0) ? 0 : (flow.queries ?? 1)));
      },
    });
  }

  for (const [index, flow] of flows.entries()) {
    const arrive = (): void => {
      const perSecond = flow.perSecond[clock.nowMs >= fromMs && clock.nowMs < untilMs ? 1 : 0];
      if (clock.nowMs > untilMs + 10_000) return;
      if (perSecond > 0) call(flow, index);
      clock.setTimer(perSecond > 0 ? exponential(1_000 / perSecond) : 10, arrive);
    };
    arrive();
  }
  clock.runFor(untilMs + 1_000_000);
  return outcomes;
}
