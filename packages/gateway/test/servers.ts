import { standardPolicies } from '@rserpool/pool-engine';
import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import type { Policy } from 'rserpool';
import { type Balance, Balancer } from '../src/engines/balancer.ts';
import { addressOf, type Server } from '../src/engines/server.ts';

/** A server for engines, which connect to nothing. */
export function server(
  port: number,
  policy: Policy = { name: 'round-robin' },
  host = `192.0.2.${port}`,
): Server {
  const address = addressOf({ host, port });
  return {
    address,
    host,
    hosts: [host],
    port,
    protocol: 'tcp',
    elementId: port,
    policy,
    labels: {},
    isFallback: false,
  };
}

/** The time of all balancers. */
export const clock = new VirtualClock(1);

export function balancerOf(servers: readonly Server[], drainMs?: number, balance?: Balance): Balancer {
  const balancer = new Balancer(new VirtualHost(clock, 'proxy'), standardPolicies(), drainMs, balance);
  balancer.update(servers);
  return balancer;
}
