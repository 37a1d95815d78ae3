import { Agent, type ClientRequest, type ClientRequestArgs } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Server } from '../engines/server.ts';
import type { FollowedPool } from './followed-pool.ts';

/**
 * Idle connections are closed before servers do it (after whole seconds), since a POST that crosses the server's FIN
 * cannot be repeated.
 */
const idleMs = 900;

export interface BalancedRequestOptions extends ClientRequestArgs {
  /** Addresses of servers to try last. The one that gets the request is added. */
  readonly used?: Set<string>;
}

interface PlacedRequestOptions extends ClientRequestArgs {
  readonly takeSocket?: () => Socket | undefined;
}

/** What every request calls on its agent, and an agent on the request. Node's types lack them. */
interface NodeAgent {
  addRequest(this: Agent, request: ClientRequest, options: PlacedRequestOptions): void;
}
interface NodeRequest {
  onSocket(socket: Socket | undefined, error: unknown): void;
}
const nodeAgent = Agent.prototype as Agent & NodeAgent;

/** Selects a server for each request. Node's agent then keeps connections alive, by server. */
export class BalancingAgent extends Agent {
  readonly #poolOf: (host: string) => FollowedPool | undefined;

  /** @param poolOf undefined for an ordinary host */
  constructor(poolOf: (host: string) => FollowedPool | undefined) {
    super({ keepAlive: true });
    this.#poolOf = poolOf;
  }

  /** @internal */
  addRequest(request: ClientRequest, options: BalancedRequestOptions): void {
    const pool = this.#poolOf(options.host ?? '');
    if (pool === undefined) {
      nodeAgent.addRequest.call(this, request, options);
      return;
    }
    const place = async (server: Server): Promise<void> => {
      const placed = { ...options, host: server.host, port: server.port };
      const hasIdle = this.freeSockets[this.getName(placed)]?.some(({ destroyed }) => !destroyed);
      const fresh = hasIdle === true ? [] : [await pool.connectTo(server)];
      options.used?.add(server.address);
      nodeAgent.addRequest.call(this, request, { ...placed, takeSocket: () => fresh.pop() });
      fresh.pop()?.destroy(); // another connection became idle meanwhile
    };
    pool
      .reach('tcp', place, options.used)
      .catch((error: unknown) => (request as NodeRequest).onSocket(undefined, error));
  }

  /** @internal */
  override createConnection(options: PlacedRequestOptions): Duplex | null | undefined {
    return options.takeSocket?.() ?? super.createConnection(options);
  }

  /** @internal */
  override keepSocketAlive(socket: Socket): boolean {
    socket.setTimeout(idleMs).unref();
    return true;
  }

  /** @internal */
  override reuseSocket(socket: Socket, request: ClientRequest): void {
    super.reuseSocket(socket.setTimeout(0), request);
  }
}
