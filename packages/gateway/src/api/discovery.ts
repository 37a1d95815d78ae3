import type { Server } from '../engines/server.ts';
import type { FollowedPool } from '../pools/followed-pool.ts';
import { ApiError } from './api-error.ts';

/** @throws ApiError while no registrar has answered: an empty list would make clients forget their servers */
export function listServers(pool: FollowedPool): Server[] {
  if (!pool.isKnown) throw unavailable(pool);
  return pool.balancer.servers;
}

/** @param exclude addresses that the client has tried @throws ApiError */
export function selectServer(pool: FollowedPool, exclude: readonly string[]): Server {
  const server = pool.balancer.select(new Set(exclude));
  if (server === undefined) throw unavailable(pool);
  return server;
}

/** Target groups for Prometheus' `http_sd_configs`. It can scrape only plain TCP servers. */
export function prometheusTargets(pool: FollowedPool): object[] {
  const servers = listServers(pool).filter(({ protocol }) => protocol === 'tcp');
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
