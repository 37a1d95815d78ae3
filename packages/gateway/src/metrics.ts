import { Counter, Gauge, Registry } from 'prom-client';
import type { FollowedPool } from './pools/followed-pool.ts';

const prefix = 'rserpool_gateway_';

/** What a proxy, DNS server or HTTP API counts. No label takes its values from clients. */
export class GatewayMetrics {
  readonly registry = new Registry();
  readonly open = this.#gauge('open_connections', 'Open client connections and UDP flows');
  readonly connections = this.#counter('connections_total', 'Accepted client connections and UDP flows');
  readonly refusals = this.#counter('refusals_total', 'Clients that were turned away', ['reason']);
  readonly responses = this.#counter('responses_total', 'HTTP and DNS responses', ['code']);
  readonly retries = this.#counter('retries_total', 'Requests that were sent again');

  constructor(pools: readonly FollowedPool[]) {
    const byPool = (name: string, help: string, read: (pool: FollowedPool) => number) => ({
      name: prefix + name,
      help,
      labelNames: ['pool'],
      registers: [this.registry],
      collect(this: Pick<Counter, 'reset'> & { inc(labels: { pool: string }, value: number): void }): void {
        this.reset();
        for (const pool of pools) this.inc({ pool: pool.name }, read(pool));
      },
    });
    new Gauge(byPool('servers', 'Known servers', (pool) => pool.balancer.servers.length));
    new Gauge(byPool('stale', '1 while no registrar answers', (pool) => Number(pool.isStale)));
    new Counter(byPool('connect_failures_total', 'Failed connects', (pool) => pool.connectFailures));
  }

  #gauge(name: string, help: string): Gauge {
    return new Gauge({ name: prefix + name, help, registers: [this.registry] });
  }

  #counter(name: string, help: string, labelNames: readonly string[] = []): Counter {
    return new Counter({ name: prefix + name, help, labelNames, registers: [this.registry] });
  }
}
