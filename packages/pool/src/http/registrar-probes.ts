import type { Registrar } from '../registrar/registrar.ts';
import { textAnswer } from './http-server.ts';
import type { HttpRoute } from './http-server.ts';
import type { Probed } from './probe-endpoint.ts';
import { registrarMetrics } from './registrar-metrics.ts';
import { stateJson } from './state-json.ts';

/**
 * A registrar is ready if it serves clients, and not while it loads the handlespace or if its peers refuse it. Its `/state` has the output
 * of `rserpool dump --json`.
 * @param names further host names under which `/state` answers
 */
export function registrarProbes(registrar: Registrar, names: readonly string[] = []): Probed {
  const state = stateJson(registrar);
  const route: HttpRoute = async () =>
    // HTTP has no identities.
    registrar.security.rules === undefined
      ? { status: 200, contentType: 'application/json', body: await state() }
      : textAnswer(403, "an access file is in force: use 'rserpool dump --json' as an operator\n");
  return {
    readiness() {
      const { whyNotReady } = registrar;
      return { isReady: whyNotReady === undefined, text: whyNotReady ?? 'serving' };
    },
    registry: registrarMetrics(registrar),
    state: { route, names },
  };
}
