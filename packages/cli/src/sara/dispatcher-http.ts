import {
  type HostAndPort,
  type HttpAnswer,
  type HttpRoute,
  type HttpServer,
  serveHttp,
  textAnswer,
} from '@rserpool/pool/internal';
import { isAbandoned } from '@rserpool/sara';
import type { SaraDispatcher } from '@rserpool/sara';
import { metricsRoute } from '../metrics-route.ts';
import { jsonText } from '../output/output.ts';
import { dispatcherMetrics } from './dispatcher-metrics.ts';

/**
 * Serves `/metrics` for Prometheus, `/healthz` (200 if the process responds), `/readyz` (200 if this dispatcher takes calls), `/state` for `rserpool sara
 * status`, `/calls` with all calls and their streams, and `/records` with the latest that have ended.
 * @throws RSerPoolError when the address cannot be bound
 */
export function serveDispatcherHttp(
  at: HostAndPort,
  dispatcher: SaraDispatcher,
  names: readonly string[],
): Promise<HttpServer> {
  const json = (value: unknown): HttpAnswer => ({
    ...{ status: 200, contentType: 'application/json', body: jsonText(value) },
  });
  return serveHttp(
    at,
    new Map<string, HttpRoute>([
      ['/metrics', metricsRoute(dispatcherMetrics(() => dispatcher.status))],
      ['/healthz', () => textAnswer(200, 'ok\n')],
      [
        '/readyz',
        () => {
          const { role } = dispatcher.status;
          return textAnswer(role === 'active' ? 200 : 503, `${role}\n`);
        },
      ],
      ['/state', () => json(dispatcher.status)],
      [
        '/calls',
        () =>
          json(
            dispatcher.calls.map((call) => {
              const { id, state, client, server, streams } = call;
              return { id, state, client, server, streams, isAbandoned: isAbandoned(call) };
            }),
          ),
      ],
      ['/records', () => json(dispatcher.records)],
    ]),
    names,
  );
}
