import { hasLabels, serverStateOf, serverStates, takesWork } from '@rserpool/wire';
import type { HandleResolution, OutOfService } from '@rserpool/wire';
import type { Pool } from '../../handlespace/pool.ts';

/** An answer names at most this many servers that are out of service. They fit into the room that its elements leave. */
const maxNamedServers = 500;

/** The servers of a pool that the request would get if they were serving. */
export function outOfServiceFor(pool: Pool, { selector }: HandleResolution): readonly OutOfService[] {
  const servers: OutOfService[] = [];
  for (const { elementId, description } of pool.outOfService) {
    const state = serverStateOf(description);
    if (takesWork(state) || !hasLabels(description?.labels, selector?.required ?? {})) continue;
    if (servers.push({ elementId, state }) === maxNamedServers) break;
  }
  return servers;
}

/**
 * `its servers are out of service: 1 sick, 2 drained`; empty without servers. Their reasons are for operators, since an application's error
 * may contain what clients must not see.
 */
export function outOfServiceText(servers: readonly OutOfService[], { selector }: HandleResolution): string {
  if (servers.length === 0) return '';
  const counts = serverStates.flatMap((state) => {
    const { length } = servers.filter((server) => server.state === state);
    return length === 0 ? [] : `${length} ${state === 'expired' ? 'with an expired certificate' : state}`;
  });
  const which = Object.keys(selector?.required ?? {}).length > 0 ? ' with the required labels' : '';
  const more = servers.length === maxNamedServers ? ', and perhaps more' : '';
  return `its servers${which} are out of service: ${counts.join(', ')}${more}`;
}
