import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import { releasePacket } from '../packet/packet-writer.ts';
import type { PathAddress, ProcessWatch } from '../port/packet-link.ts';
import { AsyncContext } from './async-context.ts';
import { Lifeline } from './lifeline.ts';
import { isBareNote, lifelineNote, lifelinePortOf, noteOf, packetOfNote } from './link-note.ts';
import { machine } from './machine.ts';
import { clearTimeout, performance, setTimeout } from './real-time.ts';
import { RefusedPorts } from './refused-ports.ts';

/** Time between two probes of a peer while a link has at most {@link peersAtFullPace} peers. It doubles whenever their number does. */
const shortestIntervalMs = 250;
const longestIntervalMs = 32_000;
const peersAtFullPace = 125;
/** The same for a peer that nobody waits for, but the peers of all links count. Probes are nearly all that such a peer costs. */
const idlePeersAtFullPace = 8;
/** While data is sent to a peer that sends none, it gets a probe this much more often. */
const paceWithData = 8;
/** Data of the peer shows for this long that it is alive, and a probe waits as long for the answer that would make it needless. */
const answerMs = 5;
const firstProbeAfterMs = 10;
/**
 * The most sockets that watch peers, because the process also needs file descriptors for other things. For one more, the least recently used one
 * is closed until its next probe.
 */
const maxSockets = 256;

/** Size of a probe: the UDP port of the sender's link, and its interval in milliseconds. */
const probeBytes = 4;

/**
 * Detects at once that a peer's process has died while its machine is still running. The machine then refuses packets to the unused port (ICMP
 * port unreachable). The system reports this only to connected sockets, which SCTP does not use, so every peer regularly gets a tiny probe from
 * a connected socket.
 *
 * - We report the first refusal, and others only after an answered probe, because some firewalls refuse all probes.
 * - One probe serves both sides: the receiver postpones its own. Each side announces how often it wants to get probes, so that thousands of
 *   peers do not keep a process busy.
 * - Between machines, refusals are scarce. So one serves all links of the process, and a {@link Lifeline} stands in for them.
 */
export class PeerWatch {
  readonly #udpPort: number;
  readonly #peers = new Map<string, WatchedPeer>();
  readonly #context = AsyncContext.capture();
  /** Endpoints that are opening an association. */
  #calls = 0;

  /** @param udpPort of the link, by which the peer recognizes the sender of a probe */
  constructor(udpPort: number) {
    this.#udpPort = udpPort;
  }

  /**
   * Watches the process at an address and UDP port.
   * @param localAddress source address of the probes: that of the association's packets, so that firewalls treat them alike
   * @param onRefused this is only a hint, because ICMP can be forged
   * @param isIdle whether nobody waits for the peer at present
   */
  watch(
    localAddress: string,
    remote: PathAddress,
    onRefused: Watcher['onRefused'],
    isIdle = () => false,
  ): ProcessWatch {
    const peer = this.#peerAt(localAddress, remote);
    // The first probe is sent soon, but if thousands of peers connect at once, their probes are spread.
    if (peer.isAlone)
      this.#probeIn(peer, firstProbeAfterMs + Math.random() * (this.#intervalMs - shortestIntervalMs));
    else this.#use(peer);
    return {
      ask: () => this.#ask(peer),
      heard: () => {
        this.#use(peer);
        peer.heardAtMs = performance.now();
        clearTimeout(peer.doubt);
        peer.doubt = undefined;
      },
      end: this.#listen(peer, peer.watchers, { onRefused, isIdle }),
    };
  }

  /**
   * Asks whether a process has the port, for an endpoint that opens an association. All callers of the same peer share the probes.
   * @param onRefused called at once if a refusal is known; this is only a hint
   * @returns stops listening for the answer
   */
  probe(localAddress: string, remote: PathAddress, onRefused: () => void): () => void {
    if (refusedPorts.has(keyOf(remote))) {
      const timer = setTimeout(onRefused, 0);
      return () => clearTimeout(timer);
    }
    const peer = this.#peerAt(localAddress, remote);
    const isLate = performance.now() - peer.sentAtMs > shortestIntervalMs;
    if (isLate && !refusedPorts.isEmpty)
      this.#probe(peer); // before the INIT: the machine may refuse both, but report only the first
    else if (peer.isAlone || (isLate && peer.callers.size === 0))
      this.#probeIn(peer, firstProbeAfterMs + this.#calls); // most peers answer before, and thousands of peers get more time
    this.#calls += 1;
    return this.#listen(
      peer,
      peer.callers,
      () => onRefused(),
      () => (this.#calls -= 1),
    );
  }

  /** @returns the answer to a peer's probe; undefined for anything else */
  answer(packet: Uint8Array, { address }: PathAddress): Uint8Array | undefined {
    const probe = noteOf(packet);
    if (probe?.length !== probeBytes) return undefined;
    const peer = this.#peers.get(keyOf({ address, udpPort: readUint16(probe, 0) }));
    if (peer !== undefined) {
      peer.intervalMs = readUint16(probe, 2);
      peer.askedAtMs = performance.now();
      // It asks, so it is alive. The time varies, because otherwise both sides would always ask at the same moment.
      if (peer.isAnswering) this.#probeLater(peer, this.#intervalOf(peer) * (1.1 + 0.3 * Math.random()));
      if (peer.needsBareNotes !== isBareNote(packet)) this.#probeIn(peer, 0);
      peer.needsBareNotes = isBareNote(packet);
    }
    const answer = uint16s(this.#intervalMs);
    return isBareNote(packet) ? answer : packetOfNote(answer);
  }

  close(): void {
    for (const peer of this.#peers.values()) peer.end();
    this.#peers.clear();
  }

  #ask(peer: WatchedPeer): void {
    this.#use(peer);
    const nowMs = performance.now();
    if (nowMs - peer.heardAtMs < answerMs || peer.doubt !== undefined || !peer.isAnswering) return;
    const dueAtMs = Math.max(peer.sentAtMs, peer.askedAtMs) + this.#intervalOf(peer) / paceWithData;
    peer.doubt = this.#setTimer(Math.max(answerMs, Math.ceil(dueAtMs - nowMs)), () => this.#probe(peer));
  }

  /** Data passes, so somebody may wait for the peer again. Most calls are over before that costs a probe. */
  #use(peer: WatchedPeer): void {
    if (!peer.isResting) return;
    const intervalMs = this.#intervalOf(peer);
    const look = (): void => (peer.isIdle ? this.#probeLater(peer, intervalMs) : this.#probe(peer));
    this.#probeIn(peer, intervalMs, look);
  }

  #peerAt(localAddress: string, remote: PathAddress): WatchedPeer {
    const key = keyOf(remote);
    let peer = this.#peers.get(key);
    if (peer === undefined) {
      peer = new WatchedPeer(localAddress, remote);
      this.#peers.set(key, peer);
    }
    peer.localAddress = localAddress; // this machine may have moved
    return peer;
  }

  /** @returns a function that ends it, and may be called more than once */
  #listen<Listener>(
    peer: WatchedPeer,
    listeners: Set<Listener>,
    listener: Listener,
    onEnd?: () => void,
  ): () => void {
    listeners.add(listener);
    return () => {
      if (!listeners.delete(listener)) return;
      onEnd?.();
      if (!peer.isAlone) return;
      this.#peers.delete(peer.key);
      peer.end();
    };
  }

  /** How often this link can exchange probes with each of its peers. */
  get #intervalMs(): number {
    return intervalMsAt(this.#peers.size / peersAtFullPace);
  }

  #intervalOf(peer: WatchedPeer): number {
    return Math.max(this.#intervalMs, peer.intervalMs);
  }

  /** Like `#probeIn`, but an idle peer waits longer. That is not announced, since data may come at any time. */
  #probeLater(peer: WatchedPeer, delayMs: number): void {
    const mayRest = peer.isAnswering && peer.isIdle;
    const restMs = mayRest ? intervalMsAt(allPeers.size / idlePeersAtFullPace) - this.#intervalOf(peer) : 0;
    this.#probeIn(peer, delayMs + Math.max(0, restMs));
    peer.isResting = restMs > 0;
  }

  #probeIn(peer: WatchedPeer, delayMs: number, probe = () => this.#probe(peer)): void {
    clearTimeout(peer.timer);
    peer.isResting = false;
    peer.timer = this.#setTimer(delayMs, probe);
  }

  /** Each probe schedules the next one, so the timers use the link's async context, and not that of the request that sent data. */
  #setTimer(delayMs: number, onExpiry: () => void): NodeJS.Timeout {
    return this.#context.run(() => setTimeout(onExpiry, delayMs).unref());
  }

  #probe(peer: WatchedPeer): void {
    clearTimeout(peer.doubt);
    peer.doubt = undefined;
    peer.send(uint16s(this.#udpPort, this.#intervalMs));
    // Other SCTP stacks never answer, and some firewalls block the answers.
    const patience = peer.isAnswering ? 1 : 2 ** peer.unanswered;
    this.#probeLater(peer, Math.min(this.#intervalOf(peer) * patience, longestIntervalMs));
  }
}

/** Of all links, since each client of a pool has a link of its own. */
const allPeers = new Set<WatchedPeer>();
/** The same, by their keys. */
const peersByKey = new Map<string, Set<WatchedPeer>>();

/** @param isCertain it is no ICMP message from the network, which anybody can send */
function tellRefusal(key: string, isCertain: boolean): void {
  refusedPorts.add(key);
  for (const peer of [...(peersByKey.get(key) ?? [])]) peer.onRefused(isCertain);
}

/** @param load the number of peers, as a multiple of those that get the full pace */
function intervalMsAt(load: number): number {
  const doublings = Math.max(0, Math.ceil(Math.log2(load)));
  return Math.min(shortestIntervalMs * 2 ** doublings, longestIntervalMs);
}

/** Peers of all links that have an open socket, the most recently used one last. */
const peersWithSocket = new Set<WatchedPeer>();

/** Of all links. */
const refusedPorts = new RefusedPorts();
/** Those of them whose lifelines have ended. */
const deadPorts = new RefusedPorts();

/** Whether a process on another machine has had this port until a moment ago. */
export function hasJustDied(remote: PathAddress): boolean {
  return deadPorts.has(keyOf(remote));
}

interface Watcher {
  readonly onRefused: (roundTripMs?: number) => void;
  readonly isIdle: () => boolean;
}

/** A peer's process, with any number of associations. */
class WatchedPeer {
  readonly key: string;
  /** Called once when the peer has gone, for those with an association. */
  readonly watchers = new Set<Watcher>();
  /** Called for every refusal, for those that open an association. */
  readonly callers = new Set<() => void>();
  timer: NodeJS.Timeout | undefined;
  /** Sends a probe, unless the peer answers data with data before. */
  doubt: NodeJS.Timeout | undefined;
  /** The interval that the peer announces. */
  intervalMs = 0;
  /** A probe was answered, and none refused since. */
  isAnswering = false;
  unanswered = 0;
  /** Its own probes are bare. */
  needsBareNotes = false;
  /** When it got the last probe, and when its own last one came. */
  sentAtMs = -Infinity;
  askedAtMs = -Infinity;
  /** When its last data came. */
  heardAtMs = -Infinity;
  /** Its timer waits longer, because it was idle. */
  isResting = false;
  /** Of its next socket. */
  localAddress: string;
  readonly #remote: PathAddress;
  #socket: Socket | undefined;
  #isRefused = false;
  /** Undefined before the first answer. */
  #roundTripMs: number | undefined;
  #leastRoundTripMs: number | undefined;
  #answersWithoutLifeline = 0;

  constructor(localAddress: string, { address, udpPort }: PathAddress) {
    const remote = { address, udpPort }; // a path's own may change
    this.key = keyOf(remote);
    this.localAddress = localAddress;
    this.#remote = remote;
    allPeers.add(this);
    peersByKey.set(this.key, (peersByKey.get(this.key) ?? new Set<WatchedPeer>()).add(this));
  }

  /** Whether it has no listeners. */
  get isAlone(): boolean {
    return this.watchers.size + this.callers.size === 0;
  }

  get isIdle(): boolean {
    for (const { isIdle } of this.watchers) if (!isIdle()) return false;
    return this.callers.size === 0;
  }

  send(probe: Uint8Array): void {
    const socket = (this.#socket ??= this.#open());
    if (socket === undefined) return;
    peersWithSocket.delete(this);
    peersWithSocket.add(this);
    for (const idlest of peersWithSocket) {
      if (peersWithSocket.size <= maxSockets) break;
      idlest.#close();
    }
    this.unanswered += 1;
    this.sentAtMs = performance.now();
    const packet = this.needsBareNotes ? probe : packetOfNote(probe);
    socket.send(packet, (error) => {
      releasePacket(packet);
      if (error !== null) this.#failed(error);
    });
  }

  end(): void {
    clearTimeout(this.timer);
    clearTimeout(this.doubt);
    allPeers.delete(this);
    this.#close();
    const equals = peersByKey.get(this.key);
    if (equals?.delete(this) !== true || equals.size > 0) return;
    peersByKey.delete(this.key);
    Lifeline.drop(this.key);
  }

  /** Load stretches the last round trip. Only a peer that may be alive needs that much time to answer. */
  onRefused(isCertain: boolean): void {
    this.isAnswering = false;
    const isNews = !this.#isRefused;
    this.#isRefused = true;
    const roundTripMs = (isCertain ? this.#leastRoundTripMs : undefined) ?? this.#roundTripMs;
    for (const onRefused of [...this.callers]) onRefused();
    if (isNews) for (const { onRefused } of [...this.watchers]) onRefused(roundTripMs);
  }

  /** Ever more rarely, since clients and earlier releases offer none, and a firewall may block it. Deno hears no ICMP, even on its own machine. */
  #askForLifeline(socket: Socket): void {
    if (!Lifeline.isWanted(this.key) || !Number.isInteger(Math.log2(++this.#answersWithoutLifeline))) return;
    if (!machine.isOwn(this.#remote.address) || 'deno' in process.versions)
      socket.send(lifelineNote(0), (error) => error && this.#failed(error));
  }

  #holdLifeline(port: number): void {
    const { key, localAddress } = this;
    Lifeline.hold(key, { localAddress, host: this.#remote.address, port }, () => {
      deadPorts.add(key);
      tellRefusal(key, true);
    });
  }

  /** @returns undefined if the process has no file descriptor left, or the machine does not have the address */
  #open(): Socket | undefined {
    const isIpv6 = this.#remote.address.includes(':');
    const socket = createSocket({
      type: isIpv6 ? 'udp6' : 'udp4',
      // Without the detour through DNS, Node binds and connects before it returns.
      lookup: (host, _options, found) => found(null, host, isIpv6 ? 6 : 4),
    });
    socket.on('error', (error) => this.#failed(error));
    socket.on('message', (datagram) => {
      const answer = noteOf(datagram);
      const port = lifelinePortOf(answer) ?? 0;
      if (port > 0 && this.#answersWithoutLifeline > 0) this.#holdLifeline(port);
      if (answer?.length !== 2) return;
      this.intervalMs = readUint16(answer, 0);
      this.#roundTripMs = performance.now() - this.sentAtMs;
      // With several probes on their way, the answer may be that of an earlier one.
      if (this.unanswered === 1)
        this.#leastRoundTripMs = Math.min(this.#leastRoundTripMs ?? Infinity, this.#roundTripMs);
      this.isAnswering = true;
      this.#isRefused = false;
      this.unanswered = 0;
      refusedPorts.delete(this.key);
      deadPorts.delete(this.key);
      this.#askForLifeline(socket);
    });
    socket.bind({ address: this.localAddress, port: 0, exclusive: true });
    socket.connect(this.#remote.udpPort, this.#remote.address);
    try {
      socket.remoteAddress();
      return socket.unref();
    } catch {
      socket.close();
      return undefined;
    }
  }

  #close(): void {
    this.#socket?.close();
    this.#socket = undefined;
    peersWithSocket.delete(this);
  }

  /** Other errors concern this machine or the route, so the next probe gets a new socket. */
  #failed(error: Error): void {
    if ('code' in error && error.code === 'ECONNREFUSED')
      tellRefusal(this.key, machine.isOwn(this.#remote.address));
    else this.#close();
  }
}

function keyOf({ address, udpPort }: PathAddress): string {
  return `${address} ${udpPort}`;
}

function readUint16(bytes: Uint8Array, offset: number): number {
  return ((bytes[offset] ?? 0) << 8) | (bytes[offset + 1] ?? 0);
}

function uint16s(...values: number[]): Uint8Array {
  const bytes = new Uint8Array(2 * values.length);
  for (const [index, value] of values.entries()) bytes.set([value >> 8, value & 0xff], 2 * index);
  return bytes;
}
