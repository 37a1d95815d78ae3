import { VirtualClock } from '@rserpool/virtual-network';
import { Draw } from '../mixed-world/draw.ts';

export const workloadMs = 180_000;
/** Faults and bursts end before this time, unless they last for the whole workload. */
const lastEventMs = 140_000;

export interface Period {
  readonly fromMs: number;
  readonly untilMs: number;
}

export type FaultEffect =
  /** This share of the handlers throws at once. */
  | { readonly kind: 'throws'; readonly share: number }
  /** Handlers that start in the period never end. */
  | { readonly kind: 'hangs' }
  /** The dependency answers nothing until the period ends. */
  | { readonly kind: 'stalls' }
  | { readonly kind: 'slow'; readonly factor: number }
  /** Handlers throw an error of the application at once. */
  | { readonly kind: 'declines' }
  /** Handlers return a useless result at once, which the client cannot tell from a good one. */
  | { readonly kind: 'useless' };

export type Fault = FaultEffect & Period & { readonly servers: readonly number[] };

export interface Method {
  readonly name: string;
  readonly meanMs: number;
  readonly distribution: 'constant' | 'uniform' | 'exponential';
}

export interface Scenario {
  readonly servers: number;
  readonly clients: number;
  /** Which default policy of `serve` applies. */
  readonly service: 'object' | 'class';
  readonly methods: readonly [Method, ...Method[]];
  readonly callsPerSecond: number;
  /** Of each server's dependency. Handlers queue for them. */
  readonly connections: number;
  /** Whether a cancelled handler leaves that queue and ends its query. */
  readonly handlersAbort: boolean;
  readonly timeoutMs: number;
  /** With a signal, servers only know the default timeout. */
  readonly timeoutBy: 'option' | 'signal';
  readonly cancelledShare: number;
  readonly bursts: readonly (Period & { readonly factor: number })[];
  readonly faults: readonly Fault[];
}

export interface PlannedCall {
  readonly atMs: number;
  readonly client: number;
  readonly method: string;
  readonly workMs: number;
  /** From 0 to 1. The call is among those that a server throws for if this is below the fault's share. */
  readonly luck: number;
  /** Infinity unless its user loses interest. */
  readonly cancelAfterMs: number;
}

/** Everything random is drawn in advance, so that two runs differ only in how the pool is configured. */
export interface Workload {
  readonly seed: number;
  readonly scenario: Scenario;
  readonly calls: readonly PlannedCall[];
}

export function isDuring({ fromMs, untilMs }: Period, atMs: number): boolean {
  return atMs >= fromMs && atMs < untilMs;
}

/** @param overrides replaces parts of the drawn scenario */
export function drawWorkload(seed: number, overrides: Partial<Scenario> = {}): Workload {
  const draw = new Draw(new VirtualClock(seed).randomStream('workload'));
  const scenario = { ...drawScenario(draw), ...overrides };
  return { seed, scenario, calls: drawCalls(draw, scenario) };
}

function drawScenario(draw: Draw): Scenario {
  const servers = draw.oneOf(2, 2, 2, 3, 3, 4, 4, 5, 8, 12);
  const methods = [
    drawMethod(draw, 'first'),
    ...['second', 'third'].slice(draw.oneOf(0, 1, 2, 2)).map((name) => drawMethod(draw, name)),
  ] as const;
  const meansMs = methods.map(({ meanMs }) => meanMs);
  const callsPerSecond = draw.between(8, 20);
  const meanMs = meansMs.reduce((sum, each) => sum + each) / methods.length;
  const busyConnections = (callsPerSecond * meanMs) / 1_000 / servers;
  return {
    servers,
    clients: draw.oneOf(1, 1, 2, 4),
    service: draw.oneOf('object', 'object', 'class'),
    methods,
    callsPerSecond,
    connections: draw.chance(0.4) ? Infinity : Math.ceil(busyConnections / draw.between(0.3, 1.2)),
    handlersAbort: draw.chance(0.3),
    timeoutMs: Math.max(draw.oneOf(1_000, 3_000, 10_000, 10_000), 1.25 * Math.max(...meansMs)),
    timeoutBy: draw.oneOf('option', 'option', 'signal'),
    cancelledShare: draw.oneOf(0, 0, 0.05, 0.3),
    bursts: Array.from({ length: draw.oneOf(0, 0, 1, 2) }, () => {
      const factor = draw.oneOf(1.5, 2, 4, 20);
      return { ...drawPeriod(draw, 60_000 / factor), factor };
    }),
    faults: Array.from({ length: draw.oneOf(0, 1, 1, 1, 2, 2) }, () => drawFault(draw, servers)),
  };
}

function drawMethod(draw: Draw, name: string): Method {
  return {
    name,
    meanMs: draw.oneOf(1, 10, 50, 100, 200, 400, 1_000, 2_000, 3_000, 5_000, 8_000),
    distribution: draw.oneOf('constant', 'uniform', 'exponential'),
  };
}

function drawPeriod(draw: Draw, longestMs: number): Period {
  const lengthMs = Math.round(draw.between(0.1, 1) * longestMs);
  const fromMs = draw.integer(0, lastEventMs - lengthMs);
  return { fromMs, untilMs: fromMs + lengthMs };
}

function drawFault(draw: Draw, servers: number): Fault {
  const effect = draw.oneOf<FaultEffect>(
    { kind: 'throws', share: draw.oneOf(1, 1, 0.5, 0.2) },
    { kind: 'hangs' },
    { kind: 'stalls' },
    { kind: 'slow', factor: draw.oneOf(2, 4, 10) },
    { kind: 'declines' },
    { kind: 'useless' },
  );
  const all = Array.from({ length: servers }, (_, index) => index);
  const affected = draw.some(all, draw.oneOf(1, 1, draw.integer(1, servers), servers));
  if (effect.kind === 'stalls') return { ...effect, ...drawPeriod(draw, 25_000), servers: affected };
  const isPermanent = affected.length < servers && draw.chance(0.3);
  const period = isPermanent ? { fromMs: 0, untilMs: Infinity } : drawPeriod(draw, 100_000);
  return { ...effect, ...period, servers: affected };
}

function drawCalls(draw: Draw, scenario: Scenario): PlannedCall[] {
  const { clients, methods, callsPerSecond, cancelledShare, bursts } = scenario;
  const calls: PlannedCall[] = [];
  let atMs = 0;
  while (atMs < workloadMs) {
    const method = draw.oneOf(...methods);
    calls.push({
      atMs,
      client: draw.integer(0, clients - 1),
      method: method.name,
      workMs: drawWorkMs(draw, method),
      luck: draw.between(0, 1),
      cancelAfterMs: draw.chance(cancelledShare) ? draw.exponential(method.meanMs) : Infinity,
    });
    const factor = bursts.find((burst) => isDuring(burst, atMs))?.factor ?? 1;
    atMs += draw.exponential(1_000 / (factor * callsPerSecond));
  }
  return calls;
}

function drawWorkMs(draw: Draw, { meanMs, distribution }: Method): number {
  if (distribution === 'exponential') return draw.exponential(meanMs);
  return distribution === 'uniform' ? meanMs * draw.between(0.7, 1.3) : meanMs;
}
