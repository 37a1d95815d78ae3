import { idText, serverStates } from '@rserpool/wire';
import type { Labels, ServerState } from '@rserpool/wire';
import type { PoolElement } from '../pool-element/pool-element.ts';
import type { ProtocolLayer } from '../pool-element/protocol-layer.ts';
import type { SessionMetrics } from '../pool-element/session-metrics.ts';
import type { Security } from '../security/security.ts';
import { addCertificateMetrics } from './certificate-metrics.ts';
import { MetricRegistry } from './metric-registry.ts';
import type { Probed } from './probe-endpoint.ts';

/** What a server's probes need beyond its public interface. */
interface ElementFacts {
  readonly pool: string;
  readonly security: Security;
  /** Whether a registrar has accepted it, at any time. */
  readonly hasJoined: () => boolean;
  readonly sessionMetrics: SessionMetrics;
  readonly layer: Pick<ProtocolLayer, 'countSessions' | 'onProbes'>;
}

let elementCount = 0;

/**
 * A server is ready when it has joined its pool, and until it leaves for good. Readiness steers rollouts, and the pool steers calls. So a
 * server stays ready without a registrar, and while it is slow, sick or drained: one outage would otherwise make all servers unready at once.
 */
export function elementProbes(element: PoolElement, labels: Labels, facts: ElementFacts): Probed {
  const { pool, security, hasJoined, sessionMetrics, layer } = facts;
  const isReady = (): boolean => hasJoined() && !element.signal.aborted;
  const state = (): ServerState | 'joining' =>
    hasJoined() || element.status.state !== 'serving' ? element.status.state : 'joining';
  const nameless = `joining-${++elementCount}`; // until it has an identifier
  const registry = new MetricRegistry('rserpool_server_', () => ({
    pool,
    server: hasJoined() ? idText(element.id) : nameless,
  }));
  registry.add('gauge', 'ready', '1 if the server has joined its pool, and is not leaving', () =>
    Number(isReady()),
  );
  registry.add(
    'gauge',
    'state',
    '1 for the state that it has: serving, slow, sick, expired, drained or leaving',
    () => serverStates.map((each) => [{ state: each }, Number(each === state())]),
  );
  registry.add('gauge', 'registrar_connected', '1 while it has a registrar', () =>
    Number(hasJoined() && element.state.home !== undefined),
  );
  registry.add(
    'gauge',
    'registered',
    '1 while its registrar accepts its registration, in any state; 0 while it is rejected or has no registrar',
    () => Number(element.isRegistered),
  );
  addCertificateMetrics(registry, security);
  const { host = '', version = '' } = labels;
  registry.add('gauge', 'info', 'Always 1, with its labels host and version', () => [[{ host, version }, 1]]);
  registry.add('gauge', 'load', 'The load that it reports, from 0 to 1, if its policy has one', () => {
    const policy = hasJoined() ? element.state.policy : undefined;
    return policy !== undefined && 'load' in policy ? policy.load : [];
  });
  registry.add('gauge', 'memory_bytes', 'Resident memory of its process', () => process.memoryUsage.rss());
  sessionMetrics.addTo(registry, () => layer.countSessions(element.sessions.size));
  layer.onProbes(registry, element, sessionMetrics);
  // Without the reason, which may quote the application's errors: these paths answer everybody.
  return { readiness: () => ({ isReady: isReady(), text: state() }), registry };
}
