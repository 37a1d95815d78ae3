import type { Socket } from 'node:net';
import { PolicyRegistry, policyDefinitions } from '@rserpool/pool-engine';
import type { PolicyDefinition, PoolMember } from '@rserpool/pool-engine';
import { ErrorCode, NodeHost, PoolUser, RSerPoolError, silent } from '@rserpool/pool';
import type { Log, PoolUserEvent, PoolUserOptions } from '@rserpool/pool';
import { defaultProxyDrainMs, guardedLog, policiesCheck } from '@rserpool/pool/internal';
import { AsyncContext, maxTimerMs, messageOf, onAbort } from '@rserpool/runtime';
import type { Labels } from '@rserpool/wire';
import { type Balance, Balancer, type Failure } from '../engines/balancer.ts';
import { LostServers } from '../engines/lost-servers.ts';
import { type Server, serversOf } from '../engines/server.ts';
import { invalid } from '../gateway-error.ts';
import { connectionTest } from './connection-test.ts';
import { awaitSignOfLife, dialServer, isSilence, reset } from './sockets.ts';

/** How to find a pool's servers and connect to them; all are optional. */
export interface FollowOptions extends Omit<PoolUserOptions, 'subscribe' | 'items' | 'staleCacheMs'> {
  /** The next server is tried if one has not accepted a connection after this time. Default 2,000. */
  readonly connectTimeoutMs?: number | undefined;
  /**
   * Connections are reset this long after their server has left its pool, if another server is in service or an operator has drained it.
   * Default: 30,000.
   */
  readonly drainMs?: number | undefined;
}

export const followDefaults = { connectTimeoutMs: 2_000, drainMs: defaultProxyDrainMs };

/** What a client asks of the selection. */
export interface Wishes {
  /** Addresses to try last. */
  readonly avoid?: ReadonlySet<string> | undefined;
  /** Clients with the same key get the same server. */
  readonly stickyKey?: string | undefined;
  /** Gives the server to try first, even if that has left the pool. It is asked once the pool is known. */
  readonly first?: (() => Server | undefined) | undefined;
  /** Once it is destroyed, no further server is tried. */
  readonly client?: { readonly destroyed: boolean };
}

/** A connection that counts as a client of its server until it closes. */
interface ServerConnection {
  readonly server: Server;
  readonly socket: Socket;
}

/** Nobody can subscribe to an empty pool, or at RSPLIB's registrars. Otherwise the cache answers. */
const askIntervalMs = 500;
/** Each denial is a warning in the registrar's log. */
const deniedIntervalMs = 5_000;
/** After this many connect timeouts a client gets an error, however many servers are left to try. */
const maxTimeouts = 5;
/** A client that gives up sooner says nothing about its server. */
const minPatienceMs = 500;

/** A subscription to one pool, and connections to its servers. Clients wait for a registrar only if it alone has the policy. */
export class FollowedPool {
  readonly name: string;
  readonly balancer: Balancer;
  readonly log: Log;
  /** Has the view of the pool. */
  readonly user: PoolUser;
  /** Resolves when a registrar has answered, or has failed to for 5 s. */
  readonly ready: Promise<void>;
  connectFailures = 0;
  readonly #connectTimeoutMs: number;
  readonly #lost: LostServers;
  readonly #preferred: Labels;
  /** A request can cause a refresh, and the polling that follows must not keep that request's async context. */
  readonly #context = AsyncContext.capture();
  readonly #refreshListeners = new Set<() => void>();
  #members: readonly PoolMember[] = [];
  #problem: RSerPoolError | undefined;
  #isKnown = false;
  #hasRegistrar = false;
  #isClosed = false;
  readonly #unsubscribe: (() => void) | undefined;
  #next: NodeJS.Timeout | undefined;

  /** @throws RSerPoolError invalid-argument */
  constructor(name: string, options: FollowOptions = {}, balance?: Balance) {
    const { connectTimeoutMs = followDefaults.connectTimeoutMs, drainMs, ...userOptions } = options;
    for (const [option, ms = 0] of Object.entries({ connectTimeoutMs, drainMs })) {
      if (!(ms >= 0 && ms <= maxTimerMs)) throw invalid(`${option}: expected 0 to ${maxTimerMs}, got ${ms}`);
    }
    this.name = name;
    this.#preferred = options.preferLabels ?? {};
    this.log = guardedLog(options.log ?? silent);
    this.#connectTimeoutMs = connectTimeoutMs;
    this.user = new PoolUser({
      ...userOptions,
      subscribe: true,
      items: Infinity,
      keepsLostMembers: true,
    });
    const custom = policiesCheck(options.policies ?? [], 'policies') as PolicyDefinition[];
    const policies = new PolicyRegistry([...policyDefinitions, ...custom]);
    const host = new NodeHost(this.log);
    this.balancer = new Balancer(host, policies, drainMs, balance);
    const test = connectionTest(connectTimeoutMs, (address) => this.balancer.hasConnection(address));
    this.balancer.testWith(test, (server) => {
      this.failed(server, `no answer to a test connection within ${connectTimeoutMs} ms`);
      this.balancer.timedOut(server);
    });
    this.#lost = new LostServers(host, test, (server, text) => this.#forget(server, text));
    this.user.on('event', (event) => this.#onEvent(event));
    this.#unsubscribe = onAbort(options.signal, () => void this.close());
    this.ready = this.#refresh();
  }

  /** Whether a registrar has listed the pool. Until then, no servers does not mean an empty pool. */
  get isKnown(): boolean {
    return this.#isKnown;
  }

  /** Whether the servers are only the last known ones. */
  get isStale(): boolean {
    return !this.#hasRegistrar || this.#problem !== undefined;
  }

  /** Unlike the balancer's members, this has a server twice while its old and its new `register` both run. */
  get registrations(): Server[] {
    return this.#members.flatMap(({ element }) => serversOf([element], this.#preferred));
  }

  /** Why there is no server. */
  get obstacle(): RSerPoolError {
    if (this.#isClosed) return new RSerPoolError(ErrorCode.closed, `pool '${this.name}': closed`);
    return this.#problem ?? new RSerPoolError(ErrorCode.noElement, `pool '${this.name}' has no server`);
  }

  /** Calls the listener after each change of the pool, and about twice a second. @returns a function that removes it */
  onRefresh(listener: () => void): () => void {
    this.#refreshListeners.add(listener);
    return () => void this.#refreshListeners.delete(listener);
  }

  /** For users of the balancer that cannot ask a registrar for each selection: warns once if the pool's custom policy is not loaded. */
  warnOfMissingPolicy(text: string): void {
    const stop = this.onRefresh(() => {
      if (!this.balancer.lacksPolicy) return;
      this.log('warn', 'custom policy not loaded', { text, pool: this.name });
      stop();
    });
  }

  /**
   * Tries servers in the order of the policy until `attempt` succeeds.
   * @param attempt may fail only while the server has acted on nothing. If it succeeds, it calls `release` when the
   * client has finished with the server
   * @throws RSerPoolError no-element, no-registrar, closed
   */
  async reach<T>(
    protocol: 'tcp' | 'udp',
    attempt: (server: Server, release: () => void) => Promise<T>,
    wishes: Wishes = {},
  ): Promise<T> {
    if (!this.#isKnown) await this.ready;
    // Without the pool's custom policy, only a registrar can select.
    if (this.balancer.lacksPolicy && wishes.stickyKey === undefined && !this.isStale) {
      await this.user.resolve(this.name).catch(() => undefined); // the refresh says why
      await this.#refresh(true);
    }
    const endMs = performance.now() + maxTimeouts * this.#connectTimeoutMs;
    const tried = new Set<string>();
    let reason: string | undefined;
    let hasMetSilence = false;
    while (wishes.client?.destroyed !== true) {
      const server = this.#select(wishes, tried) ?? (await this.#selectLastResort(wishes, tried));
      if (server === undefined) break;
      if (server.protocol !== protocol) {
        const spoken = server.protocol === 'session' ? 'RSerPool sessions' : server.protocol;
        reason = `they expect ${spoken}, not plain ${protocol}`;
        break;
      }
      const release = this.balancer.begin(server);
      try {
        return await attempt(server, release);
      } catch (thrown) {
        reason = messageOf(thrown);
        tried.add(server.address);
        this.failed(server, reason);
        if (protocol === 'tcp' && isSilence(thrown)) {
          hasMetSilence = true;
          this.#context.run(() => this.balancer.timedOut(server));
        }
        release();
      }
      if (performance.now() >= endMs) break;
    }
    if (hasMetSilence) this.#context.run(() => this.balancer.clientFailed());
    if (reason === undefined) throw this.obstacle;
    throw new RSerPoolError(ErrorCode.noElement, `pool '${this.name}': no server can be reached: ${reason}`);
  }

  /** Connects to any server, as {@link reach} does. Unless the caller judges its answers, one that accepts counts as working. */
  connect(wishes?: Wishes, isJudged = false): Promise<ServerConnection> {
    const attempt = async (server: Server, release: () => void): Promise<ServerConnection> => {
      const socket = await this.connectTo(server, isJudged);
      if (!isJudged) this.balancer.reached(server);
      return { server, socket: socket.once('close', release) };
    };
    return this.reach('tcp', attempt, wishes);
  }

  /**
   * Connects to the first of a server's addresses that works.
   * @param isJudged the caller times its requests out, so a busy server may finish them. Other connections would hang at a frozen one.
   */
  async connectTo(server: Server, isJudged = true): Promise<Socket> {
    const socket = await dialServer(server, this.#connectTimeoutMs);
    this.#lost.reached(server);
    const cut = (): void => {
      if (isJudged && this.#unlisted('named').some(({ address }) => address === server.address)) return;
      abort(socket, new Error(`${server.address} has left pool '${this.name}'`));
    };
    const onEnded = this.user.noteConnection(this.name, server.elementId);
    if (onEnded !== undefined) socket.once('close', onEnded);
    return socket.once('close', this.balancer.attach(server, cut));
  }

  /** Connects like {@link connectTo}, once the server has shown that it is not in the middle of dying. */
  async connectToLive(server: Server): Promise<Socket> {
    await awaitSignOfLife(server, this.#connectTimeoutMs);
    return this.connectTo(server);
  }

  /** Whether an operator has drained the server, or it has announced that it is leaving. */
  isDraining({ elementId }: Server): boolean {
    const state = this.user.outOfService(this.name).get(elementId);
    return state === 'drained' || state === 'leaving';
  }

  /** A listed server is not reported: its registrar would ask its `register` process, which checks it anyway. */
  failed(server: Server, text: string): void {
    this.connectFailures++;
    if (this.balancer.failed(server))
      this.log('warn', 'server not reached', { text, pool: this.name, server: server.address });
    this.#lost.failed(server, text);
    if (this.balancer.isUnconfirmed(server) && !this.#isClosed)
      void this.user.reportFailure(this.name, server.elementId).then(() => this.#refresh());
  }

  /**
   * The server has taken a request, and has not served it.
   * @param stickyKey see {@link Balancer.failed}
   */
  failedRequest(server: Server, failure: Failure, stickyKey?: string): void {
    if (this.balancer.failed(server, failure, stickyKey))
      this.log('warn', 'server avoided', { pool: this.name, server: server.address, reason: failure });
  }

  /** A client has given up before the server began to answer. */
  abandoned(server: Server, waitedMs: number): void {
    if (waitedMs >= minPatienceMs) this.failedRequest(server, 'abandoned');
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#next);
    this.#unsubscribe?.();
    this.#lost.close();
    this.balancer.close();
    await this.user.close();
  }

  #select({ avoid, stickyKey, first }: Wishes, tried: ReadonlySet<string>): Server | undefined {
    const own = tried.size === 0 ? first?.() : undefined;
    if (own !== undefined) return own;
    const fresh = avoid?.size ? this.balancer.select(new Set([...avoid, ...tried]), stickyKey) : undefined;
    return fresh ?? this.balancer.select(tried, stickyKey);
  }

  /** Once all known servers have failed, a refresh asks the other registrars. */
  async #selectLastResort(wishes: Wishes, tried: ReadonlySet<string>): Promise<Server | undefined> {
    if (tried.size === 0 || this.isStale || this.#isClosed) return undefined;
    await this.#refresh();
    return this.#select(wishes, tried);
  }

  #onEvent({ type }: PoolUserEvent): void {
    if (type === 'pool-changed') void this.#refresh();
    else if (type === 'home-found') this.#hasRegistrar = true;
    else if (type === 'home-lost') {
      this.#hasRegistrar = false;
      this.log('warn', 'registrar lost', { text: 'using the last known servers', pool: this.name });
    }
  }

  /** @param isForClient the registrar's first choice is for the next client */
  async #refresh(isForClient = !this.#isKnown): Promise<void> {
    const members = await this.#ask();
    if (this.#isClosed) return;
    if (members !== undefined) {
      this.#isKnown = true;
      this.#problem = undefined;
      this.#use(members, isForClient);
      const hasListed = members.some(({ standing }) => standing !== 'unconfirmed');
      this.#context.run(() => this.#lost.update(this.#unlisted('lost'), hasListed));
    }
    clearTimeout(this.#next);
    const isDenied = this.#problem?.code === ErrorCode.accessDenied;
    const delayMs = isDenied ? deniedIntervalMs : askIntervalMs;
    this.#next = this.#context.run(() => setTimeout(() => void this.#refresh(), delayMs));
  }

  #use(members: readonly PoolMember[], isForClient: boolean): void {
    const servers = (isUnconfirmed: boolean): Server[] => {
      const some = members.filter(({ standing }) => (standing === 'unconfirmed') === isUnconfirmed);
      return serversOf(
        some.map(({ element }) => element),
        this.#preferred,
      );
    };
    const states = this.user.outOfService(this.name);
    this.balancer.update(
      servers(false),
      servers(true),
      isForClient,
      (id) => states.get(id) === 'drained',
      this.user.hasWholeList(this.name),
    );
    this.#warnOfLost(members);
    this.#members = members;
    for (const listener of this.#refreshListeners) listener();
  }

  /** Operators can neither see nor drain such a server. */
  #warnOfLost(members: readonly PoolMember[]): void {
    const lostIn = (all: readonly PoolMember[]): Server[] =>
      serversOf(
        all.flatMap(({ element, isLost }) => (isLost === true ? element : [])),
        this.#preferred,
      );
    const known = new Set(lostIn(this.#members).map(({ address }) => address));
    const text = "No other server works, so this one gets clients. Check its 'register' process.";
    for (const { address } of lostIn(members))
      if (!known.has(address))
        this.log('warn', 'using a lost server', { text, pool: this.name, server: address });
  }

  #unlisted(kind: 'named' | 'lost'): Server[] {
    return this.user.unlisted(this.name)[kind].flatMap((element) => serversOf([element], this.#preferred));
  }

  #forget({ address, elementId }: Server, text: string): void {
    this.log('info', 'lost server forgotten', { text, pool: this.name, server: address });
    this.user.forgetLost(this.name, elementId);
    // While no registrar answers, a refresh would leave the balancer as it is.
    this.#use(
      this.#members.filter(({ element, isLost }) => isLost !== true || element.elementId !== elementId),
      false,
    );
  }

  async #ask(): Promise<readonly PoolMember[] | undefined> {
    try {
      return await this.user.members(this.name, {}, this.balancer.failing);
    } catch (thrown) {
      const error = RSerPoolError.from(thrown);
      if (error.code !== this.#problem?.code && !this.#isClosed)
        this.log('warn', 'pool not resolved', { text: error.message });
      this.#problem = error;
      if (error.code === ErrorCode.accessDenied && !this.#isClosed) {
        // Unlike silence, this is an answer: the last known servers are no longer ours to use.
        this.#isKnown = false;
        this.#lost.close();
        this.balancer.update([], [], false, () => true);
      }
      return undefined;
    }
  }
}

/** Both the server and the socket's user must see that the connection did not end by itself. */
function abort(socket: Socket, error: Error): void {
  reset(socket);
  socket.emit('error', error);
}
