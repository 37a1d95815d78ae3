import { Balancer } from '@rserpool/gateway/balancer';
import type { Server } from '@rserpool/gateway/balancer';
import { VirtualClock } from '@rserpool/virtual-network';
import { drawCapacities } from '../capacities.ts';
import { policiesOf } from '../element-policy.ts';
import { SilentHost } from '../network.ts';
import type { RequestLog } from '../request-log.ts';
import { isProxyRule, sum } from '../scenario.ts';
import type { Scenario, Workload } from '../scenario.ts';
import { Counts, resultsOf } from '../statistics.ts';
import type { Results } from '../statistics.ts';
import { limitsOf } from './concurrency.ts';
import type { Recording } from './recording.ts';
import { ReplayedPool } from './replayed-pool.ts';
import type { Member } from './replayed-pool.ts';
import { sizesOf } from './sizes.ts';
import type { Sizes } from './sizes.ts';
import { recordingOf } from './workload.ts';

/** As in the proxy: a request that crashes its server must not take the whole pool with it. */
const maxAttempts = 3;

interface Request {
  readonly arrivalMs: number;
  readonly sizeMs: number;
  readonly isRepeatable: boolean;
  /** The addresses of the servers that have failed it. */
  tried: Set<string> | undefined;
  failovers: number;
  /** Where it is, and what tells the balancer that it has left. */
  placed: { readonly server: Server; readonly release: () => void } | undefined;
}

let last: { readonly recording: Recording; readonly key: string; readonly sizes: Sizes } | undefined;

/** The sizes of a workload's requests under a scenario's assumptions. They are kept, since the next run probably has the same. */
export function sizesIn(scenario: Scenario, recording: Recording): Sizes {
  const { concurrency = 'shared', recordedConcurrency = concurrency, recordedSpeeds } = scenario;
  const key = JSON.stringify([recordedConcurrency, recordedSpeeds]);
  if (last?.recording !== recording || last.key !== key)
    last = { recording, key, sizes: sizesOf(recording, recordedConcurrency, recordedSpeeds) };
  return last.sizes;
}

/** Recorded requests arrive at one proxy, whether earlier ones have ended or not. The proxy's own balancer selects their servers. */
export class Replay {
  readonly #scenario: Scenario;
  readonly clock: VirtualClock;
  readonly #recording: Recording;
  readonly #sizesMs: Float64Array;
  readonly #balancer: Balancer;
  readonly #pool: ReplayedPool<Request>;
  readonly #log: RequestLog | undefined;
  /** Its calculations are milliseconds of size. */
  readonly #counts = new Counts();
  readonly #served: number[] = [];
  #open = 0;

  constructor(scenario: Scenario, workload: Workload, seed: number, log?: RequestLog) {
    const { policy, capacities, elements } = scenario;
    this.#scenario = scenario;
    this.clock = new VirtualClock(seed);
    this.#log = log;
    this.#recording = recordingOf(workload);
    const { sizesMs, speeds: recordedSpeeds } = sizesIn(scenario, this.#recording);
    this.#sizesMs = sizesMs;
    const { speeds = recordedSpeeds } = scenario;
    const host = new SilentHost(this.clock, 'proxy');
    this.#balancer = new Balancer(
      host,
      policiesOf(scenario),
      undefined,
      isProxyRule(policy) ? 'least-connections' : 'policy',
    );
    this.#pool = new ReplayedPool(
      new SilentHost(this.clock, 'servers'),
      scenario,
      this.#balancer,
      capacities.kind === 'equal'
        ? Array.from({ length: sum(elements) }, (_, index) => speeds[index] ?? 1)
        : drawCapacities(capacities, sum(elements), this.clock.randomStream('capacities')),
      (request, member) => this.#completed(request, member),
    );
  }

  /** Runs until the last request has ended. */
  run(): Results {
    const [clock, counts] = [this.clock, this.#counts];
    for (const event of this.#scenario.events.toSorted((one, other) => one.atMs - other.atMs))
      clock.setTimer(Math.max(0, event.atMs), () => {
        for (const request of this.#pool.happen(event)) this.#lost(request);
      });
    for (const [index, { arrivalMs, isRepeatable }] of this.#recording.requests.entries()) {
      const sizeMs = this.#sizesMs[index] ?? 0;
      clock.runTo(arrivalMs);
      counts.offeredRequests++;
      counts.offeredCalculations += sizeMs;
      this.#open++;
      this.#place({ arrivalMs, sizeMs, isRepeatable, tried: undefined, failovers: 0, placed: undefined });
    }
    clock.runUntil(() => this.#open === 0, Infinity);
    return this.#results();
  }

  #place(request: Request): void {
    this.#pool.refresh();
    for (;;) {
      const server = this.#balancer.select(request.tried);
      const member = server && this.#pool.members[server.elementId - 1];
      if (server === undefined || member === undefined) {
        this.#end(request, 0, 'refused');
        return;
      }
      const release = this.#balancer.begin(server);
      this.#balancer.putOnTrial(server);
      if (!member.isDead && member.process.requests < member.maxRequests) {
        request.placed = { server, release };
        member.process.add(request);
        this.#pool.loadChanged(member);
        return;
      }
      this.#balancer.failed(server, member.isDead ? 'connect' : 'unavailable');
      release();
      if (!member.isDead) {
        this.#end(request, member.number, 'refused'); // the proxy passes a server's 503 on
        return;
      }
      (request.tried ??= new Set()).add(server.address);
    }
  }

  #completed(request: Request, member: Member<Request>): void {
    if (request.placed !== undefined) this.#balancer.reached(request.placed.server);
    request.placed?.release();
    this.#pool.loadChanged(member);
    this.#counts.completedCalculations += request.sizeMs;
    this.#counts.handlingTimesMs.push(this.clock.nowMs - request.arrivalMs);
    this.#counts.failovers += request.failovers;
    this.#served[member.number] = (this.#served[member.number] ?? 0) + 1;
    this.#end(request, member.number, 'completed');
  }

  /** Its server has died. The next one begins anew. */
  #lost(request: Request): void {
    if (request.placed === undefined) return;
    const { server, release } = request.placed;
    this.#balancer.failed(server, 'hang-up');
    release();
    (request.tried ??= new Set()).add(server.address);
    if (!request.isRepeatable || request.failovers + 1 >= maxAttempts) {
      this.#end(request, server.elementId, 'failed');
      return;
    }
    request.failovers++;
    this.#place(request);
  }

  #end(request: Request, server: number, outcome: 'completed' | 'failed' | 'refused'): void {
    this.#open--;
    this.#log?.add({ ...request, server, endMs: this.clock.nowMs, outcome });
  }

  #results(): Results {
    const { members } = this.#pool;
    const counts = this.#counts;
    const { workers, cores } = limitsOf(this.#scenario.concurrency ?? 'shared');
    counts.savedCalculations = counts.completedCalculations;
    counts.usedCalculations = sum(members.map(({ process }) => process.doneMs));
    const capacityUntil = (ms: number): number =>
      Math.min(workers, cores) *
      sum(members.map(({ speed, startedAtMs, endedAtMs = ms }) => speed * (endedAtMs - startedAtMs)));
    const completed = counts.handlingTimesMs.length;
    const shares = members.flatMap(({ number, speed }) => [
      [`serverSpeed${number}`, speed] as const,
      [`serverShare${number}`, (this.#served[number] ?? 0) / completed] as const,
    ]);
    return {
      ...resultsOf(counts, 1_000, 1, 1),
      utilization: counts.usedCalculations / capacityUntil(this.clock.nowMs),
      offeredLoad: counts.offeredCalculations / capacityUntil(this.#scenario.measuredMs),
      startupDelayMs: 0,
      queueGrowth: 0,
      failedRequests: counts.offeredRequests - completed,
      ...Object.fromEntries(shares),
    };
  }
}
