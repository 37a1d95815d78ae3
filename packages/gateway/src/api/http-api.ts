import type { IncomingMessage, ServerResponse } from 'node:http';
import type { ConnectOptions } from '@rserpool/rpc';
import { ApiError, type CallerOptions, Callers, withoutAddresses } from '@rserpool/rpc/internal';
import { invalid } from '../gateway-error.ts';
import { httpServer, listenHttp } from '../http-listener.ts';
import type { Listener, ListenOptions } from '../listener.ts';
import type { FollowedPool } from '../pools/followed-pool.ts';
import { ApiGuard, type GuardOptions } from './api-guard.ts';
import { listServers, prometheusTargets, selectServer, serversFor } from './discovery.ts';
import { HttpCalls } from './http-calls.ts';
import { jsonLine } from './json.ts';
import { addLossMetrics } from './loss-metrics.ts';

export type HttpApiOptions = ListenOptions &
  GuardOptions &
  CallerOptions & {
    readonly calling: ConnectOptions;
    /** As in `connect`, for all calls. No caller can change it. */
    readonly maxDeliveryAttempts?: number | undefined;
    /** `false` turns off the memory budget for HTTP requests. Default: true. */
    readonly memoryBudget?: boolean | undefined;
  };

const requestTimeoutMs = 30_000;
/** Request IDs, trace headers and client addresses, in lower case. They identify no user, so forwarding them needs no caller header. */
const identifiesNoUser = /(request|correlation)-id$|trace|^x-b3-|^baggage$|forwarded(-for|-server)?$|-ip$/;
const routesText =
  'expected GET /v1/pools, /v1/prometheus or /v1/pools/POOL/{servers,select,prometheus}, or POST /v1/{pools,calls}/POOL/METHOD';

/** Offers these pools, and no others, over HTTP. @throws RSerPoolError invalid-argument, listen-failed */
export async function startHttpApi(
  pools: readonly FollowedPool[],
  options: HttpApiOptions,
): Promise<Listener> {
  const { publicPools = [], callToken, memoryBudget = true } = options;
  const unknown = publicPools.find((name) => !pools.some((pool) => pool.name === name));
  if (unknown !== undefined)
    throw invalid(`--public-pool: expected one of the gateway's pools, got '${unknown}'`);
  const callers = callersOf(options);
  const guard = new ApiGuard(options, callers.areKnown);
  // A gateway that does not tell its callers apart trusts them all like clients of the library.
  const isSidecar = !callers.areKnown && publicPools.length === 0 && callToken === undefined;
  const calls = new HttpCalls(options.calling, memoryBudget, options.maxDeliveryAttempts);
  addLossMetrics(options.metrics.registry, calls.clients);
  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    response.setHeader('Content-Type', 'application/json');
    response.setHeader('Cache-Control', 'no-store');
    response.setHeader('X-Content-Type-Options', 'nosniff');
    // A path that is wrong is reported only to those who are admitted.
    const target = targetOf(request, pools);
    guard.admit(request, response, target instanceof ApiError ? undefined : target.pool?.name);
    if (request.method === 'OPTIONS') {
      response.writeHead(204).end();
      return;
    }
    if (target instanceof ApiError) throw target;
    const { pool, name: method, hasEnvelope } = target;
    if ((request.method === 'GET' || request.method === 'HEAD') && !hasEnvelope) {
      await Promise.all(pools.map(({ ready }) => ready));
      response.end(jsonLine(lookUp(target, pools, request.socket.remoteAddress)));
    } else if (request.method === 'POST' && pool !== undefined) {
      if (pool.balancer.servers.some(({ protocol }) => protocol !== 'session'))
        throw new ApiError(404, 'unknown-method', 'these servers have no methods: use rserpool proxy');
      const caller = callers.of(request, guard.permissions.tokens);
      const isTrusted = isSidecar && !hasEnvelope;
      await calls.serve({ pool, method, caller, hasEnvelope, isTrusted }, request, response);
    } else {
      response.setHeader(
        'Allow',
        hasEnvelope ? 'POST' : pool === undefined ? 'GET, HEAD' : 'GET, HEAD, POST',
      );
      throw new ApiError(405, 'wrong-method', routesText);
    }
  };
  const server = httpServer(requestTimeoutMs, (request, response) => {
    serve(request, response).catch(async (thrown: unknown) => {
      const { status, code, message, details } = await ApiError.from(
        isSidecar ? thrown : withoutAddresses(thrown),
        options.log,
      );
      if (status === 401) response.setHeader('WWW-Authenticate', 'Bearer');
      response.statusCode = status; // too late for a stream, which gets the error as its last line
      response.end(jsonLine({ error: { code, message, ...details } }));
    });
  });
  const listener = await listenHttp(options, server);
  return {
    address: listener.address,
    close(graceMs) {
      calls.announceDrain();
      return listener.close(graceMs).finally(() => calls.close());
    },
  };
}

/** `/v1/NAME`, `/v1/pools/POOL/NAME`, or `/v1/calls/POOL/NAME`. */
interface Target {
  readonly pool: FollowedPool | undefined;
  readonly name: string;
  readonly query: URLSearchParams;
  /** It is the last of these. */
  readonly hasEnvelope: boolean;
}

function targetOf({ url = '' }: IncomingMessage, pools: readonly FollowedPool[]): Target | ApiError {
  const [, route, encodedPool, encodedName, query] =
    /^\/v1\/(?:(pools|calls)\/([^/?]+)\/)?([^/?]+)\/?(\?.*)?$/.exec(url) ?? [];
  if (encodedName === undefined) return new ApiError(404, 'not-found', routesText);
  const poolName = decoded(encodedPool ?? '');
  if (poolName instanceof ApiError) return poolName;
  const pool = pools.find((each) => each.name === poolName);
  if (encodedPool !== undefined && pool === undefined)
    return new ApiError(404, 'unknown-pool', `the gateway was not started with pool '${poolName}'`);
  const name = decoded(encodedName);
  if (name instanceof ApiError) return name;
  return { pool, name, query: new URLSearchParams(query), hasEnvelope: route === 'calls' };
}

function decoded(segment: string): string | ApiError {
  try {
    return decodeURIComponent(segment);
  } catch {
    return new ApiError(400, 'bad-request', `expected percent-encoded UTF-8, got '${segment}'`);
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

/**
 * Only the operator knows which header identifies a user and stays the same in a retry, so there is no default.
 * @throws RSerPoolError invalid-argument
 */
function callersOf({ forwardHeaders = [], callerHeaders = [] }: CallerOptions): Callers {
  const callers = new Callers({ forwardHeaders, callerHeaders }, '--forward-header');
  const userHeaders = forwardHeaders.filter((name) => !identifiesNoUser.test(name.toLowerCase()));
  if (userHeaders.length === 0 || callerHeaders.length > 0) return callers;
  throw invalid(
    `--caller-header is required, because the gateway forwards headers that may identify users: ${userHeaders.join(', ')}. ` +
      "It keeps users' idempotency keys apart, so name the header, or cookie:NAME, that has the user's login. " +
      'Its value must stay the same in a retry, or the side effects can run twice. ' +
      'To keep the keys of a gateway that ran without the flag, name all of those headers.',
  );
}
