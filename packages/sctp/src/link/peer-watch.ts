import { AsyncContext, clearTimeout, performance, setTimeout } from '@rserpool/runtime';
import type { PathAddress, ProcessWatch } from '../port/packet-link.ts';
import { noteOf, packetOfNote, readUint16, uint16s } from './link-note.ts';
import { machine } from './machine.ts';
import { keyOf, refusals } from './refusals.ts';
import { WatchedPeer } from './watched-peer.ts';
import type { Watcher } from './watched-peer.ts';

/** Time between two probes of a peer while a link has at most {@link peersAtFullPace} peers. It doubles whenever their number does. */
const shortestIntervalMs = 250;
const longestIntervalMs = 32_000;
const peersAtFullPace = 125;
/** The same for a peer that nobody waits for, but the peers of all links count. Probes are nearly all that such a peer costs. */
const idlePeersAtFullPace = 8;
/** An idle peer that has sent no data for this time is quiet, and gets probes at most this often, however few peers there are. */
const quiet = { afterMs: 30_000, intervalMs: 16_000 };
/** While data is sent to a peer that sends none, it gets a probe this much more often. */
const paceWithData = 8;
/** Data of the peer shows for this long that it is alive, and a probe waits as long for the answer that would make it needless. */
const answerMs = 5;
const firstProbeAfterMs = 10;

/** Size of a probe: the UDP port of the sender's link, and its interval in milliseconds. */
const probeBytes = 4;

/** The watches of all open links of this process. */
const openWatches = new Set<PeerWatch>();

/**
 * Detects at once that a peer's process has died while its machine is still running. The machine then refuses packets to the unused port (ICMP
 * port unreachable). The system reports this only to connected sockets, which SCTP does not use, so every peer regularly gets a tiny probe from
 * a connected socket.
 *
 * - We report the first refusal, and others only after an answered probe, because some firewalls refuse all probes.
 * - One probe serves both sides: the receiver postpones its own. Each side announces how often it wants to get probes, so that thousands of
 *   peers do not keep a process busy.
 * - Between machines, refusals are scarce. So one serves all links of the process.
 * - A lifeline (lifeline.ts) reports a death without the wait for the next probe, and without ICMP.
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
    openWatches.add(this);
  }

  /**
   * Watches the process at an address and UDP port.
   * @param localAddress source address of the probes: that of the association's packets, so that firewalls treat them alike
   * @param onRefused this is only a hint, because ICMP can be forged
   * @param isIdle whether nobody waits for the peer at present
   * @param onConfirmed called after `onRefused` once both the UDP port and the lifeline say that the process has gone
   */
  watch(
    localAddress: string,
    remote: PathAddress,
    onRefused: Watcher['onRefused'],
    isIdle = () => false,
    onConfirmed?: () => void,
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
      end: this.#listen(peer, peer.watchers, { onRefused, isIdle, onConfirmed }),
    };
  }

  /**
   * Asks whether a process has the port, for an endpoint that opens an association. All callers of the same peer share the probes.
   * @param onRefused called at once if a refusal is known; this is only a hint
   * @returns stops listening for the answer
   */
  probe(localAddress: string, remote: PathAddress, onRefused: () => void): () => void {
    if (refusals.isRefused(keyOf(remote))) {
      const timer = setTimeout(onRefused, 0);
      return () => clearTimeout(timer);
    }
    const peer = this.#peerAt(localAddress, remote);
    const isLate = performance.now() - peer.sentAtMs > shortestIntervalMs;
    if (isLate && refusals.hasAny)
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
    }
    return packetOfNote(uint16s(this.#intervalMs));
  }

  close(): void {
    for (const peer of this.#peers.values()) peer.end();
    this.#peers.clear();
    openWatches.delete(this);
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
    const peer = this.#peers.get(keyOf(remote)) ?? this.#addPeer(localAddress, remote);
    peer.localAddress = localAddress; // this machine may have moved
    return peer;
  }

  #addPeer(localAddress: string, remote: PathAddress): WatchedPeer {
    const { address, udpPort } = remote;
    const peer: WatchedPeer = new WatchedPeer(localAddress, remote, {
      probe: () => this.#probe(peer),
      isThisProcess: () =>
        machine.isOwn(address) && [...openWatches].some((watch) => watch.#udpPort === udpPort),
    });
    this.#peers.set(peer.key, peer);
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
    const restMs = mayRest ? idleIntervalMsOf(peer) - this.#intervalOf(peer) : 0;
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

function idleIntervalMsOf({ madeAtMs, heardAtMs }: WatchedPeer): number {
  const isQuiet = performance.now() - Math.max(madeAtMs, heardAtMs) >= quiet.afterMs;
  return Math.max(intervalMsAt(WatchedPeer.count / idlePeersAtFullPace), isQuiet ? quiet.intervalMs : 0);
}

/** @param load the number of peers, as a multiple of those that get the full pace */
function intervalMsAt(load: number): number {
  const doublings = Math.max(0, Math.ceil(Math.log2(load)));
  return Math.min(shortestIntervalMs * 2 ** doublings, longestIntervalMs);
}
