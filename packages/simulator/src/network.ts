import { ScheduledEvent, VirtualHost, theWorld } from '@rserpool/virtual-network';
import type { EventOwner, VirtualClock } from '@rserpool/virtual-network';
import type { Channel, ChannelConnector, DownReason, Message } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';

/** A process and its address: when it dies, what it has scheduled does not happen. */
export class Machine implements EventOwner {
  alive = true;
  readonly address: string;
  /** The place of its LAN in the chain. */
  readonly lan: number;
  /** Open ones, where transports notice failures. */
  readonly connections = new Set<{ vanish(): void }>();

  constructor(address: string, lan: number) {
    this.address = address;
    this.lan = lan;
  }

  die(): void {
    this.alive = false;
    for (const connection of this.connections) connection.vanish();
    this.connections.clear();
  }
}

/** A host without a log, which would fill the memory within a simulated hour. */
export class SilentHost extends VirtualHost {
  override log(): void {
    // Nothing is kept.
  }
}

/** What an engine or a session hears of its connection. */
export interface Receiver<M> {
  onUp(): void;
  onMessage(message: M): void;
  onDown(reason: DownReason, undelivered: readonly Message[]): void;
}

export interface NetworkOptions {
  readonly delayMs: (from: Machine, to: Machine) => number;
  /**
   * How long it takes to notice that a process has died, or that nobody listens. Infinity: never; connections are then up at once, without being set up.
   */
  readonly failureDetectionMs: number;
}

interface Listener<M> {
  readonly machine: Machine;
  /** Undefined when it takes no further connections. What it refers to is then free: thousands of elements die in a run. */
  accept: ((connection: Connection<M>) => Receiver<M>) | undefined;
}

/**
 * The network of the experiments: fixed delays, no loss, no limit. Messages travel as the objects that they are. A connection is a channel of ASAP or
 * ENRP, or an association of a session.
 */
export class Network<M> {
  readonly clock: VirtualClock;
  readonly options: NetworkOptions;
  readonly #listeners = new Map<string, Listener<M>>();
  #connections = 0;

  constructor(clock: VirtualClock, options: NetworkOptions) {
    this.clock = clock;
    this.options = options;
  }

  /** @returns closes it: it takes no further connections */
  listen(local: MessageTransport, listener: Listener<M>): () => void {
    this.#listeners.set(keyOf(local), listener);
    return () => (listener.accept = undefined);
  }

  /**
   * Where nobody notices that a process has died, one that has taken its place gets its messages.
   * @returns its side of the connection
   */
  successorOf({ machine, local, peer }: Connection<M>): Connection<M> | undefined {
    const listener = this.#listeners.get(keyOf(local));
    if (listener === undefined || peer === undefined || listener.machine === machine) return undefined;
    return this.#accepted(listener, peer);
  }

  /** For the engine of a process. */
  connector(from: Machine): ChannelConnector<M, M> {
    return (remote, handler) => this.connect(from, remote, handler);
  }

  connect(from: Machine, remote: MessageTransport, receiver: Receiver<M>): Connection<M> {
    const listener = this.#listeners.get(keyOf(remote));
    const port = (this.#connections++ % 64_000) + 1_024;
    const local: MessageTransport = { protocol: 'sctp', port, use: remote.use, addresses: [from.address] };
    const delayMs = listener === undefined ? 0 : this.options.delayMs(from, listener.machine);
    const near = new Connection<M>(this, from, local, remote, delayMs);
    near.receiver = receiver;
    if (listener !== undefined) this.#accepted(listener, near);
    if (this.options.failureDetectionMs < Infinity) near.after(2 * delayMs, () => near.setUp());
    // Whoever sent to nobody would wait as long for an answer as for the connection.
    else if (near.peer?.isThere === true) near.after(0, () => near.receiver?.onUp());
    return near;
  }

  /** The other side of a connection. */
  #accepted(listener: Listener<M>, near: Connection<M>): Connection<M> {
    const far = new Connection<M>(this, listener.machine, near.remote, near.local, near.delayMs);
    far.listener = listener;
    far.peer = near;
    near.peer = far;
    return far;
  }
}

function keyOf({ addresses, port }: MessageTransport): string {
  return `${addresses[0]} ${port}`;
}

/** One side of a connection. */
export class Connection<M> implements Channel<M> {
  readonly machine: Machine;
  readonly local: MessageTransport;
  readonly remote: MessageTransport;
  readonly unreadBytes = 0;
  peer: Connection<M> | undefined;
  receiver: Receiver<M> | undefined;
  /** Of the side that accepts: makes the receiver when the first message comes. */
  listener: Listener<M> | undefined;
  readonly #network: Network<M>;
  /** One way. */
  readonly delayMs: number;
  #isDown = false;

  constructor(
    network: Network<M>,
    machine: Machine,
    local: MessageTransport,
    remote: MessageTransport,
    delayMs: number,
  ) {
    this.#network = network;
    this.machine = machine;
    this.local = local;
    this.remote = remote;
    this.delayMs = delayMs;
    if (network.options.failureDetectionMs < Infinity) machine.connections.add(this);
  }

  get isDown(): boolean {
    return this.#isDown;
  }

  /** Whether somebody would take a message. */
  get isThere(): boolean {
    return this.machine.alive && (this.receiver !== undefined || this.listener?.accept !== undefined);
  }

  /** The first round trip is over. SCTP needs a second one, for its cookie (RFC 9260 section 5.1). */
  setUp(): void {
    if (this.peer?.isThere === true) this.after(this.roundTripTimeMs(), () => this.receiver?.onUp());
    else this.endAfter(this.#network.options.failureDetectionMs, 'unreachable');
  }

  /** Its process has died. */
  vanish(): void {
    this.peer?.endAfter(this.#network.options.failureDetectionMs, 'lost');
  }

  send(message: M): boolean {
    const { peer } = this;
    if (!this.#isDown && peer !== undefined)
      this.#network.clock.schedule(new Delivery(peer, message), this.delayMs);
    return true;
  }

  /** A message has come. */
  take(message: M): void {
    if (this.#isDown) return;
    if (!this.isThere) {
      if (this.#network.options.failureDetectionMs === Infinity)
        this.#network.successorOf(this)?.take(message);
      else if (this.machine.alive) this.#tellPeer('lost');
      return;
    }
    this.receiver ??= this.listener?.accept?.(this);
    this.receiver?.onMessage(message);
  }

  roundTripTimeMs(): number {
    return 2 * this.delayMs;
  }

  close(): void {
    this.#leave('closed');
  }

  abort(): void {
    this.#leave('aborted');
  }

  pause(): void {
    // Nobody in the experiments reads more slowly than it is sent to.
  }

  resume(): void {
    // See pause.
  }

  /** It is down, and its owner hears of it now. */
  end(reason: DownReason): void {
    if (this.#isDown) return;
    this.#isDown = true;
    this.machine.connections.delete(this);
    this.receiver?.onDown(reason, []);
  }

  /**
   * Its process has died. The peer notices at the first keep-alive without an answer: it has sent them since `sinceMs`, each `intervalMs` after the
   * answer to the one before.
   */
  missKeepAlives(sinceMs: number, intervalMs: number, timeoutMs: number): void {
    const { nowMs } = this.#network.clock;
    const firstMs = sinceMs + intervalMs;
    const periodMs = intervalMs + 2 * this.delayMs;
    const answered = Math.max(0, Math.ceil((nowMs - this.delayMs - firstMs) / periodMs));
    this.peer?.endAfter(Math.max(0, firstMs + answered * periodMs + timeoutMs - nowMs), 'lost');
  }

  endAfter(delayMs: number, reason: DownReason): void {
    this.after(delayMs, () => this.end(reason));
  }

  after(delayMs: number, act: () => void): void {
    this.#network.clock.setTimer(delayMs, () => !this.#isDown && act(), this.machine);
  }

  #leave(reason: DownReason): void {
    if (this.#isDown) return;
    this.#tellPeer(reason);
    this.#isDown = true;
    this.machine.connections.delete(this);
    this.#network.clock.setTimer(0, () => this.receiver?.onDown(reason, []), this.machine);
  }

  #tellPeer(reason: DownReason): void {
    this.peer?.endAfter(this.delayMs, reason);
  }
}

class Delivery<M> extends ScheduledEvent {
  readonly #to: Connection<M>;
  readonly #message: M;

  constructor(to: Connection<M>, message: M) {
    super(theWorld);
    this.#to = to;
    this.#message = message;
  }

  override run(): void {
    this.#to.take(this.#message);
  }
}
