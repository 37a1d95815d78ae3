import { type IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { httpServer, listenHttp } from '../http-listener.ts';
import type { Listener } from '../listener.ts';
import { BalancingAgent } from '../pools/balancing-agent.ts';
import type { FollowedPool } from '../pools/followed-pool.ts';
import { reset } from '../pools/sockets.ts';
import { clientRoute, type StreamProxyOptions } from './client-route.ts';
import { type ExchangeOptions, HttpExchange } from './http-exchange.ts';
import { hasBody, headBytes, pairs, requestHeaders } from './http-headers.ts';
import { splice } from './splice.ts';

export type HttpProxyOptions = StreamProxyOptions & Pick<ExchangeOptions, 'timeoutMs'>;

/** Leads each HTTP/1 request to a server, and repeats idempotent ones whose server fails. */
export async function startHttpProxy(pool: FollowedPool, options: HttpProxyOptions): Promise<Listener> {
  const agent = new BalancingAgent(() => pool);
  const exchanging = { ...options, agent };
  const clientHosts = new WeakMap<Socket, string | undefined>();
  const headersOf = (request: IncomingMessage): string[] =>
    requestHeaders(request, clientHosts.get(request.socket));
  const server = httpServer(0, (request, response) => {
    new HttpExchange(exchanging, { request, response, headers: headersOf(request) }).start();
  });
  server.on('upgrade', (request: IncomingMessage, client: Socket, head: Buffer) => {
    client.unshift(head);
    const { upgrade = '' } = request.headers;
    if (/h2c/i.test(upgrade) || hasBody(request)) {
      // curl --http2 and Java offer HTTP/2 this way. It would end the balancing of requests.
      client.unshift(withoutUpgrade(request));
      server.emit('connection', client);
    } else tunnel(exchanging, request, [...headersOf(request), 'Connection', 'Upgrade', 'Upgrade', upgrade]);
  });
  const listener = await listenHttp(options, server, async (client) => {
    const route = await clientRoute(client, options);
    if (route === 'refused') return false;
    clientHosts.set(client, route?.source.host);
    return true;
  });
  return {
    address: listener.address,
    close: (graceMs) => listener.close(graceMs).finally(() => agent.destroy()),
  };
}

function withoutUpgrade({ method = '', url = '', httpVersion, rawHeaders }: IncomingMessage): Buffer {
  const headers = pairs(rawHeaders).filter(([name]) => name.toLowerCase() !== 'upgrade');
  return headBytes(`${method} ${url} HTTP/${httpVersion}`, headers);
}

/** Joins the client to a server that agrees to the upgrade. Any other response ends the connection. */
function tunnel(options: ExchangeOptions, request: IncomingMessage, headers: readonly string[]): void {
  const client = request.socket;
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  try {
    response.assignSocket(client);
  } catch {
    reset(client); // it has not waited for the response to its previous request
    return;
  }
  response.on('finish', () => client.destroySoon());
  client.on('drain', () => response.emit('drain'));
  const onUpgrade = (answer: IncomingMessage, server: Socket, head: Buffer): void => {
    response.detachSocket(client);
    options.metrics.responses.inc({ code: 101 });
    client.write(headBytes('HTTP/1.1 101 Switching Protocols', pairs(answer.rawHeaders)));
    client.write(head);
    splice(client, server);
  };
  new HttpExchange(options, { request, response, headers, onUpgrade }).start();
}
