import { CauseCode, causeName, idText } from '@rserpool/wire';
import type { RegistrarEvent, RegistrarStatistics } from '@rserpool/pool-engine';
import type { Registrar } from '../registrar/registrar.ts';
import { addCertificateMetrics, addClientCertificateMetric } from './certificate-metrics.ts';
import { LabelCounter } from './label-counter.ts';
import { MetricRegistry } from './metric-registry.ts';
import { addPoolMetrics } from './pool-metrics.ts';

type RemovalReason = Extract<RegistrarEvent, { type: 'removed' }>['reason'];

/** Metrics of a registrar. They are read from it on each request, except removals, which are counted from its events. */
export function registrarMetrics(registrar: Registrar): MetricRegistry {
  const registry = new MetricRegistry('rserpool_registrar_', () => ({ registrar: idText(registrar.id) }));
  const { engine } = registrar;
  const gauge = (name: keyof typeof gauges, read: () => number): void =>
    registry.add('gauge', name, gauges[name], read);
  gauge('ready', () => (registrar.whyNotReady === undefined ? 1 : 0));
  addCertificateMetrics(registry, registrar.security);
  addClientCertificateMetric(registry, engine);
  gauge('reload_failed', () => (registrar.security.files?.isBroken === true ? 1 : 0));
  gauge('pools', () => engine.handlespace.poolCount);
  gauge('elements', () => engine.handlespace.elementCount);
  gauge('elements_owned', () => engine.handlespace.ownedCount(registrar.id));
  gauge('peers', () => engine.peers().length);
  gauge('isolated', () => Number(engine.isIsolated));
  for (const [field, [name, help]] of Object.entries(counters))
    registry.add('counter', `${name}_total`, help, () => engine.statistics[field as CounterName]);
  countCauses(registry, registrar);
  addPoolMetrics(registry, registrar);
  return registry;
}

const removalReasons: readonly RemovalReason[] = [
  ...(['deregistered', 'expired', 'keep-alive-unanswered', 'association-lost', 'adoption-failed'] as const),
  ...(['reported', 'denied', 'removed-by-home', 'unlisted', 'unreachable-from-here'] as const),
];

/** All begin at 0: of a counter that appears with its first event, Prometheus does not see that event. */
function countCauses(registry: MetricRegistry, registrar: Registrar): void {
  registry.add('counter', 'rejections_total', 'Requests refused, by RFC 5354 error cause', () => {
    const counts = new Map<number, number>(Object.values(CauseCode).map((code) => [code, 0]));
    for (const [code, count] of registrar.engine.statistics.rejections) counts.set(code, count);
    return [...counts].map(([code, count]) => [{ cause: causeName(code) }, count]);
  });
  const removals = new LabelCounter('reason', removalReasons);
  registry.add('counter', 'removals_total', 'Servers that left the handlespace, by reason', removals.samples);
  registrar.observers.push((event) => {
    if (event.type === 'removed') removals.count(event.reason);
  });
}

type CounterName = Exclude<keyof RegistrarStatistics, 'rejections' | 'countRejection'>;

/** Every counter of a registrar as a metric: `rserpool_registrar_<name>_total`. */
const counters: Readonly<Record<CounterName, readonly [name: string, help: string]>> = {
  registrations: ['registrations', 'Registrations of new servers'],
  reregistrations: ['reregistrations', 'Registrations of servers that were already registered'],
  deregistrations: ['deregistrations', 'Deregistrations'],
  resolutions: ['resolutions', 'Resolutions that clients have asked for'],
  dynamicUpdates: ['dynamic_updates', 'Changes of pools that were sent to subscribed clients'],
  failureReports: ['failure_reports', 'Reports of clients that a server has failed'],
  failureReportsIgnored: [
    'failure_reports_ignored',
    'Failure reports above the rate limit or about unknown servers',
  ],
  keepAlivesSent: ['keep_alives_sent', 'Keep-alives sent to servers'],
  keepAlivesAcknowledged: ['keep_alives_acknowledged', 'Keep-alives that servers acknowledged'],
  keepAlivesUnexpected: ['keep_alives_unexpected', 'Acknowledgements without a keep-alive'],
  elementsRemoved: ['elements_removed', 'Servers that left the handlespace'],
  updatesSent: ['updates_sent', 'Changes of servers that were sent to peers'],
  updatesReceived: ['updates_received', 'Changes of servers that were received from peers'],
  updatesIgnored: [
    'updates_ignored',
    'Changes ignored because their sender is not the home registrar of the server',
  ],
  elementsRefused: ['elements_refused', 'Servers of peers that a limit or check refused'],
  synchronisations: ['synchronisations', 'Reloads of the servers of a peer'],
  takeoversStarted: ['takeovers_started', 'Takeovers of dead peers started by this registrar'],
  takeovers: ['takeovers', 'Takeovers of dead peers completed by this registrar'],
  elementsTakenOver: ['elements_taken_over', 'Servers taken over from dead peers'],
  peersUp: ['peers_up', 'Peers that came up'],
  peersDown: ['peers_down', 'Peers that went down'],
  unexpectedMessages: ['unexpected_messages', 'Messages that a registrar does not expect'],
  identifiersRefused: ['identifiers_refused', 'ENRP messages with a wrong sender or receiver identifier'],
  errorsReceived: ['errors_received', 'Error messages received'],
  channelsRefused: ['channels_refused', 'Associations that a limit refused'],
  accessDenials: ['access_denials', 'Requests and associations that the access file denied'],
  scopeConflicts: [
    'scope_conflicts',
    'Associations refused because they came from another operation scope, or from a server or registrar without one',
  ],
};

const gauges = {
  ready:
    '1 if the registrar serves its clients; 0 while it loads the handlespace from its mentor, if its peers refuse it, or if its certificate has expired',
  reload_failed: '1 while changed certificates, keys or access rules cannot be used',
  pools: 'Pools in the handlespace',
  elements: 'Servers in the handlespace',
  elements_owned: 'Servers that have this registrar as their home',
  peers: 'Other registrars that this one knows',
  isolated: '1 if it has lost all its peers, or reaches none of the configured ones',
} as const;
