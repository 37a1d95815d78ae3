import { type PoolHandle, poolHandleText } from '@rserpool/wire';
import { Counter, Gauge, type Registry } from 'prom-client';
import type { Registrar } from 'rserpool';

/** Pools with series of their own. Clients choose the names, so there must be a limit. */
const maxNamedPools = 200;
/** A pool that has vanished is reported as empty for this long. */
const rememberMs = 3_600_000;

/** Metrics with the label `pool`. A pool keeps its place while it exists, so a flood of new pools hides no old one. */
export function addPoolMetrics(registry: Registry, { engine }: Pick<Registrar, 'engine'>): void {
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
  new Gauge({
    name: 'rserpool_registrar_pool_elements',
    help: 'Servers of a pool that are serving, and that are drained',
    labelNames: ['pool', 'state'],
    registers: [registry],
    collect(): void {
      this.reset();
      for (const handle of namedPools()) {
        const { size = 0, drainedCount = 0 } = handlespace.pool(handle) ?? {};
        const pool = poolHandleText(handle);
        this.set({ pool, state: 'serving' }, size - drainedCount);
        this.set({ pool, state: 'drained' }, drainedCount);
      }
    },
  });
  new Counter({
    name: 'rserpool_registrar_pool_resolutions_total',
    help: 'Handle resolutions and dynamic updates of a pool',
    labelNames: ['pool'],
    registers: [registry],
    collect(): void {
      this.reset();
      for (const handle of namedPools())
        this.inc({ pool: poolHandleText(handle) }, handlespace.pool(handle)?.selectionCount ?? 0);
    },
  });
  new Gauge({
    name: 'rserpool_registrar_pools_unreported',
    help: `Pools without series of their own, because ${maxNamedPools} others have them`,
    registers: [registry],
    collect(): void {
      this.set(handlespace.poolCount - namedPools().filter((handle) => handlespace.pool(handle)).length);
    },
  });
}
