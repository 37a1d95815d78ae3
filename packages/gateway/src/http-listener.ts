import { createServer, type RequestListener, type Server } from 'node:http';
import type { Socket } from 'node:net';
import { type Listener, type ListenOptions, listenStream } from './listener.ts';
import { reset } from './pools/sockets.ts';

/** Of a request or a response. The largest session token has 88 kB. */
export const maxHeaderBytes = 98_304;
/** Requests of one connection that wait for their turn; one more ends it. */
const maxPipelined = 128;
const idleSweepMs = 100;

/** @param requestTimeoutMs for receiving a request with its body; 0 for no limit */
export function httpServer(requestTimeoutMs: number, onRequest: RequestListener): Server {
  const pipelined = new WeakMap<Socket, number>();
  const limits = {
    maxHeaderSize: maxHeaderBytes,
    headersTimeout: 10_000,
    requestTimeout: requestTimeoutMs,
    keepAliveTimeout: 75_000, // above the minute after which many clients close an idle connection
    connectionsCheckingInterval: 1_000,
  };
  const server = createServer(limits, (request, response) => {
    // Pipelined requests take turns, so they keep their order, and connections bound the work under way.
    if (response.socket !== null) onRequest(request, response);
    else {
      const { socket } = request;
      const count = (pipelined.get(socket) ?? 0) + 1;
      pipelined.set(socket, count);
      if (count > maxPipelined) reset(socket);
      response.once('socket', () => {
        pipelined.set(socket, (pipelined.get(socket) ?? 1) - 1);
        process.nextTick(onRequest, request, response);
      });
    }
  });
  server.maxHeadersCount = 0; // Node would drop further headers silently; their size is limit enough
  return server;
}

/**
 * Gives an HTTP server the connections of {@link listenStream}.
 * @param admit sees each connection first, and says whether to serve it
 */
export async function listenHttp(
  options: ListenOptions,
  server: Server,
  admit: (socket: Socket) => Promise<boolean> = () => Promise.resolve(true),
): Promise<Listener> {
  const listener = await listenStream(options, (socket) => {
    void admit(socket).then((isAdmitted) => {
      if (isAdmitted && !socket.destroyed) server.emit('connection', socket.resume());
    });
  });
  server.emit('listening'); // starts its timeouts, and its list of idle connections
  server.prependListener('request', (_, response) => {
    response.on('finish', () => options.metrics.responses.inc({ code: response.statusCode }));
  });
  return {
    address: listener.address,
    async close(graceMs) {
      server.prependListener('request', (_, response) => (response.shouldKeepAlive = false));
      const sweep = setInterval(() => {
        // Node calls a connection idle while the end of its response still waits for a slow client.
        if ([...listener.sockets].every(({ writableLength }) => writableLength === 0))
          server.closeIdleConnections();
      }, idleSweepMs);
      await listener.close(graceMs);
      clearInterval(sweep);
      server.close();
    },
  };
}
