import type { HttpAnswer } from '@rserpool/pool/internal';
import { collectDefaultMetrics, Registry } from 'prom-client';

/** Answers with the metrics of a registry, and those of the process. */
export function metricsRoute(registry: Registry): () => Promise<HttpAnswer> {
  const read = withProcessMetrics(registry);
  return async () => ({ status: 200, contentType: registry.contentType, body: await read() });
}

/** Reads the metrics of the process alone. */
export function processMetrics(labels: Readonly<Record<string, string>>): () => Promise<string> {
  const registry = new Registry();
  registry.setDefaultLabels(labels);
  return withProcessMetrics(registry);
}

/** They begin with the first request, since measuring the event loop wakes an idle process a hundred times a second. */
function withProcessMetrics(registry: Registry): () => Promise<string> {
  let isComplete = false;
  return () => {
    if (!isComplete) collectDefaultMetrics({ register: registry });
    isComplete = true;
    return registry.metrics();
  };
}
