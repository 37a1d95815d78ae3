import { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { encodeControlFrame, maxHandshakeBytes } from '@rserpool/wire';
import type { HandshakeFrame } from '@rserpool/wire';
import { clearInterval, setInterval, setTimeout } from '../real-time.ts';
import { peerWithCertificate } from './tls-peer.ts';
import type { TlsPeer } from './tls-peer.ts';

/** 'client' is the side that has connected. */
export type Side = 'client' | 'server';

/** Takes one side of a TLS handshake over a stream, with the present certificates. A failure needs no report. */
export type Handshaker = (stream: Duplex, onSecure: (socket: TLSSocket) => void) => void;

/**
 * A peer whose authority is gone has 3 s to show another certificate, and waits up to 27 s for its turn before. Both are counted in
 * intervals, so that a blocked event loop does not blame the peer.
 */
const demand = { intervalMs: 250, answerIntervals: 12, queuedIntervals: 108 };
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
 * Lets the two sides of an open TLS connection show each other new certificates, so that the connection and all calls on it outlive the
 * authority that it began with. TLS 1.3 cannot renegotiate, so a whole handshake runs inside HANDSHAKE frames (docs/formats/tcp.md), and
 * OpenSSL judges it like any other.
 */
export class RepeatedHandshake {
  readonly #socket: TLSSocket;
  readonly #side: Side;
  readonly #handshaker: Handshaker;
  readonly #onShown: (peer: TlsPeer) => void;
  /** Whether the peer understands HANDSHAKE; undefined until its hello. */
  #isPossible: boolean | undefined;
  #startsWhenOpen = false;
  #round = 0;
  /** Carries the handshake of `#round`. */
  #stream: Duplex | undefined;
  #unwrittenBytes = 0;
  #demandTimer: NodeJS.Timeout | undefined;

  /** @param onShown the peer of this very connection has passed a handshake */
  constructor(socket: TLSSocket, side: Side, handshaker: Handshaker, onShown: (peer: TlsPeer) => void) {
    this.#socket = socket;
    this.#side = side;
    this.#handshaker = handshaker;
    this.#onShown = onShown;
    socket.once('close', () => {
      queued.delete(this.#start);
      this.stopWaiting();
      this.#stream?.destroy();
    });
  }

  /** Both hellos have been sent. */
  open(isPossible: boolean): void {
    this.#isPossible = isPossible;
    if (this.#startsWhenOpen) this.start();
  }

  /** Begins a handshake in its turn. If it fails, the connection stays as it is. */
  start(): void {
    queued.add(this.#start);
    pause ??= setTimeout(startNext, pauseMs).unref();
  }

  /** Begins a handshake. @param onMissing `stopWaiting` was not called in time, or the peer cannot repeat handshakes */
  demand(onMissing: () => void): void {
    this.start();
    let { answerIntervals, queuedIntervals } = demand;
    const count = (): void => {
      if (queued.has(this.#start) && queuedIntervals-- > 0) return;
      if (--answerIntervals === 0) onMissing();
    };
    if (this.#isPossible === false) onMissing();
    else this.#demandTimer ??= setInterval(count, demand.intervalMs).unref();
  }

  stopWaiting(): void {
    clearInterval(this.#demandTimer);
    this.#demandTimer = undefined;
  }

  receive({ round, data }: HandshakeFrame): void {
    if (data.length === 0) {
      if (this.#side === 'client') this.#start();
      return;
    }
    if (this.#side === 'server' && round !== this.#round) this.#begin(round);
    if (round === this.#round && this.#stream?.destroyed === false) this.#stream.push(data);
  }

  readonly #start = (): void => {
    this.#startsWhenOpen = this.#isPossible === undefined;
    if (this.#isPossible !== true) return;
    if (this.#side === 'client') this.#begin((this.#round + 1) & 0xffff);
    else this.#send(0, new Uint8Array(0));
  };

  /** A later round replaces an unfinished one, whose certificates may be outdated. */
  #begin(round: number): void {
    this.#stream?.destroy();
    this.#round = round;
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
      if (this.#stream === stream) this.#stream = undefined;
    });
    this.#handshaker(stream, (inner) => this.#bind(inner));
  }

  /**
   * Each side names the outer connection by its exported key (RFC 8446 section 7.5). Otherwise the holder of an old certificate could pass
   * on the handshake of somebody who has a new one.
   */
  #bind(inner: TLSSocket): void {
    inner.on('error', () => inner.destroy());
    if (!this.#socket.writable) return;
    const binding = this.#socket.exportKeyingMaterial(bindingBytes, bindingLabel, Buffer.alloc(0));
    const peer = peerWithCertificate(inner);
    inner.once('data', (named: Buffer) => {
      if (named.equals(binding)) this.#onShown(peer);
    });
    inner.end(binding);
  }

  /** The sender writes only whole frames, so these can go between them. */
  #send(round: number, data: Uint8Array): void {
    if (!this.#socket.writable || this.#unwrittenBytes > maxUnwrittenBytes) return;
    const frame = encodeControlFrame({ type: 'handshake', round, data });
    this.#unwrittenBytes += frame.length;
    this.#socket.write(frame, () => (this.#unwrittenBytes -= frame.length));
  }
}
