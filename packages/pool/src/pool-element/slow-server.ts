import { maxTimerMs, sleep } from '@rserpool/runtime';
import { RSerPoolError } from '../rserpool-error.ts';
import { healthCheckDefaults as defaults } from './health-check.ts';
import type { PoolElementOptions } from './pool-element-options.ts';
import { userOfEquals } from './recommendations.ts';

/**
 * Watches the pool of a slow server, which may hang for good while its sessions could go on elsewhere. A registrar leaves a slow server
 * out of its answer exactly while it has a healthy one. One that does not know the state never does, so the sessions then stay.
 * @param handOver called when a healthy server appears. Clients that come back all the same cannot use that server, and may stay.
 * @param signal aborted when the server is no longer slow
 */
export async function watchForHealthyServers(
  options: PoolElementOptions,
  ownId: () => number,
  handOver: () => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const user = userOfEquals(options, { items: Infinity, staleCacheMs: 0 });
  // Servers that share a database become slow within one check of each other. A handover in that time would only repeat their work.
  const { healthCheckTimeoutMs = defaults.timeoutMs, healthCheckIntervalMs = defaults.intervalMs } = options;
  const lookIntervalMs = Math.min(healthCheckTimeoutMs + healthCheckIntervalMs, maxTimerMs);
  let hadHealthy = false;
  try {
    while (await sleep(lookIntervalMs, true, { signal }).catch(() => false)) {
      const members = await user.members(options.pool, { signal }).catch((thrown: unknown) => {
        if (!(thrown instanceof RSerPoolError)) throw thrown;
        return []; // the log says why
      });
      const listed = members.filter(({ standing }) => standing === 'listed').map(({ element }) => element);
      const hasHealthy =
        listed.length > 0 &&
        listed.every(({ elementId, description }) => elementId !== ownId() && description?.check !== 'slow');
      if (hasHealthy && !hadHealthy && !signal.aborted) await handOver();
      hadHealthy = hasHealthy;
    }
  } finally {
    await user.close();
  }
}
