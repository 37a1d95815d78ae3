import type { Socket } from 'node:dgram';
import { clearTimeout, performance, setTimeout } from '@rserpool/runtime';
import { releasePacket } from '../packet/packet-writer.ts';
import type { PathAddress } from '../port/packet-link.ts';
import { connectedSocket, isRefusal } from './connected-socket.ts';
import { Lifeline } from './lifeline.ts';
import { lifelineNote, lifelinePortOf, noteOf, packetOfNote, readUint16 } from './link-note.ts';
import { reportsRefusalsAt, testRefusalsAt } from './local-refusals.ts';
import { machine } from './machine.ts';
import { keyOf, refusals } from './refusals.ts';

/**
 * The most sockets that watch peers, because the process also needs file descriptors for other things. For one more, the least recently used one
 * is closed until its next probe.
 */
const maxSockets = 256;
/** The pauses between the probes that follow a closed lifeline. */
const pausesAfterLifelineMs = [1, 2, 4, 8];

/** The peers of all links, since each client of a pool has a link of its own. */
const allPeers = new Set<WatchedPeer>();
/** The same, by their keys. */
const peersByKey = new Map<string, Set<WatchedPeer>>();
/** Peers of all links that have an open socket, the most recently used one last. */
const peersWithSocket = new Set<WatchedPeer>();

/** The two independent signs of a dead process. A firewall can cause the first alone, and a TCP proxy that restarts the second. */
type SignOfDeath = 'probe-refused' | 'lifeline-closed';

/** Has an association with the peer. */
export interface Watcher {
  /** Called when the peer first seems to have died. */
  readonly onRefused: (roundTripMs?: number) => void;
  /** Called when both signs are there. */
  readonly onConfirmed: (() => void) | undefined;
  readonly isIdle: () => boolean;
}

interface PeerOwner {
  /** Sends a probe at once. */
  readonly probe: () => void;
  /** Whether the peer is another link of this process. It then cannot die alone, and needs no lifeline. */
  readonly isThisProcess: () => boolean;
}

/** A peer's process, with any number of associations. */
export class WatchedPeer {
  /** The number of peers of all links. */
  static get count(): number {
    return allPeers.size;
  }

  readonly key: string;
  readonly madeAtMs = performance.now();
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
  readonly #owner: PeerOwner;
  #socket: Socket | undefined;
  /** Those since the last answered probe. */
  readonly #signsOfDeath = new Set<SignOfDeath>();
  /** Undefined before the first answer. */
  #roundTripMs: number | undefined;
  #leastRoundTripMs: number | undefined;
  #answersWithoutLifeline = 0;

  constructor(localAddress: string, { address, udpPort }: PathAddress, owner: PeerOwner) {
    const remote = { address, udpPort }; // a path's own may change
    this.key = keyOf(remote);
    this.localAddress = localAddress;
    this.#remote = remote;
    this.#owner = owner;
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
    const packet = packetOfNote(probe);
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

  /** Tells the peers of all links that have this key. */
  static #report(key: string, sign: SignOfDeath): void {
    for (const peer of [...(peersByKey.get(key) ?? [])]) peer.#onSignOfDeath(sign);
  }

  /**
   * Probes once for all links, and again after each pause, until the port refuses. The kernel closes a dead process's sockets one by one, so its
   * UDP port can outlast its lifeline by some milliseconds. Only a refused probe costs one of the host's few ICMP errors.
   */
  static #probeUntilRefused(key: string, [pauseMs, ...laterPausesMs]: readonly number[]): void {
    const [peer] = peersByKey.get(key) ?? [];
    if (peer === undefined || peer.#signsOfDeath.has('probe-refused')) return;
    peer.#owner.probe();
    if (pauseMs !== undefined)
      setTimeout(() => WatchedPeer.#probeUntilRefused(key, laterPausesMs), pauseMs).unref();
  }

  /** Where this machine reports its own refusals, every probe of a dead local process is refused, so a lifeline alone means nothing. */
  get #isSuspect(): boolean {
    if (this.#signsOfDeath.has('probe-refused')) return true;
    const { address } = this.#remote;
    const wouldBeRefused = machine.isOwn(address) && reportsRefusalsAt(address);
    return this.#signsOfDeath.has('lifeline-closed') && !wouldBeRefused;
  }

  #onSignOfDeath(sign: SignOfDeath): void {
    const wasSuspect = this.#isSuspect;
    const isNews = !this.#signsOfDeath.has(sign);
    this.#signsOfDeath.add(sign);
    if (!this.#isSuspect) return;
    this.isAnswering = false;
    if (sign === 'lifeline-closed') refusals.noteLifelineClosed(this.key);
    else refusals.noteRefused(this.key);
    for (const onRefused of [...this.callers]) onRefused();
    if (!isNews) return;
    // Load stretches the last round trip. A peer needs that much time to answer only after an ICMP message from the network, which anybody can send.
    const isForgeable = sign === 'probe-refused' && !machine.isOwn(this.#remote.address);
    const roundTripMs = (isForgeable ? undefined : this.#leastRoundTripMs) ?? this.#roundTripMs;
    for (const watcher of [...this.watchers]) {
      if (!wasSuspect) watcher.onRefused(roundTripMs);
      if (this.#signsOfDeath.size > 1) watcher.onConfirmed?.();
    }
  }

  /** Asks ever more rarely, since clients offer no lifeline, and a firewall may block it. */
  #askForLifeline(socket: Socket): void {
    if (!Lifeline.isWanted(this.key) || !Number.isInteger(Math.log2(++this.#answersWithoutLifeline))) return;
    if (!this.#owner.isThisProcess()) socket.send(lifelineNote(0), (error) => error && this.#failed(error));
  }

  #holdLifeline(port: number): void {
    const { key, localAddress } = this;
    if (machine.isOwn(this.#remote.address)) testRefusalsAt(this.#remote.address);
    Lifeline.hold(
      key,
      { localAddress, host: this.#remote.address, port },
      {
        // The probe must leave before DATA has used up the ICMP errors of the peer's host.
        onEnd: () => WatchedPeer.#probeUntilRefused(key, []),
        onRefused: () => {
          WatchedPeer.#probeUntilRefused(key, pausesAfterLifelineMs);
          WatchedPeer.#report(key, 'lifeline-closed');
        },
      },
    );
  }

  #open(): Socket | undefined {
    const socket = connectedSocket(this.localAddress, this.#remote, (error) => this.#failed(error));
    return socket?.on('message', (datagram) => {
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
      this.#signsOfDeath.clear();
      this.unanswered = 0;
      refusals.noteAnswered(this.key);
      this.#askForLifeline(socket);
    });
  }

  #close(): void {
    this.#socket?.close();
    this.#socket = undefined;
    peersWithSocket.delete(this);
  }

  /** Other errors concern this machine or the route, so the next probe gets a new socket. */
  #failed(error: Error): void {
    if (isRefusal(error)) WatchedPeer.#report(this.key, 'probe-refused');
    else this.#close();
  }
}
