import { setTimeout } from 'node:timers/promises';
import { PoolUser, Registrar, silent } from '@rserpool/pool';
import type { PoolElement } from '@rserpool/pool';
import { runCalcAppUser, serveCalcApp } from '@rserpool/services';
import type { CompletedJob } from '@rserpool/services';
import type { Arrival } from '@rserpool/services/calcapp';
import { delayDatagrams, machineTimeMs } from './delayed-datagrams.ts';
import type { Lateness } from './delayed-datagrams.ts';
import { calculationsPerSecond, distanceStepMs, loadPerDistanceMs, policies } from './setup.ts';
import type { ComparedPolicy } from './setup.ts';

export interface MeasuredRequest extends CompletedJob {
  readonly policy: ComparedPolicy;
  /** By the timetable. */
  readonly arrivedAtMs: number;
}

const loopback = '127.0.0.1:0';
/** The user's own registrar or credential must not get into the experiment. Only datagrams can be delayed, so it uses SCTP in UDP. */
const network = { log: silent, environment: false, transport: 'sctp-udp' } as const;
const timeoutMs = 30_000;

/** What one process of the measurement runs: components of one region, on real sockets. */
export class Site {
  readonly #lateness: Lateness;
  readonly #elements: PoolElement[] = [];
  readonly #users: { user: PoolUser; policy: ComparedPolicy; arrivals: readonly Arrival[] }[] = [];

  constructor(region: number) {
    this.#lateness = delayDatagrams(region);
  }

  /** Since the last call. */
  takeLateness(): Lateness {
    const taken = { ...this.#lateness };
    Object.assign(this.#lateness, { packets: 0, sumMs: 0 });
    return taken;
  }

  async startRegistrar(peers: readonly string[]): Promise<{ asap: string; enrp: string }> {
    const options = { ...network, asap: loopback, enrp: loopback, peers, distanceStepMs };
    const { asapAddress, enrpAddress } = await Registrar.start(options);
    return { asap: asapAddress, enrp: enrpAddress };
  }

  /** This many for each policy. */
  async startElements(registrar: string, count: number): Promise<void> {
    const options = {
      ...network,
      registrars: [registrar],
      listen: loopback,
      calculationsPerSecond,
      timeoutMs,
      signals: false,
    };
    const leastUsed = { name: 'least-used', load: 0 } as const;
    const withDpf = { name: 'least-used-dpf', load: 0, loadDpf: loadPerDistanceMs, distanceMs: 0 } as const;
    const starting = [leastUsed, withDpf].flatMap((policy) =>
      Array.from({ length: count }, () => serveCalcApp({ ...options, pool: policy.name, policy })),
    );
    this.#elements.push(...(await Promise.all(starting)));
  }

  async drainElements(): Promise<void> {
    await Promise.all(this.#elements.map((element) => element.drain()));
  }

  /** Starts a user of each policy for each list of requests, and waits until it sees this many elements. */
  async startUsers(registrar: string, workload: readonly Arrival[][], elements: number): Promise<void> {
    for (const policy of policies)
      for (const arrivals of workload)
        this.#users.push({ user: new PoolUser({ ...network, registrars: [registrar] }), policy, arrivals });
    await Promise.all(
      this.#users.map(async ({ user, policy }) => {
        while ((await user.resolve(policy, { timeoutMs })).length < elements) await setTimeout(500);
      }),
    );
  }

  /** The number of elements that the registrar has for each policy. */
  async countElements(): Promise<number[]> {
    const asked = policies.map(async (policy) => {
      const user = this.#users.find((each) => each.policy === policy)?.user;
      return (await user?.resolve(policy, { timeoutMs }))?.length ?? 0;
    });
    return Promise.all(asked);
  }

  /** Resolves when all requests are completed. @param startedAtMs by the machine's clock */
  async runUsers(startedAtMs: number): Promise<MeasuredRequest[]> {
    const requests: MeasuredRequest[] = [];
    await Promise.all(
      this.#users.map(({ user, policy, arrivals }) => {
        const passedMs = machineTimeMs() - startedAtMs;
        return runCalcAppUser({
          user,
          pool: policy,
          arrivals: arrivals.map((arrival) => ({ ...arrival, atMs: arrival.atMs - passedMs })),
          onCompleted: (job) =>
            requests.push({ ...job, policy, arrivedAtMs: arrivals[job.jobId - 1]?.atMs ?? NaN }),
        });
      }),
    );
    return requests;
  }
}
