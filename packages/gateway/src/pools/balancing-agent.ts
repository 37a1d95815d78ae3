import { Agent, type ClientRequest, type IncomingMessage } from 'node:http';
import { Agent as HttpsAgent, type AgentOptions, type RequestOptions } from 'node:https';
import { isIP, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Server } from '../engines/server.ts';
import type { FollowedPool, Wishes } from './followed-pool.ts';
import type { Login } from './login.ts';

/**
 * Idle connections are closed before servers do it (after whole seconds), since a POST that crosses the server's FIN
 * cannot be repeated.
 */
const idleMs = 900;

/** Where a request is to go. */
export interface Placement extends Pick<Wishes, 'avoid' | 'stickyKey' | 'first'> {
  readonly pool: FollowedPool;
  /** The request must have this client's own connection. */
  readonly login?: Login | undefined;
  /** An earlier attempt has failed. The request waits for a sign of life, and takes a new connection, which cannot be stale. */
  readonly isRepeat?: boolean;
  /** The request is about to be sent. */
  onPlaced(server: Server): void;
}

export interface BalancedRequestOptions extends RequestOptions {
  /** Undefined for an ordinary host. */
  readonly placement?: Placement;
}

interface PlacedRequestOptions extends BalancedRequestOptions {
  readonly takeSocket?: () => Socket | undefined;
  /** The name in the URL, since `host` has become the server's address. */
  readonly urlHost?: string;
}

/** What every request calls on its agent. Node's types lack it. */
interface NodeAgent {
  addRequest(this: Agent, request: ClientRequest, options: PlacedRequestOptions): void;
}
const nodeAgent = Agent.prototype as Agent & NodeAgent;

/** What Node's types lack of a request. */
export interface NodeRequest extends ClientRequest {
  readonly res: IncomingMessage | null;
  readonly upgradeOrConnect: boolean;
  readonly timeout?: number;
  /** Without socket and error, it ends a request that has been destroyed. */
  onSocket(socket: Socket | undefined, error?: unknown): void;
}

/** The connections that belong to one client. */
const logins = new WeakMap<Duplex, Login>();

/** Selects a server for each request. Node's agents then keep connections alive, by server. */
export class BalancingAgent extends Agent {
  readonly #secure: SecureAgent;

  /** @param https for all requests over TLS */
  constructor(https?: AgentOptions) {
    super({ keepAlive: true });
    this.#secure = new SecureAgent({ keepAlive: true, ...https });
  }

  /** @internal */
  addRequest(request: NodeRequest, options: BalancedRequestOptions): void {
    const isSecure = request.protocol === 'https:';
    const agent = isSecure ? this.#secure : this;
    const { placement } = options;
    if (placement === undefined) {
      nodeAgent.addRequest.call(agent, request, options);
      return;
    }
    const { pool, login, avoid, stickyKey, first, isRepeat = false } = placement;
    const place = async (server: Server, release: () => void): Promise<void> => {
      pool.balancer.putOnTrial(server);
      const fresh: Socket[] = [];
      const placed = Object.assign(
        {},
        options,
        isSecure ? this.#secure.namesFor(request, options) : undefined,
        {
          host: server.host,
          port: server.port,
          takeSocket: () => fresh.pop(),
        },
      );
      const idleSockets = (): readonly Socket[] => agent.freeSockets[agent.getName(placed)] ?? [];
      if (isRepeat || idleSockets().every(({ destroyed }) => destroyed)) {
        const socket = await (isRepeat ? pool.connectToLive(server) : pool.connectTo(server));
        if (request.destroyed) {
          socket.destroy();
          release();
          request.onSocket(undefined);
          return;
        }
        login?.hold(server, socket);
        fresh.push(socket);
        if (isRepeat) for (const idle of idleSockets()) idle.destroy(); // Node would prefer them
      }
      // Node emits this event twice if a server answers early and closes during an upload.
      request.once('close', () => {
        const tunnel = request.upgradeOrConnect ? request.socket : null;
        if (tunnel?.destroyed === false) tunnel.once('close', release);
        else release();
      });
      placement.onPlaced(server);
      try {
        nodeAgent.addRequest.call(agent, request, placed);
      } catch (error) {
        request.onSocket(undefined, error); // a bad option of TLS, which is no fault of the server
      }
      fresh.pop()?.destroy(); // another connection became idle meanwhile
    };
    pool
      .reach('tcp', place, { avoid, stickyKey, first: () => login?.server ?? first?.(), client: request })
      .catch((error: unknown) => request.onSocket(undefined, request.destroyed ? undefined : error));
  }

  /** @internal */
  override getName(options?: PlacedRequestOptions): string {
    return super.getName(options) + loginSuffix(options);
  }

  /** @internal */
  override createConnection(options: PlacedRequestOptions): Duplex | null | undefined {
    return noteLogin(options, options.takeSocket?.() ?? super.createConnection(options));
  }

  /** @internal */
  override keepSocketAlive(socket: Socket): boolean {
    return keepIdle(socket);
  }

  /** @internal */
  override reuseSocket(socket: Socket, request: ClientRequest): void {
    super.reuseSocket(socket.setTimeout(0), request);
  }

  /** @internal */
  override destroy(): void {
    super.destroy();
    this.#secure.destroy();
  }
}

/** Adds TLS to the connections of a {@link BalancingAgent}. */
class SecureAgent extends HttpsAgent {
  /** The certificate must have the name that Node would expect of an ordinary host, and never just the server's address. */
  namesFor(request: ClientRequest, options: RequestOptions): PlacedRequestOptions {
    const urlHost = options.host ?? '';
    const named = String(request.getHeader('host') ?? urlHost).replace(/^\[(.*)\].*|:.*/, '$1');
    const servername = options.servername ?? (isIP(named) === 0 ? named : '');
    return { urlHost, servername, ...(this.options as RequestOptions) };
  }

  override getName(options?: PlacedRequestOptions): string {
    return `${super.getName(options)}:${options?.urlHost ?? ''}${loginSuffix(options)}`;
  }

  override createConnection(options: PlacedRequestOptions): Duplex | null | undefined {
    const socket = options.takeSocket?.();
    if (socket === undefined) return super.createConnection(options);
    const secured = { ...options, socket, host: options.urlHost };
    try {
      return noteLogin(options, super.createConnection(secured));
    } catch (error) {
      socket.destroy();
      throw error;
    }
  }

  override keepSocketAlive(socket: Socket): boolean {
    return keepIdle(socket);
  }

  override reuseSocket(socket: Socket, request: ClientRequest): void {
    super.reuseSocket(socket.setTimeout(0), request);
  }
}

function loginSuffix(options: PlacedRequestOptions | undefined): string {
  const login = options?.placement?.login;
  return login === undefined ? '' : `:login ${login.id}`;
}

function noteLogin<S extends Duplex | null | undefined>({ placement }: PlacedRequestOptions, socket: S): S {
  if (placement?.login !== undefined && socket) logins.set(socket, placement.login);
  return socket;
}

function keepIdle(socket: Socket): boolean {
  socket.setTimeout(logins.get(socket)?.idleMs ?? idleMs).unref();
  return true;
}
