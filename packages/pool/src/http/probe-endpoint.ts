// Serves /healthz, /readyz and /metrics for the servers and registrars of a process.
import type { OrUndefined } from '../options/check-options.ts';
import type { Log } from '../log.ts';
import type { NetworkOptions } from '../network/network.ts';
import { RSerPoolError } from '../rserpool-error.ts';
import { warnAboutMisspeltVariables } from '../options/misspelt-variables.ts';
import { readVariable, variableName } from '../options/variables.ts';
import { serveHttp, textAnswer } from './http-server.ts';
import type { HttpAddress, HttpAnswer, HttpRoute, HttpServer } from './http-server.ts';
import { metricsContentType, metricsText } from './metric-registry.ts';
import type { MetricRegistry } from './metric-registry.ts';
import { parseHttpAddress } from './probe-options.ts';
import type { ProbeOptions } from './probe-options.ts';

/** A server or registrar, as probes see it. */
export interface Probed {
  /** @returns with one line for people */
  readiness(): { readonly isReady: boolean; readonly text: string };
  readonly registry: MetricRegistry;
  /** Further metrics, as text. */
  readonly moreMetrics?: (() => Promise<string>) | undefined;
  /** Answers `/state`, also under these host names. */
  readonly state?: { readonly route: HttpRoute; readonly names: readonly string[] };
}

interface Endpoint {
  readonly members: Set<Probed>;
  readonly routes: Map<string, HttpRoute>;
  readonly names: Set<string>;
  readonly server: Promise<HttpServer>;
}

/** A reload may evaluate this package again, while old servers still hold the port. Another form of the value needs another key. */
const endpointsKey = Symbol.for('rserpool.probe-endpoints.1');
/** By their addresses. */
const endpoints = ((globalThis as Record<symbol, Map<string, Endpoint> | undefined>)[endpointsKey] ??=
  new Map<string, Endpoint>());

/**
 * Serves probes where the option or the variable says.
 * @param probed called only then, so that nobody else pays for metrics
 * @returns undefined if there are none
 * @throws RSerPoolError listen-failed, invalid-argument
 */
export async function openProbes(
  { probes, environment }: ProbeOptions & OrUndefined<Pick<NetworkOptions, 'environment'>>,
  log: Log,
  probed: () => Probed,
): Promise<HttpServer | undefined> {
  if (probes === undefined && environment !== false) warnAboutMisspeltVariables(['probes']);
  const text = probes ?? (environment === false ? false : (readVariable('probes')?.trim() ?? false));
  if (text === false) return undefined;
  const what = probes === undefined ? variableName('probes') : 'probes';
  const at = parseHttpAddress(text, what);
  const member = probed();
  try {
    return await serveProbes(at, what, member);
  } catch (thrown) {
    if (probes !== undefined) throw thrown;
    // Child processes inherit the variable.
    log('warn', 'no probes', {
      text: `${RSerPoolError.from(thrown).message}; continuing without probes and metrics`,
    });
    return undefined;
  }
}

/**
 * Adds a member to the endpoint at this address. The endpoint is ready while all its members are, and closes with the last one.
 * @param option that chose the address, for the error message
 * @throws RSerPoolError listen-failed
 */
export async function serveProbes(at: HttpAddress, option: string, member: Probed): Promise<HttpServer> {
  const key = `${at.host} ${at.port}`;
  const endpoint = endpoints.get(key) ?? newEndpoint(at, option);
  if (at.port !== 0) endpoints.set(key, endpoint);
  const { members, routes, names } = endpoint;
  const routeState = (): void => {
    const state = [...members].find((each) => each.state !== undefined)?.state;
    routes.delete('/state');
    names.clear();
    if (state === undefined) return;
    routes.set('/state', state.route);
    for (const name of state.names) names.add(name);
  };
  /** @returns whether this member was the last one */
  const leave = (): boolean => {
    const isLast = members.delete(member) && members.size === 0;
    if (isLast) endpoints.delete(key);
    routeState();
    return isLast;
  };
  members.add(member);
  routeState();
  try {
    const server = await endpoint.server;
    return { address: server.address, close: async () => (leave() ? server.close() : undefined) };
  } catch (thrown) {
    leave();
    throw thrown;
  }
}

function newEndpoint(at: HttpAddress, option: string): Endpoint {
  const members = new Set<Probed>();
  const names = new Set<string>();
  const routes = new Map<string, HttpRoute>([
    ['/metrics', () => metricsOf([...members])],
    ['/healthz', () => textAnswer(200, 'ok\n')],
    ['/readyz', () => readinessOf([...members])],
  ]);
  return { members, routes, names, server: serveHttp(at, routes, names, option) };
}

function readinessOf(members: readonly Probed[]): HttpAnswer {
  const all = members.map((member) => member.readiness());
  const lines = all.map(({ text }) => `${text}\n`);
  return textAnswer(all.every(({ isReady }) => isReady) ? 200 : 503, lines.join(''));
}

async function metricsOf(members: readonly Probed[]): Promise<HttpAnswer> {
  const texts = [metricsText(members.map(({ registry }) => registry))];
  for (const { moreMetrics } of members) if (moreMetrics !== undefined) texts.push(await moreMetrics());
  return { status: 200, contentType: metricsContentType, body: texts.join('\n') };
}
