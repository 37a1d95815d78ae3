import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { isIPv6 } from 'node:net';
import { maxTimerMs, messageOf } from '@rserpool/runtime';
import { addressOf, type HostAndPort, type Server } from '../engines/server.ts';
import { refused } from '../listener.ts';
import type { Listener, ListenOptions } from '../listener.ts';
import type { FollowedPool } from '../pools/followed-pool.ts';
import { listenUdp, type UdpClient } from '../udp-listener.ts';
import { plainHost } from './client-route.ts';
import { type Sticky, stickyKeyOf } from './sticky.ts';
import { type Outcome, Visit, type VisitOptions } from './visit.ts';

export interface UdpProxyOptions extends ListenOptions<HostAndPort>, VisitOptions {
  readonly sticky?: Sticky | undefined;
  /** A flow ends when it has carried nothing for this time. */
  readonly timeoutMs: number;
}

/** Datagrams of a flow that wait for its socket; further ones are dropped. */
const maxWaiting = 64;
const maxAttempts = 3;

/** Leads the datagrams of each client address and port to one server, and its answers back. */
export async function startUdpProxy(pool: FollowedPool, options: UdpProxyOptions): Promise<Listener> {
  const { maxConnections, metrics } = options;
  metrics.countByServer();
  const flows = new Map<string, Flow>();
  const open = (key: string, client: UdpClient): Flow => {
    const flow = new Flow(pool, options, client, {
      onAnswer: (datagram) => client.answer(datagram),
      onClose: () => {
        flows.delete(key);
        metrics.openConnections = flows.size;
      },
    });
    metrics.connections++;
    metrics.openConnections = flows.set(key, flow).size;
    return flow;
  };
  const listener = await listenUdp(options, (datagram, client) => {
    const key = client.flow;
    const flow = flows.get(key) ?? (flows.size < maxConnections ? open(key, client) : undefined);
    if (flow === undefined) refused(options, 'limit', `${maxConnections} flows are open`);
    else flow.send(datagram);
  });
  return {
    address: listener.address,
    async close() {
      await listener.close(0);
      for (const flow of flows.values()) flow.close('ok');
    },
  };
}

interface FlowHandler {
  onAnswer(datagram: Buffer): void;
  onClose(): void;
}

/** One client's datagrams. Its socket is connected, so the system reports a server's closed port. */
class Flow {
  readonly #pool: FollowedPool;
  readonly #options: UdpProxyOptions;
  readonly #handler: FlowHandler;
  readonly #visit: Visit;
  readonly #stickyKey: string | undefined;
  readonly #idle: NodeJS.Timeout;
  readonly #waiting: Buffer[] = [];
  #socket: Socket | undefined;
  #sentCount = 0;
  /** The only datagram so far. A refusal can mean no other, so no server has seen it. */
  #sole: Buffer | undefined;
  #isClosed = false;

  constructor(pool: FollowedPool, options: UdpProxyOptions, client: UdpClient, handler: FlowHandler) {
    this.#pool = pool;
    this.#options = options;
    this.#handler = handler;
    const host = plainHost(client.host);
    this.#visit = new Visit(options, pool, 'udp', addressOf({ host, port: client.port }));
    this.#stickyKey = stickyKeyOf(options.sticky, host);
    this.#idle = setTimeout(() => this.close('ok'), Math.min(options.timeoutMs, maxTimerMs));
    this.#connect(1);
  }

  send(datagram: Buffer): void {
    this.#idle.refresh();
    this.#visit.requestBytes += datagram.length;
    this.#forward(datagram);
  }

  close(outcome: Outcome): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearTimeout(this.#idle);
    this.#disconnect();
    this.#visit.end(outcome);
    this.#handler.onClose();
  }

  #forward(datagram: Buffer): void {
    const socket = this.#socket;
    if (socket !== undefined) {
      this.#sole = this.#sentCount++ === 0 ? datagram : undefined;
      socket.send(datagram, (error) => error && socket.emit('error', error));
    } else if (this.#waiting.length < maxWaiting) this.#waiting.push(datagram);
  }

  #connect(attempt: number): void {
    const open = async (server: Server, release: () => void): Promise<void> => {
      const socket = (await connectUdp(server)).once('close', release);
      if (this.#isClosed) socket.close();
      else this.#use(socket, server, attempt);
    };
    this.#pool.reach('udp', open, { stickyKey: this.#stickyKey }).catch((thrown: unknown) => {
      refused(this.#options, 'no-server', messageOf(thrown));
      this.close('no-server');
    });
  }

  #use(socket: Socket, server: Server, attempt: number): void {
    const { balancer } = this.#pool;
    const detach = balancer.attach(server, () => this.close('server-failed'));
    this.#visit.placed(server);
    socket.once('close', detach).once('message', () => {
      balancer.reached(server);
      this.#visit.answered();
    });
    socket.on('message', (datagram) => {
      this.#sole = undefined;
      this.#idle.refresh();
      this.#visit.responseBytes += datagram.length;
      this.#handler.onAnswer(datagram);
    });
    socket.on('error', (error: NodeJS.ErrnoException) => {
      if (socket !== this.#socket || error.code === 'EMSGSIZE') return; // not the server's fault
      this.#pool.failed(server, error.message);
      this.#disconnect();
      if (this.#sole !== undefined && error.code === 'ECONNREFUSED' && attempt < maxAttempts) {
        this.#options.metrics.retries++;
        this.#waiting.push(this.#sole);
        this.#connect(attempt + 1);
      } else this.close('server-failed'); // the client's next datagram opens a flow to another server
    });
    this.#socket = socket;
    for (const datagram of this.#waiting.splice(0)) this.#forward(datagram);
  }

  #disconnect(): void {
    this.#socket?.close();
    this.#socket = undefined;
    this.#sentCount = 0;
  }
}

async function connectUdp({ host, port }: Server): Promise<Socket> {
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4');
  try {
    socket.connect(port, host);
    await once(socket, 'connect');
    return socket;
  } catch (thrown) {
    socket.close();
    throw thrown;
  }
}
