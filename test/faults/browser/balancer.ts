// A hosting platform's load balancer: round robin over the instances of each route, and injected error responses.
import { once } from 'node:events';
import { request as forward } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { finished, pipeline } from 'node:stream/promises';
import type { Instance } from './site.ts';
import type { Exchange, Traffic } from './traffic.ts';

export interface Upstream {
  readonly port: number;
  readonly instance: Instance;
}

export class Balancer {
  /** For each route, with the next upstream first. All users share the rotation. */
  readonly #queues: Record<string, Upstream[]>;

  constructor(queues: Record<string, Upstream[]>) {
    this.#queues = queues;
  }

  /** Serves `/ROUTE/POOL/METHOD`. @throws if either side disconnects */
  async answer(request: IncomingMessage, response: ServerResponse, traffic: Traffic): Promise<void> {
    const closed = new AbortController();
    response.on('close', () => closed.abort());
    const body = await text(request);
    const exchange = traffic.record(request.url ?? '', body);
    const { injected } = exchange;
    try {
      if (injected?.when !== 'before') {
        const reply = await this.#forward(request, body, exchange, closed.signal);
        if (!injected) {
          delete reply.headers['transfer-encoding']; // nginx speaks HTTP/1.0 to its upstream
          response.writeHead(reply.statusCode ?? 502, reply.headers).flushHeaders();
          reply.on('data', (chunk: Buffer) => (exchange.opensJournal ||= chunk.includes('"opens"')));
          await pipeline(reply, response);
          return;
        }
        await finished(reply.resume());
      }
      if (injected.retryAfterSeconds) response.setHeader('retry-after', injected.retryAfterSeconds);
      response.writeHead(injected.status, { 'content-type': 'text/html' }).end('<h1>Try again later</h1>');
    } finally {
      exchange.endMs = performance.now();
    }
  }

  /** Skips upstreams that do not listen, as nginx does. */
  async #forward(
    { url = '', method, headers }: IncomingMessage,
    body: string,
    exchange: Exchange,
    signal: AbortSignal,
  ): Promise<IncomingMessage> {
    const [, route = '', ...rest] = url.split('/');
    const path = `/v1/calls/${rest.join('/')}`;
    const queue = this.#queues[route] ?? [];
    const upstreams = [...queue];
    queue.push(...queue.splice(0, 1));
    for (const { port, instance } of upstreams) {
      exchange.pid = instance.process.pid;
      const sent = forward({ host: '127.0.0.1', port, path, method, headers, signal, agent: false });
      sent.on('error', () => undefined); // after the headers, the reply reports it
      try {
        const [reply] = (await once(sent.end(body), 'response')) as [IncomingMessage];
        return reply;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ECONNREFUSED') throw error;
      }
    }
    throw new Error(`No instance of the route '${route}' is listening.`);
  }
}
