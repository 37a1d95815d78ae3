import type { CookieSeal } from '@rserpool/pool-engine';
import type { ElementDescription } from '@rserpool/wire';
import type { MetricRegistry } from '../http/metric-registry.ts';
import type { ElementService } from './element-service.ts';
import type { PolicyUpdates } from './policy-updates.ts';
import type { PoolElement } from './pool-element.ts';
import type { SessionMetrics } from './session-metrics.ts';

/**
 * A protocol that runs on top of a pool element, and carries many sessions or calls on each connection. RPC is one. The element cannot see
 * that work, so it asks the layer. The layer is given at the registration.
 */
export interface ProtocolLayer {
  /** The number of sessions, for `state.sessions`. @param connections those that the element serves */
  countSessions(connections: number): number;
  /** The sessions or calls that a `policyModule` counts. @param connections as above */
  countForPolicy(connections: number): number;
  /** Whether work is running. It may outlive its connection, and the server is not drained until it ends. */
  isBusy(): boolean;
  /** The work for which a shutdown waits, even if its client has gone. */
  readonly lastingWork: ReadonlySet<Promise<unknown>>;
  /** Replaces the element's seal, if the layer encrypts its cookies itself. */
  readonly seal?: CookieSeal;
  /** Gets the new keys of a credential. A listener would not do, since the application can remove it. */
  readonly onStateKey: (text: string) => void;
  /** The server is to have probes, and does not listen yet. The layer adds its metrics. */
  onProbes(registry: MetricRegistry, element: PoolElement, sessions: SessionMetrics): void;
  /** A registrar has accepted the element. */
  onJoined(element: PoolElement, reports: LayerReports): void;
}

/** What a layer can tell the pool through its element. */
export interface LayerReports {
  /** Shows operators the layer's errors and latency. */
  figures(figures: Partial<ElementDescription>): void;
  /** Lets the other servers of the pool compare their number of sessions. */
  sessions(count: number): void;
  /** Makes a `policyModule` report again, because `countForPolicy` has changed. */
  countChanged(): void;
}

export function reportsTo(service: ElementService, updates: PolicyUpdates | undefined): LayerReports {
  return {
    figures: (figures) => service.measured(figures),
    sessions: (count) => service.holds(count),
    countChanged: () => updates?.schedule(),
  };
}

const ignore = (): void => undefined;

/** The message API itself, in which each connection is one session. */
export const plainSessions: ProtocolLayer = {
  countSessions: (connections) => connections,
  countForPolicy: (connections) => connections,
  isBusy: () => false,
  lastingWork: new Set(),
  onStateKey: ignore,
  onProbes: (registry, { sessions }, metrics) =>
    metrics.addMessageMetricsTo(registry, () =>
      [...sessions].flatMap(({ commitBacklog }) => commitBacklog ?? []),
    ),
  onJoined: ignore,
};
