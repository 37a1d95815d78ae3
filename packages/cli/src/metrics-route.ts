import { type HttpAnswer, type MetricRegistry, metricsContentType } from '@rserpool/pool/internal';
import { collectDefaultMetrics, Registry } from 'prom-client';

/** Answers with the metrics of a registry, and those of the process. */
export function metricsRoute(registry: MetricRegistry): () => Promise<HttpAnswer> {
  const ofProcess = processMetrics({});
  return async () => ({
    status: 200,
    contentType: metricsContentType,
    body: `${registry.metrics()}\n${await ofProcess()}`,
  });
}

/**
 * Reads the metrics of the process alone. They begin with the first request, since measuring the event loop wakes an idle process a
 * hundred times a second.
 */
export function processMetrics(labels: Readonly<Record<string, string>>): () => Promise<string> {
  const registry = new Registry();
  registry.setDefaultLabels(labels);
  let isCollecting = false;
  return () => {
    if (!isCollecting) collectDefaultMetrics({ register: registry });
    isCollecting = true;
    return registry.metrics();
  };
}
