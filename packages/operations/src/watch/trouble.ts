import type { ServerEntry } from '../registrar-view/registrar-view.ts';

/** As in the alerts of deploy/prometheus-alerts.yaml. */
const limits = { errorPercent: 5, latencyFactor: 4, latencyMs: 10 };

/** @returns what is wrong with the calls of one of these servers */
export function troubleAmong(
  servers: readonly ServerEntry[],
): (server: ServerEntry) => 'failing' | 'slow' | undefined {
  const latencies = new Map(servers.map(({ poolHandle }) => [poolHandle, [] as number[]]));
  for (const { poolHandle, description } of servers)
    if (description?.latencyMs !== undefined) latencies.get(poolHandle)?.push(description.latencyMs);
  for (const ofPool of latencies.values()) ofPool.sort((one, other) => one - other);
  return ({ poolHandle, description }) => {
    const { errorPercent = 0, latencyMs = 0 } = description ?? {};
    if (errorPercent > limits.errorPercent) return 'failing';
    const ofPool = latencies.get(poolHandle) ?? [];
    const medianMs = ofPool[(ofPool.length - 1) >> 1] ?? Infinity;
    return latencyMs > Math.max(limits.latencyMs, limits.latencyFactor * medianMs) ? 'slow' : undefined;
  };
}
