import { policyDefinitions } from '@rserpool/pool-engine';
import type { PolicyMember, PolicyOrder } from '@rserpool/pool-engine';
import type { Policy } from '@rserpool/wire';
import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import type { RandomStream } from '@rserpool/virtual-network';
import { AdmissionControl } from '../src/admission/admission-control.ts';
import type { AdmissionOptions } from '../src/admission/admission-control.ts';
import type { Sa2cParameters } from '../src/admission/sa2c.ts';
import { Shell } from '../src/selection/shell.ts';

export interface ClusterOptions extends AdmissionOptions {
  /** New calls, as a multiple of what the servers can do. */
  readonly offered: number;
  readonly seed: number;
  /** A policy of the pool, or the paper's. Default 'least-used-degradation'. */
  readonly selection?: PoolPolicy | 'shell';
  /** Time between two reports of the load. Default 1,000. */
  readonly reportMs?: number | 'each-decision';
  readonly sa2c?: Sa2cParameters;
  /** One call in twenty needs ten times as much as the others. Default: all need the same. */
  readonly isUnequal?: boolean;
}

export interface ClusterResult {
  /** Calls that ended normally, with less than a second of bad sound, as a part of what the servers can do. */
  readonly good: number;
  /** Of the calls that began, those whose people gave up. */
  readonly interrupted: number;
}

const serverCount = 8;
/** Calls with good sound that a server can have. */
export const callsPerServer = 100;
const [talkMs, ringMs, patienceMs] = [30_000, 5_000, 5_000];
const stepMs = 100;
const [warmUpMs, endMs] = [60_000, 360_000];
/** Of the bandwidth that a call needs. */
const goodShare = 0.95;

class SimulatedServer implements PolicyMember {
  readonly elementId: number;
  readonly slot: number;
  readonly distanceMs = 0;
  degradationCounter = 0;
  policy: Policy = { name: 'round-robin' };
  load = 0;
  /** With those that ring. */
  calls = 0;
  readonly talking = new Set<SimulatedCall>();
  /** Sum of the loads of all steps since the last report. */
  used = 0;

  constructor(slot: number) {
    this.slot = slot;
    this.elementId = slot + 1;
  }

  /** Above 1, all calls get less than they need. */
  get demand(): number {
    let sum = 0;
    for (const { need } of this.talking) sum += need;
    return sum / callsPerServer;
  }
}

interface SimulatedCall {
  /** 1 on average. */
  readonly need: number;
  readonly endMs: number;
  readonly patienceMs: number;
  badMs: number;
}

/**
 * People who call a pool of servers, on which the admission control and the selection that ship decide. Calls come in bursts. An overloaded server gives
 * all of its calls less, and after some seconds of that people hang up.
 */
export function simulateCluster(options: ClusterOptions): ClusterResult {
  const { offered, seed, selection = 'least-used-degradation', reportMs = 1_000 } = options;
  const clock = new VirtualClock(seed);
  const host = new VirtualHost(clock, 'dispatcher');
  const admission = new AdmissionControl(host, options, options.sa2c);
  const shell = new Shell();
  const servers = Array.from({ length: serverCount }, (_, slot) => new SimulatedServer(slot));
  const pool = selection === 'shell' ? undefined : orderOf(selection, host, servers);
  const people = clock.randomStream('people');
  const need = (): number =>
    options.isUnequal !== true ? 1 : people.nextBetween(0, 20) < 1 ? 10 / 1.45 : 1 / 1.45;
  const counts = { good: 0, begun: 0, interrupted: 0 };

  const ordered = (): readonly SimulatedServer[] => {
    if (pool === undefined) return shell.order(servers);
    const selected = pool.select(1, undefined);
    return [...selected, ...servers.filter((server) => server !== selected[0])];
  };
  const arrive = (): void => {
    const server = admission.choose(ordered(), (elementId) => servers[elementId - 1]?.calls ?? 0);
    if (typeof server === 'string') return;
    server.calls++;
    if (clock.nowMs > warmUpMs) counts.begun++;
    clock.setTimer(people.nextExponential(ringMs), () => {
      const endMs = clock.nowMs + people.nextExponential(talkMs);
      server.talking.add({ need: need(), endMs, patienceMs: people.nextExponential(patienceMs), badMs: 0 });
    });
  };
  let unreportedSteps = 0;
  const step = (): void => {
    unreportedSteps++;
    // Dropped packets cost a server nothing, and are missing from every call.
    const forwardedShare = 1 - (admission.sa2c?.dropped ?? 0);
    for (const server of servers) {
      const { demand } = server;
      server.used += Math.min(1, forwardedShare * demand);
      const isBad = forwardedShare < goodShare || goodShare * demand > 1;
      for (const call of server.talking) {
        if (isBad) call.badMs += stepMs;
        const isInterrupted = call.badMs >= call.patienceMs;
        if (!isInterrupted && clock.nowMs < call.endMs) continue;
        server.talking.delete(call);
        server.calls--;
        if (clock.nowMs <= warmUpMs) continue;
        if (isInterrupted) counts.interrupted++;
        else if (call.badMs < 1_000) counts.good++;
      }
    }
    clock.setTimer(stepMs, step);
  };
  /** Servers report their mean load over this many steps. */
  const report = (steps: number): void => {
    unreportedSteps = 0;
    for (const server of servers) {
      server.load = server.used / steps;
      server.used = 0;
      if (selection !== 'shell') server.policy = policyOf(selection, server.load);
      server.degradationCounter = 0;
      pool?.update(server);
    }
  };
  const reportEvery = (intervalMs: number): void => {
    report(intervalMs / stepMs);
    clock.setTimer(intervalMs, () => reportEvery(intervalMs));
  };
  /** As the dispatcher does it. */
  const observe = (): void => {
    if (reportMs === 'each-decision' && unreportedSteps > 0) report(unreportedSteps);
    admission.observe(
      servers.map(({ elementId, talking, load }) => ({ elementId, talking: talking.size, load })),
    );
    shell.observe(new Map(servers.map(({ elementId, load }) => [elementId, load])));
    clock.setTimer(admission.sa2c?.intervalMs ?? 1_000, observe);
  };
  const capacityPerMs = (serverCount * callsPerServer) / talkMs;
  callInBursts(clock, people, offered * capacityPerMs, arrive);
  step();
  if (reportMs !== 'each-decision') reportEvery(reportMs);
  observe();
  clock.runTo(endMs);
  return {
    good: counts.good / (capacityPerMs * (endMs - warmUpMs)),
    interrupted: counts.interrupted / Math.max(1, counts.begun),
  };
}

/** Calls at random: for a while twice as many as on average, and then half as many. */
function callInBursts(
  clock: VirtualClock,
  random: RandomStream,
  ratePerMs: number,
  arrive: () => void,
): void {
  let factor = 1;
  const turn = (): void => {
    factor = factor === 2 ? 0.5 : 2;
    clock.setTimer(random.nextExponential(factor === 2 ? 5_000 : 10_000), turn);
  };
  const next = (): void => {
    arrive();
    clock.setTimer(random.nextExponential(1 / (ratePerMs * factor)), next);
  };
  turn();
  next();
}

type PoolPolicy = 'least-used-degradation' | 'round-robin' | 'least-used';

function policyOf(name: PoolPolicy, load: number): Policy {
  const wireLoad = Math.round(load * 0xffffffff);
  if (name === 'round-robin') return { name };
  if (name === 'least-used') return { name, load: wireLoad };
  return { name, load: wireLoad, degradation: Math.round(0xffffffff / callsPerServer) };
}

/** The servers in the order of a policy, as registrars have it. */
function orderOf(
  name: PoolPolicy,
  host: VirtualHost,
  servers: readonly SimulatedServer[],
): PolicyOrder<SimulatedServer> {
  const definition = policyDefinitions.find((known) => known.name === name);
  if (definition === undefined) throw new Error(`there is no policy ${name}`);
  const order = definition.createOrder<SimulatedServer>(host);
  for (const server of servers) {
    server.policy = policyOf(name, 0);
    order.add(server);
  }
  return order;
}

/** @param runs with the seeds from 1 */
export function meanResult(options: Omit<ClusterOptions, 'seed'>, runs: number): ClusterResult {
  const results = Array.from({ length: runs }, (_, index) =>
    simulateCluster({ ...options, seed: index + 1 }),
  );
  const mean = (value: (result: ClusterResult) => number): number =>
    results.reduce((sum, result) => sum + value(result), 0) / runs;
  return { good: mean(({ good }) => good), interrupted: mean(({ interrupted }) => interrupted) };
}
