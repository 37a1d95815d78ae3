import type { IncomingMessage, ServerResponse } from 'node:http';
import type { ConnectOptions } from 'rserpool';
import { httpServer, listenHttp } from '../http-listener.ts';
import type { Listener, ListenOptions } from '../listener.ts';
import type { FollowedPool } from '../pools/followed-pool.ts';
import { ApiError } from './api-error.ts';
import { ApiGuard, type GuardOptions } from './api-guard.ts';
import { listServers, prometheusTargets, selectServer, serversFor } from './discovery.ts';
import { HttpCalls } from './http-calls.ts';
import { jsonLine } from './json.ts';

export type HttpApiOptions = ListenOptions & GuardOptions & { readonly calling: ConnectOptions };

const requestTimeoutMs = 30_000;
const routesText =
  'expected GET /v1/pools, /v1/prometheus or /v1/pools/POOL/{servers,select,prometheus}, or POST /v1/pools/POOL/METHOD';

/** Offers these pools, and no others, over HTTP. @throws RSerPoolError invalid-argument, listen-failed */
export async function startHttpApi(
  pools: readonly FollowedPool[],
  options: HttpApiOptions,
): Promise<Listener> {
  const guard = new ApiGuard(options);
  const calls = new HttpCalls(options.calling);
  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    response.setHeader('Content-Type', 'application/json');
    response.setHeader('Cache-Control', 'no-store');
    response.setHeader('X-Content-Type-Options', 'nosniff');
    guard.admit(request, response);
    if (request.method === 'OPTIONS') {
      response.writeHead(204).end();
      return;
    }
    const target = targetOf(request, pools);
    if (request.method === 'GET' || request.method === 'HEAD') {
      await Promise.all(pools.map(({ ready }) => ready));
      response.end(jsonLine(lookUp(target, pools, request.socket.remoteAddress)));
    } else if (request.method === 'POST' && target.pool !== undefined) {
      if (target.pool.balancer.servers.some(({ protocol }) => protocol !== 'session'))
        throw new ApiError(404, 'unknown-method', 'these servers have no methods: use rserpool proxy');
      await calls.serve(target.pool, target.name, request, response);
    } else {
      response.setHeader('Allow', target.pool === undefined ? 'GET, HEAD' : 'GET, HEAD, POST');
      throw new ApiError(405, 'wrong-method', routesText);
    }
  };
  const server = httpServer(requestTimeoutMs, (request, response) => {
    serve(request, response).catch(async (thrown: unknown) => {
      const { status, code, message, details } = await ApiError.from(thrown);
      response.statusCode = status; // too late for a stream, which gets the error as its last line
      response.end(jsonLine({ error: { code, message, ...details } }));
    });
  });
  const listener = await listenHttp(options, server);
  return {
    address: listener.address,
    close: (graceMs) => listener.close(graceMs).finally(() => calls.close()),
  };
}

/** `/v1/NAME`, or `/v1/pools/POOL/NAME`. */
interface Target {
  readonly pool: FollowedPool | undefined;
  readonly name: string;
  readonly query: URLSearchParams;
}

function targetOf({ url = '' }: IncomingMessage, pools: readonly FollowedPool[]): Target {
  const [, poolName, name, query] = /^\/v1\/(?:pools\/([^/?]+)\/)?([^/?]+)\/?(\?.*)?$/.exec(url) ?? [];
  if (name === undefined) throw new ApiError(404, 'not-found', routesText);
  const pool = pools.find((each) => each.name === decoded(poolName ?? ''));
  if (poolName !== undefined && pool === undefined)
    throw new ApiError(404, 'unknown-pool', `the gateway was not started with pool '${decoded(poolName)}'`);
  return { pool, name: decoded(name), query: new URLSearchParams(query) };
}

function decoded(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    throw new ApiError(400, 'bad-request', `expected percent-encoded UTF-8, got '${segment}'`);
  }
}

function lookUp(
  { pool, name, query }: Target,
  pools: readonly FollowedPool[],
  client: string | undefined,
): object {
  if (name === 'prometheus')
    return (pool === undefined ? pools : [pool]).flatMap((each) => prometheusTargets(each, client));
  if (pool === undefined && name === 'pools')
    return pools.map((each) => ({
      name: each.name,
      servers: serversFor(each, client).servers.length,
      stale: each.isStale,
    }));
  if (pool !== undefined && name === 'servers') return listServers(pool, client);
  if (pool !== undefined && name === 'select') return selectServer(pool, query.getAll('exclude'), client);
  throw new ApiError(404, 'not-found', routesText);
}
