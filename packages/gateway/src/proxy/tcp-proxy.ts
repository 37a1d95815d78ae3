import type { Socket } from 'node:net';
import { encodeProxyHeader, type ProxyVersion } from '../engines/proxy-protocol.ts';
import { messageOf } from '../gateway-error.ts';
import { type Listener, listenStream, refused } from '../listener.ts';
import type { FollowedPool } from '../pools/followed-pool.ts';
import { reset } from '../pools/sockets.ts';
import { clientRoute, type StreamProxyOptions } from './client-route.ts';
import { splice } from './splice.ts';

export interface TcpProxyOptions extends StreamProxyOptions {
  /** Begins each connection to a server with a PROXY protocol header. */
  readonly sendProxy?: ProxyVersion | undefined;
}

/**
 * Leads each connection to one server. Only the connect is ever repeated: a server that has not answered
 * may still have acted on what it got.
 */
export function startTcpProxy(pool: FollowedPool, options: TcpProxyOptions): Promise<Listener> {
  const serve = async (client: Socket): Promise<void> => {
    const route = await clientRoute(client, options);
    if (route === 'refused') return;
    const server = await pool.connect();
    if (options.sendProxy !== undefined) server.write(encodeProxyHeader(options.sendProxy, route));
    splice(client, server);
  };
  return listenStream(options, (client) => {
    serve(client).catch((thrown: unknown) => {
      refused(options, 'no-server', messageOf(thrown));
      reset(client);
    });
  });
}
