import type { Registrar } from '../registrar/registrar.ts';
import type { Security } from '../security/security.ts';
import type { MetricRegistry, Sample } from './metric-registry.ts';

/** Clients with a series of their own. */
const maxNamedClients = 20;

/** What servers and registrars both report about TLS. */
export function addCertificateMetrics(registry: MetricRegistry, security: Security): void {
  registry.add(
    'gauge',
    'certificate_expiry_timestamp_seconds',
    'When its certificate or that of its authority expires; +Inf without one',
    () => (security.validity?.untilMs ?? Infinity) / 1_000,
  );
  registry.add(
    'counter',
    'refused_handshakes_total',
    'TLS handshakes that it has refused, by reason: expired, not-yet-valid, untrusted, not-tls, timeout or other',
    security.refusedHandshakes.samples,
  );
}

/** Clients have no metrics of their own, so their registrar reports their certificates. */
export function addClientCertificateMetric(registry: MetricRegistry, engine: Registrar['engine']): void {
  registry.add(
    'gauge',
    'client_certificate_expiry_timestamp_seconds',
    `When the certificate of a connected client or proxy expires, by identity and address; only the first ${maxNamedClients} to expire`,
    () => firstExpiries(engine),
  );
}

function firstExpiries(engine: Registrar['engine']): Sample[] {
  const byClient = new Map<string, Sample>();
  for (const { identity = '', remote, peerExpiresAtMs } of engine.userChannels()) {
    if (peerExpiresAtMs === undefined) continue;
    const [address = ''] = remote.addresses;
    const key = `${address} ${identity}`;
    const seconds = Math.min(peerExpiresAtMs / 1_000, byClient.get(key)?.[1] ?? Infinity);
    byClient.set(key, [{ identity, address }, seconds]);
  }
  return [...byClient.values()].sort((one, other) => one[1] - other[1]).slice(0, maxNamedClients);
}
