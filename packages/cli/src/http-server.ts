import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { isIP, type Socket } from 'node:net';
import { collectDefaultMetrics, type Registry } from 'prom-client';
import { CommandError, ExitCode } from './exit-code.ts';
import { type HostAndPort, hostAndPortText } from './settings/address.ts';

/** The response to a GET request. */
export interface HttpAnswer {
  readonly status: number;
  readonly contentType: string;
  readonly body: string | Buffer;
}

export interface HttpServer {
  /** The address that it listens on, with the actual port. */
  readonly address: string;
  close(): Promise<void>;
}

/**
 * HTTP connections to a registrar's `--http`, or to a live page. A further one closes the connection that has been idle longest, so that
 * health checks always get through.
 */
const maxConnections = 64;
const requestTimeoutMs = 10_000;
const timeoutCheckMs = 1_000;

/** Prometheus and load balancers ask under any name that leads here. */
const monitoringPaths = ['/metrics', '/healthz', '/readyz'];

/**
 * Serves GET requests by path, for a registrar's `--http`.
 * @param allowedNames further host names under which all paths answer
 * @throws CommandError when the address cannot be bound
 */
export function serveHttp(
  at: HostAndPort,
  routes: ReadonlyMap<string, () => HttpAnswer | Promise<HttpAnswer>>,
  allowedNames: readonly string[] = [],
): Promise<HttpServer> {
  return listenHttp(at, { option: '--http', names: 'any' }, (request, response) => {
    const [path = ''] = (request.url ?? '').split('?', 1);
    const isNamed = [at.host, ...allowedNames].some((name) => isOurName(request.headers.host, name));
    if (isNamed || monitoringPaths.includes(path))
      void answer(request, path, routes).then((result) => sendAnswer(request, response, result));
    else sendAnswer(request, response, textAnswer(421, `${wrongNameText}--http-name allows a name.\n`));
  });
}

/**
 * Listens for HTTP requests, and ends connections that do nothing for ten seconds.
 * @param option that chose the address, for the error message
 * @param names 'own' refuses requests to any other name: see {@link isOurName}
 * @throws CommandError when the address cannot be bound
 */
export async function listenHttp(
  at: HostAndPort,
  { option, names }: { readonly option: string; readonly names: 'own' | 'any' },
  onRequest: (request: IncomingMessage, response: ServerResponse) => void,
): Promise<HttpServer> {
  const connections = new Set<Socket>();
  const server = createServer(
    {
      requestTimeout: requestTimeoutMs,
      headersTimeout: requestTimeoutMs,
      connectionsCheckingInterval: timeoutCheckMs,
    },
    (request, response) => {
      connections.delete(request.socket);
      connections.add(request.socket);
      if (names === 'any' || isOurName(request.headers.host, at.host)) onRequest(request, response);
      else sendAnswer(request, response, textAnswer(421, wrongNameText));
    },
  );
  server.timeout = requestTimeoutMs; // also closes connections of clients that do not read the response
  server.on('connection', (connection) => {
    connections.add(connection);
    connection.once('close', () => connections.delete(connection));
    const [first] = connections;
    if (connections.size > maxConnections) first?.destroy();
  });
  const listening = once(server, 'listening');
  server.listen(at.port, at.host);
  try {
    await listening;
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new CommandError(
      ExitCode.failure,
      `${option}: cannot listen on ${hostAndPortText(at)}: ${reason}`,
      {
        cause,
      },
    );
  }
  const bound = server.address();
  const address =
    typeof bound === 'object' && bound !== null ? { host: bound.address, port: bound.port } : at;
  return {
    address: hostAndPortText(address),
    async close(): Promise<void> {
      const closed = once(server, 'close');
      server.close();
      server.closeAllConnections();
      await closed;
    },
  };
}

const wrongNameText =
  'Use an IP address, a name without dots such as localhost, or the name that this server listens on. Any other name may be a DNS rebinding attack.\n';

/**
 * Protects against DNS rebinding: a web page can point its own host name to our address, and then read our responses. Such a request names
 * that host, and names in the public DNS contain dots.
 */
function isOurName(hostHeader: string | undefined, ownHost: string): boolean {
  const name = hostHeader?.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1') ?? '';
  return !name.includes('.') || isIP(name) !== 0 || name.toLowerCase() === ownHost.toLowerCase();
}

async function answer(
  request: IncomingMessage,
  path: string,
  routes: ReadonlyMap<string, () => HttpAnswer | Promise<HttpAnswer>>,
): Promise<HttpAnswer> {
  const route = routes.get(path);
  if (route === undefined) return textAnswer(404, `not found; available: ${[...routes.keys()].join(' ')}\n`);
  if (request.method !== 'GET' && request.method !== 'HEAD') return textAnswer(405, 'only GET and HEAD\n');
  try {
    return await route();
  } catch (error) {
    return textAnswer(500, `${error instanceof Error ? error.message : String(error)}\n`);
  }
}

/**
 * Answers with metrics for Prometheus. Those of the process itself begin with the first request, since measuring the event loop wakes an idle
 * process a hundred times a second.
 */
export function metricsRoute(registry: Registry): () => Promise<HttpAnswer> {
  let isComplete = false;
  return async () => {
    if (!isComplete) collectDefaultMetrics({ register: registry });
    isComplete = true;
    return { status: 200, contentType: registry.contentType, body: await registry.metrics() };
  };
}

export function textAnswer(status: number, body: string): HttpAnswer {
  return { status, contentType: 'text/plain; charset=utf-8', body };
}

export function sendAnswer(
  request: IncomingMessage,
  response: ServerResponse,
  { status, contentType, body }: HttpAnswer,
): void {
  response.writeHead(status, {
    'content-type': contentType,
    'content-length': Buffer.byteLength(body),
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
  });
  response.end(request.method === 'HEAD' ? undefined : body);
}
