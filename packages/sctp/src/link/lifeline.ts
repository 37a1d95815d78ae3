/*
 * A lifeline is an idle TCP connection beside a UDP port, which the kernel ends when the port's process dies. Without it, a peer learns of the
 * death only from its next probe, or not at all: Linux sends another host six ICMP errors and then one per second, and DATA uses them up.
 */
import { connect, createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { performance, setImmediate } from '@rserpool/runtime';
import { machine } from './machine.ts';

/** Of a process, in each direction, because it also needs file descriptors for other things. Further peers rely on ICMP. */
const maxLifelines = 512;
const keepAliveDelayMs = 20_000;
/** A dying process may still accept a connection, and a full one ends them all. So this many in a row may last less than `briefMs`. */
const maxBriefConnections = 3;
const briefMs = 5_000;
const connectTimeoutMs = 1_500;

/** Of all links. */
const accepted = new Map<Socket, LifelineListener>();
/** By the address and UDP port of the peer. All links of a process share them. */
const held = new Map<string, Lifeline>();

/** Accepts the lifelines of one link. It listens at an address only when a peer has asked there. */
export class LifelineListener {
  readonly #servers = new Map<string, Server>();

  /** @param onPort is not called if the address has no listener yet and cannot get one now; the peer then asks again */
  portAt(host: string, onPort: (port: number) => void): void {
    const server = this.#servers.get(host) ?? createServer((socket) => this.#accept(socket));
    const tell = (): void => onPort((server.address() as AddressInfo).port);
    if (server.listening) tell();
    if (this.#servers.has(host)) return;
    this.#servers.set(host, server);
    server.on('error', () => server.listening || this.#servers.delete(host));
    // The number of the UDP port is not ours to take: the application may want it for TCP.
    server
      .unref()
      .listen({ host, port: 0, exclusive: true }, () => (this.#servers.has(host) ? tell() : server.close()));
  }

  close(): void {
    for (const server of this.#servers.values()) server.close();
    this.#servers.clear();
    for (const [socket, listener] of accepted) if (listener === this) socket.destroy();
  }

  #accept(socket: Socket): void {
    idle(socket).on('close', () => accepted.delete(socket));
    keepAlive(socket);
    if (accepted.size < maxLifelines) accepted.set(socket, this);
    else socket.destroy();
  }
}

interface Target {
  readonly localAddress: string;
  readonly host: string;
  readonly port: number;
}

interface LifelineEvents {
  /** The peer has closed a connection with a FIN. That alone says nothing: it may have too many lifelines. */
  readonly onEnd: () => void;
  /** The peer counts as gone. */
  readonly onRefused: () => void;
}

/**
 * The peer counts as gone if it closes the connection with a FIN, as the kernel does for a dead process, and its port then refuses the
 * next one. A refusal after a reset or a timeout shows nothing, because a new firewall rule causes just that.
 */
export class Lifeline {
  readonly #key: string;
  readonly #target: Target;
  readonly #events: LifelineEvents;
  #socket: Socket;
  #wasUp = false;
  /** When the last FIN came. A dying process may still reset a further connection before its port refuses one. */
  #closedByPeerAtMs = -Infinity;

  static isWanted(key: string): boolean {
    return !held.has(key) && held.size < maxLifelines;
  }

  static hold(key: string, target: Target, events: LifelineEvents): void {
    if (Lifeline.isWanted(key)) held.set(key, new Lifeline(key, target, events));
  }

  static drop(key: string): void {
    const known = held.get(key);
    held.delete(key);
    if (known !== undefined) known.#socket.destroy();
  }

  private constructor(key: string, target: Target, events: LifelineEvents) {
    this.#key = key;
    this.#target = target;
    this.#events = events;
    this.#socket = this.#connect(1);
  }

  #connect(tries: number): Socket {
    const startMs = performance.now();
    const socket = idle(connect(this.#target)).on('connect', () => {
      this.#wasUp = true;
      keepAlive(socket);
    });
    // Node stays alive for a connection that is being opened, which takes minutes if a firewall drops it.
    socket.setTimeout(connectTimeoutMs, () => setImmediate(() => socket.connecting && socket.destroy()));
    socket.on('end', () => {
      this.#closedByPeerAtMs = performance.now();
      this.#events.onEnd();
    });
    return socket.on('close', () => {
      if (held.get(this.#key) !== this) return;
      const error: NodeJS.ErrnoException | null = socket.errored;
      const isRefused = error?.code === 'ECONNREFUSED';
      const brief = performance.now() - startMs < briefMs ? tries : 0;
      if (this.#wasUp && !isRefused && brief < maxBriefConnections) this.#socket = this.#connect(brief + 1);
      else held.delete(this.#key);
      if (isRefused && startMs - this.#closedByPeerAtMs < briefMs) this.#events.onRefused();
    });
  }
}

/** TCP keep-alives find the lifelines of other machines that have vanished, and keep address translators from forgetting the rest. */
function keepAlive(socket: Socket): void {
  const { remoteAddress } = socket;
  if (remoteAddress !== undefined && !machine.isOwn(remoteAddress))
    socket.setKeepAlive(true, keepAliveDelayMs);
}

/** A lifeline carries no data, and keeps no process alive. */
function idle(socket: Socket): Socket {
  const end = (): void => void socket.destroy();
  return socket.on('error', end).on('data', end).on('end', end).unref();
}
