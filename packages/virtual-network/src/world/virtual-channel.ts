import type { Channel, DownReason, Timer } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';
import { CallbackEvent, ScheduledEvent } from './event-queue.ts';
import type { EventOwner } from './event-queue.ts';
import { theWorld } from './virtual-clock.ts';
import type { LinkDirection, LinkUser, VirtualLink } from './virtual-link.ts';
import type { NodeUser, VirtualNode } from './virtual-node.ts';

/** What is lost is sent again after this, then after twice this, and so on (RTO.Min, RFC 9260 section 16). */
const retransmissionTimeoutMs = 1_000;
/** Then the connection fails (Path.Max.Retrans, RFC 9260 section 16). */
const maxRetransmissions = 5;

/** A channel's owner. Beside what an engine's handler has, it may ask for acknowledgements. */
export interface VirtualChannelHandler<M> {
  onUp(): void;
  onMessage(message: M): void;
  onDown(reason: DownReason): void;
  /** @param count how many of the messages sent the peer has been given, from the first on */
  onAcknowledged?(count: number): void;
}

/** One way to the peer, as one end of a connection sees it. */
export interface Path {
  readonly link: VirtualLink;
  readonly out: LinkDirection;
  readonly in: LinkDirection;
}

export interface VirtualChannelOptions<M> {
  readonly node: VirtualNode;
  readonly paths: readonly [Path, ...Path[]];
  /** Where the peer's process is. */
  readonly peerAddress: string;
  readonly local: MessageTransport;
  readonly remote: MessageTransport;
  /** What a message takes of a link's bandwidth, in bytes. */
  readonly sizeOf: (message: M) => number;
}

/**
 * One end of a connection, for worlds that must be fast: an ordered pipe that delays messages and can break. How SCTP behaves is the
 * business of {@link VirtualSctp}. What one end sends waits in the other's inbox; each arrival lets the oldest out, so that
 * varying delays do not change the order. While every path is cut, everything waits.
 */
export class VirtualChannel<M> implements Channel<M>, LinkUser, NodeUser {
  /** Without the addresses that its machine has lost. */
  local: MessageTransport;
  readonly remote: MessageTransport;
  /** Virtual processes read at once. */
  readonly unreadBytes = 0;
  wasRefused = false;
  wasReset = false;
  readonly #options: VirtualChannelOptions<M>;
  readonly #node: VirtualNode;
  readonly #paths: readonly [Path, ...Path[]];
  #state: 'opening' | 'up' | 'closing' | 'down' = 'opening';
  #handler: VirtualChannelHandler<M> | undefined;
  #peer: VirtualChannel<M> | undefined;
  /** Sent before it is up. */
  #outbox: M[] = [];
  #inbox: Arrival<M>[] = [];
  /** Arrivals that met a cut, or an owner that has paused. */
  #withheld: Arrival<M>[] = [];
  /** Messages that its owner was given. */
  #givenCount = 0;
  #isPaused = false;
  #closesWhenUp = false;
  #isClosedInOrder = false;
  #isCutOff = false;
  /** Connection attempt or failure detection. */
  #timer: Timer | undefined;
  #requestConnection: (() => void) | undefined;
  #onGone: (() => void) | undefined;

  constructor(options: VirtualChannelOptions<M>) {
    this.#options = options;
    this.local = options.local;
    this.remote = options.remote;
    this.#node = options.node;
    this.#paths = options.paths;
    for (const { link } of this.#paths) link.users.add(this);
    this.#node.users.add(this);
  }

  /** Whether `send` still queues. */
  get takesMessages(): boolean {
    return (this.#state === 'opening' && !this.#closesWhenUp) || this.#state === 'up';
  }

  get isDown(): boolean {
    return this.#state === 'down';
  }

  /** Whether it waits for an answer to its request. */
  get isDialling(): boolean {
    return this.#state === 'opening' && this.#peer === undefined;
  }

  /** Whether the process at the other end is gone or has given the connection up, which this one has not heard of. */
  get isOrphaned(): boolean {
    return !this.isDown && this.#peer?.isDown === true;
  }

  /** @param requestConnection what happens when the request to connect reaches the other side */
  open(handler: VirtualChannelHandler<M>, requestConnection: () => void): void {
    this.#handler = handler;
    this.#requestConnection = requestConnection;
    this.#observe('connect');
    this.#endAfter(this.#node.network.connectTimeoutMs, 'unreachable');
    this.#dial();
  }

  /**
   * Accepts the connection that `opener` asked for.
   * @param onGone called when it is down, for whatever reason, before its handler
   */
  accept(
    opener: VirtualChannel<M>,
    handlerOf: (channel: VirtualChannel<M>) => VirtualChannelHandler<M>,
    onGone: () => void,
  ): void {
    this.#state = 'up';
    this.#peer = opener;
    this.#onGone = onGone;
    opener.#peer = this;
    this.#put(undefined, (end) => end.#comeUp());
    this.#watchPaths();
    this.#observe('accept');
    this.#handler = handlerOf(this);
  }

  /** The other side has nobody who accepts. */
  refuse(): void {
    this.wasRefused = true;
    this.#later(this, () => this.#end('unreachable'));
  }

  /** A new process at the other end connects from the same address and port (RFC 9260 section 5.2). */
  endByRestart(): void {
    this.#end('lost');
  }

  send(message: M): void {
    if (this.#state === 'up' && this.#peer?.isDown === false) this.#put(message);
    else if (this.#state === 'opening' && this.takesMessages) this.#outbox.push(message);
    else this.#undeliverable(message);
  }

  roundTripTimeMs(): number | undefined {
    return this.#state === 'opening' ? undefined : this.#paths[0].link.roundTripTimeMs;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#letWithheldArrive();
  }

  close(): void {
    if (this.#state === 'opening') this.#closesWhenUp = true;
    if (this.#state !== 'up') return;
    this.#state = 'closing';
    this.#put(undefined, (end) => end.#peerCloses());
  }

  abort(): void {
    if (this.isDown) return;
    this.#leave();
    this.#node.network.clock.setTimer(0, () => this.#notifyDown('aborted'), this.#node);
    this.#resetPeer();
  }

  onCut(): void {
    this.#watchPaths();
  }

  onHealed(): void {
    const peer = this.#peer;
    this.#watchPaths();
    // What a process has sent before it closed may still have to be sent again, but not by a machine that is gone.
    if (this.isDialling) this.#dial();
    else if (peer?.isDown === true && (!peer.#isClosedInOrder || peer.#node.vanished)) peer.#resetPeer();
    else {
      this.#letWithheldArrive();
      this.#acknowledge();
    }
  }

  onNodeDied(): void {
    this.#leave();
    this.#resetPeer();
  }

  onAddressGone(): void {
    if (this.isDown) return;
    const { addresses, toldAddresses } = this.#node;
    if (this.local.addresses.some((address) => addresses.includes(address))) {
      const left = this.local.addresses.filter((address) => toldAddresses.includes(address));
      this.local = { ...this.local, addresses: left };
      return;
    }
    this.#end('lost');
    this.#resetPeer(); // it notices only if a path comes back
  }

  /** For {@link Arrival}. */
  arrive(arrival: Arrival<M>): void {
    if (this.isDown) return;
    if ((this.#isPaused && this.#state !== 'opening') || !this.#canReceive) {
      this.#withheld.push(arrival);
      return;
    }
    const oldest = this.#inbox.shift();
    oldest?.news?.(this);
    if (oldest?.message === undefined) return;
    this.#givenCount += 1;
    this.#acknowledge();
    this.#handler?.onMessage(oldest.message);
  }

  get #canReceive(): boolean {
    return this.#paths.some((path) => !path.in.isCut);
  }

  #comeUp(): void {
    this.#timer?.cancel();
    this.#state = 'up';
    const peer = this.#peer;
    if (peer?.isDown === true) peer.#resetPeer(); // it died meanwhile
    this.#watchPaths();
    for (const message of this.#outbox.splice(0)) this.send(message);
    if (this.#closesWhenUp) {
      this.close();
    } else {
      this.#observe('up');
      this.#handler?.onUp();
    }
  }

  #peerCloses(): void {
    if (this.#state === 'up') this.close(); // the closing side waits for the same news
    this.#isClosedInOrder = true;
    this.#end('closed');
  }

  /** Sends the peer a message, or news that come in order with the messages. */
  #put(message: M | undefined, news?: (peer: VirtualChannel<M>) => void): void {
    const peer = this.#peer;
    if (peer === undefined) return;
    const arrival = new Arrival(peer.#node, peer, message, news);
    peer.#inbox.push(arrival);
    const delayMs = this.#travelTimeMs(message === undefined ? 0 : this.#options.sizeOf(message));
    if (delayMs === Infinity) peer.#withheld.push(arrival);
    else this.#node.network.clock.schedule(arrival, delayMs);
  }

  /** Infinity when it is lost too often: then the connection fails. */
  #travelTimeMs(sizeBytes: number): number {
    const { clock, failureDetectionMs } = this.#node.network;
    const { link, out } = this.#paths.find((path) => !path.out.isCut) ?? this.#paths[0];
    if (link.isPlain) return link.sampleDelayMs();
    let lostMs = 0;
    for (let attempt = 0; attempt <= maxRetransmissions; attempt += 1) {
      const { lost, delayMs } = out.fate(clock.nowMs, sizeBytes);
      if (!lost) return lostMs + delayMs;
      lostMs += retransmissionTimeoutMs * 2 ** attempt;
    }
    if (this.#state === 'up' || this.#state === 'closing') this.#endAfter(failureDetectionMs, 'lost');
    return Infinity;
  }

  /**
   * One end hears something apart from the messages, in no order, unless it is down by then or cut off.
   * @returns false when it is lost on its way
   */
  #later(hearer: VirtualChannel<M>, happen: () => void): boolean {
    return this.#travel(hearer.#node, () => {
      if (!hearer.isDown && hearer.#canReceive) happen();
    });
  }

  #dial(): void {
    this.#travel(theWorld, () => {
      if (this.isDialling && this.#paths.some(({ out }) => !out.isCut)) this.#requestConnection?.();
    });
  }

  #travel(owner: EventOwner, arrive: () => void): boolean {
    const delayMs = this.#travelTimeMs(0);
    if (delayMs === Infinity) return false;
    this.#node.network.clock.schedule(new CallbackEvent(owner, 'signal', arrive), delayMs);
    return true;
  }

  #letWithheldArrive(): void {
    for (const arrival of this.#withheld.splice(0))
      this.#node.network.clock.schedule(arrival, this.#paths[0].link.sampleDelayMs());
  }

  #acknowledge(): void {
    const peer = this.#peer;
    const handler = peer === undefined ? undefined : peer.#handler;
    if (peer === undefined || handler?.onAcknowledged === undefined || this.#givenCount === 0) return;
    const count = this.#givenCount;
    this.#later(peer, () => handler.onAcknowledged?.(count));
  }

  /** Tells the other side that this one is gone, the way that it would find out. */
  #resetPeer(): void {
    const peer = this.#peer;
    if (peer === undefined || peer.isDown) return;
    const reason = this.#node.alive ? 'aborted' : 'lost';
    const reset = (): void => {
      peer.wasReset = true;
      peer.#end(reason);
    };
    if (this.#node.vanished || !this.#later(peer, reset))
      peer.#endAfter(this.#node.network.failureDetectionMs, reason);
  }

  /** Failure detection begins when the last path is cut, in one direction at least, and ends when one is healed. */
  #watchPaths(): void {
    const isCutOff = this.#paths.every((path) => path.in.isCut || path.out.isCut);
    if (this.#state === 'opening' || isCutOff === this.#isCutOff) return;
    this.#isCutOff = isCutOff;
    if (isCutOff) this.#endAfter(this.#node.network.failureDetectionMs, 'lost');
    else this.#timer?.cancel();
  }

  #endAfter(delayMs: number, reason: DownReason): void {
    this.#timer?.cancel();
    this.#timer = this.#node.network.clock.setTimer(
      delayMs,
      () => {
        this.#end(reason);
        this.#resetPeer();
      },
      this.#node,
    );
  }

  #end(reason: DownReason): void {
    const wasUp = this.#state !== 'opening';
    this.#leave();
    this.#notifyDown(wasUp ? reason : 'unreachable');
  }

  #notifyDown(reason: DownReason): void {
    this.#observe(reason);
    this.#handler?.onDown(reason);
  }

  #leave(): void {
    this.#state = 'down';
    this.#timer?.cancel();
    for (const { link } of this.#paths) link.users.delete(this);
    this.#node.users.delete(this);
    const peer = this.#peer;
    for (const { message } of this.#inbox.splice(0))
      if (message !== undefined && peer !== undefined) peer.#undeliverable(message);
    for (const message of this.#outbox.splice(0)) this.#undeliverable(message);
    this.#withheld = [];
    this.#onGone?.();
  }

  #undeliverable(message: M): void {
    const { address, network } = this.#node;
    network.observer?.onUndeliverable?.(address, this.#options.peerAddress, message);
  }

  #observe(what: 'connect' | 'accept' | 'up' | DownReason): void {
    this.#node.network.observer?.onConnection?.(what, this.remote, this.#node);
  }
}

/** A message on its way to one end of a connection, or news of the connection itself. */
class Arrival<M> extends ScheduledEvent {
  declare readonly target: VirtualChannel<M>;
  declare readonly message: M | undefined;
  declare readonly news: ((at: VirtualChannel<M>) => void) | undefined;

  constructor(
    owner: EventOwner,
    target: VirtualChannel<M>,
    message: M | undefined,
    news: Arrival<M>['news'],
  ) {
    super(owner);
    this.target = target;
    this.message = message;
    this.news = news;
  }

  override get kind(): string {
    return 'arrival';
  }

  override run(): void {
    this.target.arrive(this);
  }
}
