import type { Registrar } from 'rserpool';
import type { HostAndPort } from '../settings/address.ts';
import { type HttpAnswer, type HttpServer, metricsRoute, serveHttp, textAnswer } from '../http-server.ts';
import { registrarMetrics } from './registrar-metrics.ts';
import { stateJson } from './state-json.ts';

/**
 * Serves `/metrics` for Prometheus, `/healthz` (200 if the process responds), `/readyz` (200 if it serves clients, 503 while it loads the
 * handlespace or if its peers refuse it), and `/state` with the output of `rserpool dump --json`.
 * @throws CommandError when the address cannot be bound
 */
export function serveRegistrarHttp(
  at: HostAndPort,
  registrar: Registrar,
  allowedNames: readonly string[],
): Promise<HttpServer> {
  const state = stateJson(registrar);
  const routes = new Map<string, () => HttpAnswer | Promise<HttpAnswer>>([
    ['/metrics', metricsRoute(registrarMetrics(registrar))],
    ['/healthz', () => textAnswer(200, 'ok\n')],
    [
      '/readyz',
      () => {
        const { whyNotReady } = registrar;
        return textAnswer(whyNotReady === undefined ? 200 : 503, `${whyNotReady ?? 'serving'}\n`);
      },
    ],
    ['/state', async () => ({ status: 200, contentType: 'application/json', body: await state() })],
  ]);
  // HTTP has no identities.
  if (registrar.security.rules !== undefined)
    routes.set('/state', () =>
      textAnswer(403, "an access file is in force: use 'rserpool dump --json' as an operator\n"),
    );
  return serveHttp(at, routes, allowedNames);
}
