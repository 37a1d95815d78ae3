import { standardPolicies } from '@rserpool/core';
import { NodeHost, type Policy, silent } from 'rserpool';
import { Balancer } from '../src/engines/balancer.ts';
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

export function balancerOf(servers: readonly Server[]): Balancer {
  const balancer = new Balancer(new NodeHost(silent), standardPolicies(), 30_000);
  balancer.update(servers);
  return balancer;
}
