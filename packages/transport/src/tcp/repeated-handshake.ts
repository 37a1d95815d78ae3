import { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { clearInterval, performance, setInterval, setTimeout } from '@rserpool/runtime';
import { encodeControlFrame, maxHandshakeBytes } from '@rserpool/wire';
import type { HandshakeFrame } from '@rserpool/wire';
import { peerWithCertificate } from './tls-peer.ts';
import type { TlsPeer } from './tls-peer.ts';

/** 'client' is the side that has connected. */
export type Side = 'client' | 'server';

/** Takes one side of a TLS handshake over a stream, with the present certificates. A failure needs no report. */
export type Handshaker = (stream: Duplex, onSecure: (socket: TLSSocket) => void) => void;

/** Called when a round begins. @returns what to call if the peer of this very connection passes it */
type OnRound = () => (shown: TlsPeer) => void;

/** Every release offers this protocol, and TLS rejects a peer that offers only others. */
const protocol = 'rserpool-handshake/2';
export const innerOptions = { ALPNProtocols: [protocol], ALPNCallback: undefined };

/**
 * A peer has 30 s to pass a demanded handshake, since it may be busy, but only 3 s and four round trips once its certificate is due. Both
 * are counted in intervals, so that a blocked event loop does not blame the peer.
 */
const demand = { intervalMs: 250, intervals: 120, dueIntervals: 12 };
/** Further rounds that a peer begins or asks for are ignored, since each costs far more than its frame. */
const maxRoundsPerSecond = 5;
/** A peer that asks for handshakes and does not read gets no more. */
const maxUnwrittenBytes = 256 * 1024;
const bindingLabel = 'EXPORTER-rserpool-handshake';
const bindingBytes = 32;
/** Between the handshakes that a process begins. Each pause starts after the last one's work, so thousands of them do not stall calls. */
const pauseMs = 5;

/** Each begins a handshake. */
const queued = new Set<() => void>();
let pause: NodeJS.Timeout | undefined;

function startNext(): void {
  const [next] = queued;
  pause = undefined;
  if (next === undefined) return;
  queued.delete(next);
  next();
  pause = setTimeout(startNext, pauseMs).unref();
}

/**
 * Lets the two sides of an open TLS connection show each other new certificates, so that calls that cannot move to another connection
 * outlive the authority that it began with. TLS 1.3 cannot renegotiate, so a whole handshake runs inside HANDSHAKE frames
 * (docs/reference/formats/tcp.md), and OpenSSL judges it like any other.
 */
export class RepeatedHandshake {
  /** Before TLS 1.3, two connections can be made to export the same key (RFC 7627). Deno exports none. */
  readonly isOffered: boolean;
  readonly #socket: TLSSocket;
  readonly #side: Side;
  readonly #handshaker: Handshaker;
  readonly #onRound: OnRound;
  /** Whether both sides offer HANDSHAKE; undefined until the peer's hello. */
  #isPossible: boolean | undefined;
  #startsWhenOpen = false;
  #round = 0;
  /** Carries the handshake of `#round`. */
  #stream: Duplex | undefined;
  #unwrittenBytes = 0;
  #asked = { second: 0, rounds: 0 };
  /** The last round has ended, or the client has begun it: a client that refuses this side falls silent. */
  #isDue = false;
  #demandTimer: NodeJS.Timeout | undefined;

  constructor(socket: TLSSocket, side: Side, handshaker: Handshaker, onRound: OnRound) {
    this.isOffered = socket.getProtocol() === 'TLSv1.3' && 'exportKeyingMaterial' in socket;
    this.#socket = socket;
    this.#side = side;
    this.#handshaker = handshaker;
    this.#onRound = onRound;
    socket.once('close', () => {
      queued.delete(this.#start);
      this.stopWaiting();
      this.#stream?.destroy();
    });
  }

  /** Both hellos have been sent. */
  open(isOfferedByPeer: boolean): void {
    this.#isPossible = this.isOffered && isOfferedByPeer;
    if (this.#startsWhenOpen) this.start();
  }

  /** Begins a handshake in its turn. If it fails, the connection stays as it is. */
  start(): void {
    queued.add(this.#start);
    pause ??= setTimeout(startNext, pauseMs).unref();
  }

  /** Begins a handshake. @param onMissing `stopWaiting` was not called in time, or the peer cannot repeat handshakes */
  demand(onMissing: () => void, roundTripMs = 0): void {
    this.start();
    let { intervals } = demand;
    let dueIntervals = demand.dueIntervals + Math.floor((4 * roundTripMs) / demand.intervalMs);
    const count = (): void => {
      const isDue = this.#isPossible === false || (this.#isDue && !queued.has(this.#start));
      if (--intervals === 0 || (isDue && --dueIntervals === 0)) onMissing();
    };
    if (this.#isPossible === false) onMissing();
    else this.#demandTimer ??= setInterval(count, demand.intervalMs).unref();
  }

  stopWaiting(): void {
    clearInterval(this.#demandTimer);
    this.#demandTimer = undefined;
  }

  receive({ round, data }: HandshakeFrame): void {
    if (this.#isPossible !== true) return;
    if (data.length === 0) {
      if (this.#side === 'client' && this.#mayAsk()) this.#start();
      return;
    }
    if (this.#side === 'server' && round !== this.#round && this.#mayAsk()) this.#begin(round);
    if (round === this.#round && this.#stream?.destroyed === false) this.#stream.push(data);
  }

  #mayAsk(): boolean {
    const second = Math.floor(performance.now() / 1_000);
    if (second !== this.#asked.second) this.#asked = { second, rounds: 0 };
    return ++this.#asked.rounds <= maxRoundsPerSecond;
  }

  readonly #start = (): void => {
    this.#isDue = false;
    this.#startsWhenOpen = this.#isPossible === undefined;
    if (this.#isPossible !== true) return;
    if (this.#side === 'client') this.#begin((this.#round + 1) & 0xffff);
    else this.#send(0, new Uint8Array(0));
  };

  /** A later round replaces an unfinished one, whose certificates may be outdated. */
  #begin(round: number): void {
    this.#stream?.destroy();
    this.#round = round;
    this.#isDue = this.#side === 'server';
    queued.delete(this.#start); // this round shows the present certificates of both sides
    const stream = new Duplex({
      read: () => undefined,
      write: (chunk: Uint8Array, _, onWritten) => {
        for (let at = 0; at < chunk.length; at += maxHandshakeBytes)
          this.#send(round, chunk.subarray(at, at + maxHandshakeBytes));
        onWritten();
      },
    });
    this.#stream = stream;
    stream.once('close', () => {
      if (this.#stream !== stream) return;
      this.#stream = undefined;
      this.#isDue = true;
    });
    const onShown = this.#onRound();
    this.#handshaker(stream, (inner) => this.#bind(inner, onShown));
  }

  /**
   * Each side names the outer connection by its exported key (RFC 8446 section 7.5). Otherwise the holder of an old certificate could pass
   * on the handshake of somebody who has a new one. An echo must not pass either, so each side has its own label.
   */
  #bind(inner: TLSSocket, onShown: ReturnType<OnRound>): void {
    inner.on('error', () => inner.destroy()).once('end', () => inner.end());
    if (!this.#socket.writable) return;
    const bindingOf = (side: Side): Buffer =>
      this.#socket.exportKeyingMaterial(bindingBytes, `${bindingLabel}-${side}`, Buffer.alloc(0));
    const [own, expected] = [bindingOf(this.#side), bindingOf(this.#side === 'client' ? 'server' : 'client')];
    const peer = peerWithCertificate(inner);
    inner.once('data', (named: Buffer) => {
      if (named.equals(expected)) onShown(peer);
    });
    inner.end(own);
  }

  /** The sender writes only whole frames, so these can go between them. */
  #send(round: number, data: Uint8Array): void {
    if (!this.#socket.writable || this.#unwrittenBytes > maxUnwrittenBytes) return;
    const frame = encodeControlFrame({ type: 'handshake', round, data });
    this.#unwrittenBytes += frame.length;
    this.#socket.write(frame, () => (this.#unwrittenBytes -= frame.length));
  }
}
