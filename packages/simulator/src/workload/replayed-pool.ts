import { defaultTimers } from '@rserpool/pool-engine';
import type { Host } from '@rserpool/pool-engine';
import type { Balancer, Server } from '@rserpool/gateway/balancer';
import { fromWirePolicy } from '@rserpool/pool';
import { elementPolicy } from '../element-policy.ts';
import type { ElementPolicy } from '../element-policy.ts';
import type { Scenario, TimedEvent } from '../scenario.ts';
import { limitsOf } from './concurrency.ts';
import { ReplayedServer } from './replayed-server.ts';
import type { Work } from './replayed-server.ts';

/** A server, and what `rserpool register` says about it. */
export interface Member<W extends Work> {
  /** From 1. */
  readonly number: number;
  readonly speed: number;
  readonly maxRequests: number;
  readonly process: ReplayedServer<W>;
  readonly policy: ElementPolicy;
  readonly startedAtMs: number;
  /** Load reports come at this time, and whole intervals later. */
  readonly reportPhaseMs: number;
  /** Where the registrar has it in its list, which a run's seed decides. */
  readonly rank: number;
  /** Undefined once it has left the pool. */
  listed: Server | undefined;
  reportedRequests: number;
  isReportDue: boolean;
  endedAtMs: number | undefined;
  isDead: boolean;
}

/** The proxy reads its view of the pool this often even if nothing has changed, which ages the counts of the degradation policies. */
const refreshMs = 500;

/** The servers of a replay, and their registrar as far as a proxy sees it: it tells of changes, a little later. */
export class ReplayedPool<W extends Work> {
  readonly members: Member<W>[] = [];
  readonly #host: Host;
  readonly #scenario: Scenario;
  readonly #balancer: Balancer;
  readonly #onDone: (work: W, member: Member<W>) => void;
  #told: Server[] = [];
  #refreshedAtMs = 0;
  #isUpdateDue = false;

  constructor(
    host: Host,
    scenario: Scenario,
    balancer: Balancer,
    speeds: readonly number[],
    onDone: (work: W, member: Member<W>) => void,
  ) {
    this.#host = host;
    this.#scenario = scenario;
    this.#balancer = balancer;
    this.#onDone = onDone;
    for (const speed of speeds) this.#start(speed);
    this.#tell();
  }

  /** To be called before a selection. */
  refresh(): void {
    if (this.#host.nowMs() - this.#refreshedAtMs < refreshMs) return;
    this.#refreshedAtMs = this.#host.nowMs();
    this.#balancer.update(this.#told);
  }

  /** Schedules the member's next load report. Those that would repeat the last one change nothing, so idle time costs no steps. */
  loadChanged(member: Member<W>): void {
    if (!member.policy.hasLoad || member.isReportDue) return;
    member.isReportDue = true;
    const intervalMs = this.#scenario.loadReportIntervalMs;
    const sinceMs = this.#host.nowMs() + intervalMs - member.reportPhaseMs;
    this.#host.setTimer(intervalMs === 0 ? 0 : intervalMs - (sinceMs % intervalMs), () => {
      const { listed, process, policy } = member;
      member.isReportDue = false;
      if (listed === undefined || member.isDead || process.requests === member.reportedRequests) return;
      member.reportedRequests = process.requests;
      this.#list(member, { ...listed, policy: fromWirePolicy(policy.at(process.requests)) });
    });
  }

  /** @returns the requests that are lost */
  happen({ action, elements }: TimedEvent): W[] {
    if (action === 'start') {
      for (let count = 0; count < elements; count++) this.#start(1);
      this.#tellSoon();
      return [];
    }
    const running = this.members.filter(({ endedAtMs }) => endedAtMs === undefined);
    return running.slice(-elements).flatMap((member) => {
      member.endedAtMs = this.#host.nowMs();
      member.isDead = action === 'kill';
      const noticeMs = member.isDead ? this.#scenario.failureDetectionMs : 0;
      this.#host.setTimer(noticeMs, () => this.#list(member, undefined));
      return member.isDead ? member.process.kill() : [];
    });
  }

  #start(speed: number): void {
    const scenario = this.#scenario;
    const { concurrency = 'shared', maxRequests, fullLoadRequests = Math.min(100, maxRequests) } = scenario;
    const scaled = (requests: number): number => Math.max(1, Math.round(speed * requests));
    const status = {
      maxSessions: scaled(fullLoadRequests),
      capacity: speed * scenario.calculationsPerSecond,
    };
    const policy = elementPolicy(scenario, status);
    const number = this.members.length + 1;
    const member: Member<W> = {
      number,
      speed,
      maxRequests: scaled(maxRequests),
      process: new ReplayedServer(this.#host, speed, limitsOf(concurrency), (work) =>
        this.#onDone(work, member),
      ),
      policy,
      startedAtMs: this.#host.nowMs(),
      reportPhaseMs: (this.#host.randomUint32() / 2 ** 32) * scenario.loadReportIntervalMs,
      rank: this.#host.randomUint32(),
      listed: {
        ...{ address: `server:${number}`, host: 'server', hosts: [], port: number, protocol: 'tcp' },
        ...{ elementId: number, policy: fromWirePolicy(policy.at(0)), labels: {}, isFallback: false },
      },
      reportedRequests: 0,
      isReportDue: false,
      endedAtMs: undefined,
      isDead: false,
    };
    this.members.push(member);
  }

  #list(member: Member<W>, listed: Server | undefined): void {
    member.listed = listed;
    this.#tellSoon();
  }

  /** A registrar collects changes for a while before it tells its subscribers. */
  #tellSoon(): void {
    if (this.#isUpdateDue) return;
    this.#isUpdateDue = true;
    this.#host.setTimer(defaultTimers.subscriptionIntervalMs, () => this.#tell());
  }

  #tell(): void {
    this.#isUpdateDue = false;
    this.#refreshedAtMs = this.#host.nowMs();
    this.#told = this.members
      .toSorted((one, other) => one.rank - other.rank)
      .flatMap(({ listed }) => listed ?? []);
    this.#balancer.update(this.#told);
  }
}
