// Kubernetes: a Prometheus with deploy/prometheus.yaml and its alerts.
import { equal } from 'node:assert/strict';
import { daemon, shell, until } from './steps.ts';
import type { Place } from './steps.ts';

export async function startPrometheus(place: Place): Promise<void> {
  await shell(`sed -i 's/15s/3s/; s/.*- names: .*/&\\n        refresh_interval: 3s/' prometheus.yaml`, place);
  const config = `--config.file=${place.folder}/prometheus.yaml`;
  daemon('prometheus', ['prometheus', config, '--storage.tsdb.path=/var/lib/prometheus']);
}

async function seriesCount(query: string): Promise<number> {
  const answer = await fetch(`http://127.0.0.1:9090/api/v1/query?query=${encodeURIComponent(query)}`);
  return ((await answer.json()) as { data: { result: unknown[] } }).data.result.length;
}

export async function untilAllAreScraped(): Promise<void> {
  await until('Prometheus has scraped three registrars and three servers', async () => {
    equal(await seriesCount('up{job="rserpool"} == 1'), 3);
    equal(await seriesCount('up{job="rserpool-servers"} == 1'), 3);
  });
}

export async function untilExpiryAlert(state: 'fires' | 'ends'): Promise<void> {
  const alert = 'ALERTS{alertname="ServerCertificateExpires", alertstate="firing", pool="orders"}';
  await until(`the alert ${state}`, async () => equal(await seriesCount(alert), state === 'fires' ? 1 : 0));
}
