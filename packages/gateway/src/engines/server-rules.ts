// Two ways to choose a server that the pool's policy cannot offer, since only the proxy knows its clients.
import { hashOf } from '@rserpool/pool-engine';
import { priorityOf, type Server } from './server.ts';

/** What a proxy has given to one server. */
interface Workload {
  /** Connections, HTTP requests or UDP flows under way. */
  readonly active: number;
  /** Greater for a server that was selected more recently. */
  readonly lastTurn: number;
}

/** The server with the fewest active clients for its weight. Equals take turns. */
export function leastConnected(
  servers: readonly Server[],
  workloadOf: (server: Server) => Workload,
): Server | undefined {
  const share = (server: Server): number => (workloadOf(server).active + 1) / weightOf(server);
  return first(
    servers,
    (one, other) => share(one) - share(other) || workloadOf(one).lastTurn - workloadOf(other).lastTurn,
  );
}

/**
 * A client's server by weighted rendezvous hashing. It depends only on the key and on the servers' addresses and weights, so
 * all proxies agree, and a server that comes or goes moves only its own clients. Releases must agree on it too.
 */
export function stickyServer(servers: readonly Server[], key: string): Server | undefined {
  const distance = (server: Server): number =>
    -Math.log((hashOf(`${server.address} ${key}`) + 0.5) / 2 ** 32) / weightOf(server);
  return first(servers, (one, other) => distance(one) - distance(other));
}

/** Standbys stay standbys, and a weight of 0 gets no clients, as under the policies. */
function first(
  servers: readonly Server[],
  compare: (one: Server, other: Server) => number,
): Server | undefined {
  let best: Server | undefined;
  for (const server of servers) {
    if (weightOf(server) === 0) continue;
    if (best === undefined || (priorityOf(best) - priorityOf(server) || compare(server, best)) < 0)
      best = server;
  }
  return best;
}

function weightOf({ policy }: Server): number {
  return 'weight' in policy ? policy.weight : 1;
}
