import type { Pool } from '@rserpool/pool-engine';
import { performance } from '@rserpool/runtime';
import { idText, type PoolHandle, poolHandleText, serverStates } from '@rserpool/wire';
import type { Registrar } from '../registrar/registrar.ts';
import type { MetricRegistry, Sample } from './metric-registry.ts';

/** Pools with series of their own. Clients choose the names, so there must be a limit. */
const maxNamedPools = 200;
/** The same for the unreachable servers of a pool. */
const maxNamedServers = 20;
/** A pool that has vanished is reported as empty for this long. */
const rememberMs = 3_600_000;

/** Metrics with the label `pool`. A pool keeps its place while it exists, so a flood of new pools hides no old one. */
export function addPoolMetrics(registry: MetricRegistry, { engine }: Pick<Registrar, 'engine'>): void {
  const { handlespace } = engine;
  const seenAtMs = new Map<PoolHandle, number>();
  const namedPools = (): readonly PoolHandle[] => {
    const nowMs = performance.now();
    for (const [handle, atMs] of seenAtMs) {
      if (handlespace.pool(handle) !== undefined) seenAtMs.set(handle, nowMs);
      else if (nowMs - atMs > rememberMs) seenAtMs.delete(handle);
    }
    for (const { handle } of handlespace.pools()) {
      if (seenAtMs.size >= maxNamedPools) break;
      seenAtMs.set(handle, nowMs);
    }
    return [...seenAtMs.keys()];
  };
  const ofPools = (read: (pool: Pool | undefined) => readonly Sample[]) => (): Sample[] =>
    namedPools().flatMap((handle) =>
      read(handlespace.pool(handle)).map(([labels, value]): Sample => [
        { pool: poolHandleText(handle), ...labels },
        value,
      ]),
    );
  // Queries add these two up to the servers that work, so the other states have a metric of their own.
  registry.add(
    'gauge',
    'pool_elements',
    'Servers of a pool that are serving or slow, and that are drained',
    ofPools((pool) => {
      const { size = 0, drainedCount = 0 } = pool ?? {};
      return [
        [{ state: 'serving' }, size - drainedCount],
        [{ state: 'drained' }, drainedCount],
      ];
    }),
  );
  registry.add(
    'gauge',
    'pool_servers',
    'Servers of a pool by state: serving, slow, sick, expired, drained or leaving',
    ofPools((pool) => serverStates.map((state) => [{ state }, pool?.count(state) ?? 0])),
  );
  registry.add(
    'gauge',
    'pool_certificate_expiry_timestamp_seconds',
    'When the first certificate of the servers of a pool expires; +Inf if none is known',
    ofPools((pool) => [[{}, (pool?.certificateExpiresAtMs ?? Infinity) / 1_000]]),
  );
  registry.add(
    'counter',
    'pool_resolutions_total',
    'Resolutions of a pool, and changes sent to its subscribers',
    ofPools((pool) => [[{}, pool?.selectionCount ?? 0]]),
  );
  registry.add(
    'gauge',
    'server_unreachable_seconds',
    `For how long clients have kept reporting a listed server as unreachable; at most ${maxNamedServers} servers of a pool`,
    ofPools((pool) => unreachableServers(pool, engine)),
  );
  registry.add(
    'gauge',
    'pools_unreported',
    `Pools without series of their own, because ${maxNamedPools} others have them`,
    () => [...handlespace.pools()].length - namedPools().filter((handle) => handlespace.pool(handle)).length,
  );
}

function unreachableServers(pool: Pool | undefined, engine: Registrar['engine']): Sample[] {
  const reported = [...(pool?.elements() ?? [])].flatMap((element): Sample[] => {
    const [forMs, host = ''] = [engine.reportedForMs(element), element.description?.labels['host']];
    return forMs === undefined ? [] : [[{ server: idText(element.elementId), host }, forMs / 1_000]];
  });
  return reported.sort((one, other) => other[1] - one[1]).slice(0, maxNamedServers);
}
