import { Histogram, LabelCounter, MetricRegistry } from '@rserpool/pool/internal';
import type { MetricLabels, Sample } from '@rserpool/pool/internal';
import type { ServerUsage } from './engines/balancer.ts';
import { idempotentMethods } from './engines/request-losses.ts';
import type { FollowedPool } from './pools/followed-pool.ts';

const latencySeconds = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];

interface ServerAnswers {
  readonly statuses: LabelCounter<number>;
  readonly latencies: Histogram;
}

/** What a scrape reads of one server. */
interface MeasuredServer {
  readonly labels: MetricLabels;
  readonly usage: ServerUsage;
  readonly isAvoided: boolean;
  /** Undefined until its first answer. */
  readonly answers: ServerAnswers | undefined;
}

/** What a proxy, DNS server or HTTP API counts. No label takes its values from clients. */
export class GatewayMetrics {
  readonly registry = new MetricRegistry('rserpool_gateway_');
  openConnections = 0;
  connections = 0;
  retries = 0;
  readonly refusals = new LabelCounter<string>('reason');
  /** By HTTP status or DNS response code. */
  readonly responses = new LabelCounter<number | string>('code');
  /** HTTP requests that have lost two servers. Only idempotent ones are repeated, so these are all the methods. */
  readonly givenUp = new LabelCounter<string>('method', idempotentMethods);
  readonly #pools: readonly FollowedPool[];
  /** By the balancer's record of a server, which goes when the server has left and has no more clients. */
  readonly #answers = new WeakMap<ServerUsage, ServerAnswers>();
  #countsByServer = false;

  constructor(pools: readonly FollowedPool[]) {
    this.#pools = pools;
    const { registry } = this;
    const ofPools = (read: (pool: FollowedPool) => number) => (): Sample[] =>
      pools.map((pool) => [{ pool: pool.name }, read(pool)]);
    registry.add(
      'gauge',
      'open_connections',
      'Open client connections and UDP flows',
      () => this.openConnections,
    );
    registry.add(
      'counter',
      'connections_total',
      'Accepted client connections and UDP flows',
      () => this.connections,
    );
    registry.add('counter', 'refusals_total', 'Clients that were turned away', this.refusals.samples);
    registry.add('counter', 'responses_total', 'HTTP and DNS responses', this.responses.samples);
    registry.add('counter', 'retries_total', 'Requests that were sent again', () => this.retries);
    registry.add(
      'gauge',
      'servers',
      'Known servers',
      ofPools((pool) => pool.balancer.servers.length),
    );
    registry.add(
      'gauge',
      'stale',
      '1 while no registrar answers',
      ofPools((pool) => Number(pool.isStale)),
    );
    registry.add(
      'counter',
      'connect_failures_total',
      'Failed connects',
      ofPools((pool) => pool.connectFailures),
    );
  }

  /** Adds the metrics about servers. Only a proxy has them, since it alone sees the servers answer. */
  countByServer(): void {
    if (this.#countsByServer) return;
    this.#countsByServer = true;
    const { registry } = this;
    registry.add('counter', 'poison_requests_total', 'HTTP requests that have lost two servers', () =>
      this.givenUp.samples({ outcome: 'gave-up' }),
    );
    registry.add('gauge', 'server_active', 'Requests, connections or flows under way', () =>
      this.#servers().map(({ labels, usage }) => [labels, usage.active]),
    );
    registry.add('gauge', 'server_avoided', '1 while it is the last choice', () =>
      this.#servers().map(({ labels, isAvoided }) => [labels, Number(isAvoided)]),
    );
    registry.add('counter', 'server_selections_total', 'Times it was selected', () =>
      this.#servers().map(({ labels, usage }) => [labels, usage.selections]),
    );
    registry.add('counter', 'server_failures_total', 'Failed connects and requests', () =>
      this.#servers().flatMap(({ labels, usage }) =>
        [...usage.failures].map(([reason, count]): Sample => [{ ...labels, reason }, count]),
      ),
    );
    registry.add('counter', 'server_responses_total', 'Its HTTP responses', () =>
      this.#servers().flatMap(({ labels, answers }) => answers?.statuses.samples(labels) ?? []),
    );
    registry.add('histogram', 'server_latency_seconds', 'Time until it begins to answer', () =>
      this.#servers().flatMap(({ labels, answers }) => answers?.latencies.samples(labels) ?? []),
    );
  }

  /** A server has begun to answer. @param status of HTTP */
  answered(pool: FollowedPool, server: string, latencyMs: number, status?: number): void {
    const usage = pool.balancer.usages.get(server);
    if (usage === undefined) return;
    const answers = this.#answers.getOrInsertComputed(usage, () => ({
      statuses: new LabelCounter('code'),
      latencies: new Histogram(latencySeconds),
    }));
    answers.latencies.observe(latencyMs / 1_000);
    if (status !== undefined) answers.statuses.count(status);
  }

  #servers(): MeasuredServer[] {
    return this.#pools.flatMap(({ name: pool, balancer }) =>
      [...balancer.usages].map(([server, usage]) => ({
        labels: { pool, server },
        usage,
        isAvoided: balancer.isAvoided(server),
        answers: this.#answers.get(usage),
      })),
    );
  }
}
