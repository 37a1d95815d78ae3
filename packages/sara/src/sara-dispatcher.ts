import { EventEmitter } from 'node:events';
import { eventLoopMeter } from '@rserpool/transport';
import { Network, NodeHost, silent } from 'rserpool';
import type { NetworkOptions } from 'rserpool';
import { ServerPool } from './availability/server-pool.ts';
import type { ServerPoolOptions } from './availability/server-pool.ts';
import { ServerProbes, questions } from './availability/server-probes.ts';
import { DirectFlows } from './forwarding/linux/direct-flows.ts';
import { KernelFlows } from './forwarding/linux/kernel-flows.ts';
import { openRelay } from './forwarding/relay/relay.ts';
import type { Relay } from './forwarding/relay/relay.ts';
import { joinRtsp, refuseRtsp } from './forwarding/relay/rtsp-connections.ts';
import { SipConnections } from './forwarding/relay/sip-connections.ts';
import { TcpListener } from './forwarding/relay/tcp-listener.ts';
import { MovingAddress } from './recovery/moving-address.ts';
import { PartnerLink } from './recovery/partner-link.ts';
import { Partnership } from './recovery/partnership.ts';
import type { Address, SipAddress } from './sessions/address.ts';
import { isOver } from './sessions/call.ts';
import type { Call, SipServer } from './sessions/call.ts';
import type { Onward } from './sessions/call-table.ts';
import { ConnectionDispatcher } from './sessions/connection-dispatcher.ts';
import { RtspDispatcher } from './sessions/rtsp/rtsp-dispatcher.ts';
import { Dispatcher } from './sessions/sip/dispatcher.ts';
import type { DispatcherOptions } from './sessions/sip/dispatcher.ts';
import { serverStatus } from './status.ts';
import type { DispatcherStatus, ServerStatus } from './status.ts';

/** How the two dispatchers find and trust each other. */
export interface PartnerOptions {
  /** Different for each. Of two that start together, the lower one serves. */
  readonly id: number;
  /** Where this dispatcher listens for the other one, such as `tls://10.0.0.2:7000`. */
  readonly listen: string;
  /** Where the other one listens. */
  readonly address: string;
  /** With keys, so that nobody else can tell it about calls. Without TLS, anybody who reaches `listen` can. */
  readonly network?: Pick<NetworkOptions, 'transport' | 'tls' | 'log'>;
}

export interface SaraDispatcherOptions extends DispatcherOptions, ServerPoolOptions {
  /** What clients and servers speak. Default 'sip'. With 'tcp', which is anything over TCP, `dataPlane` has to be 'direct'. */
  readonly protocol?: 'sip' | 'rtsp' | 'tcp';
  readonly partner?: PartnerOptions;
  /** Range of UDP ports for the streams of calls: four for each. Default 20000 to 59999. */
  readonly mediaPorts?: readonly [first: number, last: number];
  /**
   * Who relays the streams: this process, or the kernel, which needs Linux, nftables, and root or CAP_NET_ADMIN. With 'direct', servers have the
   * address too, see {@link shareAddress}, and answer clients themselves. Connections over TCP then survive the dispatcher. That is for RTSP and 'tcp', and needs
   * `interface`. Default 'proxy'.
   */
  readonly dataPlane?: 'proxy' | 'kernel' | 'direct';
  /**
   * A network interface that has the address only while this dispatcher serves. Needs Linux, and root or CAP_NET_ADMIN and CAP_NET_RAW. Default: the
   * machine has the address already, or something else moves it.
   */
  readonly interface?: string;
  /**
   * On one machine only: takes the address from the other dispatcher when that hangs. Any user of the machine could do the same. Default false.
   */
  readonly reuseAddress?: boolean;
}

export interface SaraDispatcherEvents {
  /** It serves from now on. */
  active: [reason: string, calls: number];
  /** Another one serves from now on. */
  standby: [reason: string];
  'server-lost': [elementId: number, calls: number];
  error: [error: Error];
}

const refreshMs = 1_000;
/** No stream goes through this process when servers answer clients directly. */
const noPorts = [1, 0] as const;
/** After a fault of the network, dispatchers have to find each other before either thinks that it is alone. */
const partnerTiming = { connectTimeoutMs: 500, heartbeatIntervalMs: 100, heartbeatTimeoutMs: 500 };

/** A dispatcher with its network: it relays signalling in this process, and streams too unless the kernel does. */
export class SaraDispatcher extends EventEmitter<SaraDispatcherEvents> {
  readonly #options: SaraDispatcherOptions;
  readonly #dispatcher: Dispatcher | RtspDispatcher | ConnectionDispatcher;
  /** SIP over TCP. */
  readonly #connections: SipConnections;
  /** Accepts the connections of clients. */
  readonly #listener: TcpListener;
  readonly #pool: ServerPool;
  readonly #endings: (() => void)[] = [];
  readonly #measureLoad = eventLoopMeter();
  #load = 0;
  #partnership: Partnership | undefined;
  /** While it serves. */
  #relay: Relay | undefined;
  /** How often it has begun or stopped to serve: what takes a while looks whether it is still wanted. */
  #turns = 0;
  #probes: ServerProbes | undefined;
  #kernelFlows: KernelFlows | undefined;
  #directFlows: DirectFlows | undefined;
  #movingAddress: MovingAddress | undefined;

  constructor(options: SaraDispatcherOptions) {
    super();
    this.#options = options;
    this.#pool = new ServerPool(options);
    const host = Object.assign(new NodeHost(options.user?.log ?? silent), {
      isActive: () => this.#isActive(),
      sendSip: (data: Uint8Array, to: SipAddress) => void setImmediate(() => this.#sendSip(data, to)),
      takePorts: () => this.#relay?.media.take(),
      findServers: (onFound: (servers: readonly SipServer[]) => void) =>
        void this.#serversForCall().then(onFound),
    });
    const { address, protocol, dataPlane } = options;
    const OtherDispatcher = protocol === 'rtsp' ? RtspDispatcher : Dispatcher;
    this.#dispatcher = new (dataPlane === 'direct' ? ConnectionDispatcher : OtherDispatcher)(host, options, {
      onCall: (call) => {
        this.#partnership?.onCall(call);
        this.#kernelFlows?.update(call);
        this.#directFlows?.update(call);
      },
      onCallGone: (call) => {
        this.#partnership?.onCallGone(call.id);
        this.#directFlows?.remove(call);
      },
      onPortsFree: (port) => {
        this.#relay?.media.close(port);
        this.#kernelFlows?.removeStream(port);
      },
    });
    this.#connections = new SipConnections(address.host, (data, from) => this.#onSip(data, from));
    this.#listener = new TcpListener(host, address, (socket) => {
      if (this.#dispatcher instanceof Dispatcher) this.#connections.accept(socket);
      else if (this.#dispatcher instanceof ConnectionDispatcher) refuseRtsp(socket);
      else joinRtsp(socket, this.#dispatcher, address.host);
    });
    const refresh = setInterval(() => void this.#watchServers(), refreshMs);
    this.#endings.push(() => clearInterval(refresh));
  }

  /**
   * Serves at once, or finds out whether the partner does. The event `active` says when this one serves.
   * @throws Error if an address cannot be used, or without a privilege that it needs; RSerPoolError invalid-argument, listen-failed
   */
  async start(): Promise<void> {
    const { address, dataPlane, interface: name, partner, user } = this.#options;
    if (dataPlane === 'kernel') {
      const flows = (this.#kernelFlows = await KernelFlows.open(address.host, user?.log ?? silent));
      this.#endings.push(() => flows.close());
    }
    if (name !== undefined) {
      const moving = (this.#movingAddress = await MovingAddress.open(address.host, name));
      this.#endings.push(() => moving.close());
    }
    if (dataPlane === 'direct') await this.#openDirectFlows(name);
    if (partner === undefined) await this.#serve('it has no partner');
    else await this.#findPartner(await Network.open({ timing: partnerTiming, ...partner.network }), partner);
  }

  /** Calls that are not over. */
  get calls(): readonly Call[] {
    return [...this.#dispatcher.calls.values()].filter((call) => !isOver(call));
  }

  get status(): DispatcherStatus {
    return {
      role: this.#partnership?.role ?? (this.#relay === undefined ? 'starting' : 'active'),
      pool: this.#options.pool,
      load: this.#load,
      servers: this.#serverStatus(),
      streams: this.calls.reduce((sum, { streams }) => sum + streams.length, 0),
      refused: this.#dispatcher.refusals.counts,
    };
  }

  /** Ends at once, as if the process had died: the partner takes over. */
  async stop(): Promise<void> {
    this.#partnership?.stop();
    this.#stopServing();
    this.#probes?.close();
    this.#probes = undefined;
    for (const end of this.#endings) end();
    await this.#pool.close();
  }

  async #openDirectFlows(name: string | undefined): Promise<void> {
    const { address, user } = this.#options;
    if (!(this.#dispatcher instanceof ConnectionDispatcher) || name === undefined)
      throw new Error('servers can answer clients directly only if the dispatcher has an interface');
    const options = { address, interface: name, log: user?.log ?? silent };
    const flows = (this.#directFlows = await DirectFlows.open(options, this.#dispatcher));
    this.#endings.push(() => flows.close());
  }

  async #findPartner(network: Network, { id, listen, address }: PartnerOptions): Promise<void> {
    const local = await network.resolve(listen, 'partner.listen', 'any port');
    const remote = await network.resolve(address, 'partner.address', 'any port');
    // Connections that end in this process die with it, so nobody could continue these sessions.
    const none = { values: () => [], put: () => undefined, remove: () => undefined };
    const replicated = this.#dispatcher instanceof RtspDispatcher ? none : this.#dispatcher.calls;
    const partnership = new Partnership(network.host, { id }, replicated, {
      onActive: (reason) => {
        this.#serve(reason).catch((error: unknown) =>
          this.emit('error', error instanceof Error ? error : new Error(String(error))),
        );
      },
      onStandby: (reason) => {
        this.#stopServing();
        this.emit('standby', reason);
      },
      send: (message) => link.send(message),
    });
    const link = new PartnerLink(network.host, network.transport, remote, partnership);
    this.#partnership = partnership;
    this.#probe();
    const endpoint = await network.listen(local, link.accept);
    this.#endings.push(
      () => link.close(),
      () => endpoint.close(),
    );
  }

  async #serve(reason: string): Promise<void> {
    const { address, reuseAddress = false, dataPlane, protocol } = this.#options;
    const isDirect = dataPlane === 'direct';
    const mediaPorts = isDirect ? noPorts : (this.#options.mediaPorts ?? [20_000, 59_999]);
    const turn = ++this.#turns;
    this.#movingAddress?.take(() => this.#isActive());
    const portsInUse = isDirect ? [] : this.calls.flatMap(({ streams }) => streams.map(({ port }) => port));
    const relay = await openRelay(
      { address, reuseAddress, mediaPorts, portsInUse },
      {
        onSip: (data, from) => this.#onSip(data, from),
        onMedia: (port, from) => (this.#isActive() ? this.#onMedia(port, from) : undefined),
      },
      () => turn === this.#turns && this.#isActive(),
    );
    if (relay === undefined) return; // the other dispatcher serves again
    this.#relay = relay;
    void this.#directFlows?.wake(this.calls);
    await relay.media.takeOver();
    if (this.#relay !== relay) return; // it has stopped to serve meanwhile
    if (protocol !== 'tcp') await this.#listener.listen();
    if (this.#relay !== relay) return;
    this.#probe(); // anew, to end the calls of those that it knows to be dead
    this.emit('active', reason, this.calls.length);
  }

  #stopServing(): void {
    this.#turns++;
    this.#relay?.close();
    this.#listener.close();
    this.#connections.close();
    this.#movingAddress?.release();
    this.#relay = undefined;
  }

  /** Asks the servers whether they work. One that stands by does so too, to know whether its own network works. */
  #probe(): void {
    this.#probes?.close();
    this.#probes = new ServerProbes(questions[this.#options.protocol ?? 'sip'], {
      onAnswer: () => this.#partnership?.onAnswer(),
      onLost: (elementId) => {
        if (this.#relay === undefined || !this.#isActive()) return;
        this.#pool.reportFailure(elementId);
        this.emit('server-lost', elementId, this.#dispatcher.onServerLost(elementId));
      },
    });
    void this.#watchServers();
  }

  async #serversForCall(): Promise<readonly SipServer[]> {
    const servers = await this.#pool.select();
    const alive = servers.filter(({ elementId }) => this.#probes?.isDead(elementId) !== true);
    return this.#directFlows?.reachable(alive) ?? alive;
  }

  async #watchServers(): Promise<void> {
    await this.#pool.refresh();
    this.#probes?.update(this.#pool.servers);
    this.#load = this.#measureLoad();
    const inPool = this.#serverStatus().filter(({ state }) => state !== 'left');
    this.#dispatcher.admission.observe(inPool, this.#load);
  }

  #serverStatus(): readonly ServerStatus[] {
    const { calls, admission } = this.#dispatcher;
    const isDead = (elementId: number): boolean => this.#probes?.isDead(elementId) === true;
    return serverStatus(this.#pool.servers, calls.values(), admission, isDead);
  }

  /**
   * Call this only when the turn of the event loop is over, since the connection to the partner sends at its end. If this process hung between both, a server would
   * have a call that the partner does not know, and gives to another one.
   */
  #sendSip(data: Uint8Array, to: SipAddress): void {
    const relay = this.#relay;
    if (relay !== undefined && this.#isActive())
      (to.transport === 'tcp' ? this.#connections : relay).sendSip(data, to);
  }

  #onSip(data: Uint8Array, from: SipAddress): void {
    if (this.#isActive() && this.#dispatcher instanceof Dispatcher) this.#dispatcher.onSip(data, from);
  }

  #onMedia(port: number, from: Address): Onward | undefined {
    const dispatcher = this.#dispatcher;
    return dispatcher instanceof ConnectionDispatcher ? undefined : dispatcher.onMedia(port, from);
  }

  #isActive(): boolean {
    return this.#partnership?.isActive() ?? true;
  }
}
