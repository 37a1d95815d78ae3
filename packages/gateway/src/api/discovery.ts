import { isOnThisMachine, reportWithheld } from '../client-machine.ts';
import { forOtherMachines, type ServerChoice } from '../engines/reachable-servers.ts';
import type { Server } from '../engines/server.ts';
import type { FollowedPool } from '../pools/followed-pool.ts';
import { ApiError } from '@rserpool/rpc/internal';

/** The IP address of whoever asks; undefined over a Unix socket. */
type Client = string | undefined;

const onlyLoopbackText = "its servers listen only on loopback of the gateway's machine";

/** The servers that a client can reach. */
export function serversFor(pool: FollowedPool, client: Client): ServerChoice {
  if (isOnThisMachine(client)) return pool.balancer;
  return forOtherMachines(pool.balancer, () => reportWithheld(pool.log, pool.name));
}

/** @throws ApiError while no registrar has answered: an empty list would make clients forget their servers */
export function listServers(pool: FollowedPool, client: Client): Server[] {
  if (!pool.isKnown) throw unavailable(pool);
  return serversFor(pool, client).servers;
}

/** @param exclude addresses that the client has tried @throws ApiError */
export function selectServer(pool: FollowedPool, exclude: readonly string[], client: Client): Server {
  const choice = serversFor(pool, client);
  const server = choice.select(new Set(exclude));
  if (server !== undefined) return server;
  if (choice.servers.length > 0 || pool.balancer.servers.length === 0) throw unavailable(pool);
  throw new ApiError(503, 'no-element', `pool '${pool.name}': ${onlyLoopbackText}`);
}

/** Target groups for Prometheus' `http_sd_configs`. It can scrape only plain TCP servers. */
export function prometheusTargets(pool: FollowedPool, client?: Client): object[] {
  const servers = listServers(pool, client).filter(({ protocol }) => protocol === 'tcp');
  return servers.map(({ address, labels }) => ({
    targets: [address],
    labels: { __meta_rserpool_pool: pool.name, ...Object.fromEntries(Object.entries(labels).map(metaLabel)) },
  }));
}

/** Prometheus rejects the whole list for one name with a dot or a dash. */
function metaLabel([name, value]: [string, string]): [string, string] {
  return [`__meta_rserpool_label_${name.replace(/\W/g, '_')}`, value];
}

function unavailable({ obstacle }: FollowedPool): ApiError {
  return new ApiError(503, obstacle.code, obstacle.message);
}
