import type { Socket } from 'node:net';
import { clearTimeout, performance, setImmediate, setTimeout } from '@rserpool/runtime';

/** Handshakes that begin in one turn of the event loop. The next turn finishes those whose peers have answered. */
const handshakesPerTurn = 4;
/**
 * Node accepts one connection in each turn, and every client that has got in makes turns longer. So while more connections come, the first
 * handshakes of a crowd wait for up to this time. That is well within the time for which clients wait.
 */
const maxAcceptingMs = 4_000;
/** A waiting connection is no longer read beyond this, which is more than any ClientHello needs. */
const maxWaitingBytes = 32_768;

interface HandshakeQueueOptions {
  /** Takes a connection through its handshake, with the handshake's own time limit. */
  readonly begin: (connection: Socket) => void;
  readonly silenceLimitMs: number;
  /** The peer has sent nothing within that limit. The connection is closed afterwards. */
  readonly onSilent: (connection: Socket) => void;
}

/**
 * Limits the TLS handshakes that compete for the CPU. If a crowd of them ran together, all would run out of time, and come back.
 *
 * - A connection joins the queue with its first bytes, and handshakes are limited by their starts. So a peer that is silent, far away or
 *   stops halfway holds nothing that others wait for.
 * - The newest connection comes first, since the oldest is about to be given up by its peer. One whose peer has left costs no handshake.
 * - Accepting comes before handshakes. Otherwise the crowd would wait in the kernel's queue, which has neither of these properties.
 */
export class HandshakeQueue {
  readonly #options: HandshakeQueueOptions;
  /** The oldest first. Each function begins a handshake. */
  readonly #waiting = new Set<() => void>();
  #isScheduled = false;
  #hasAccepted = false;
  /** When the queue last stopped being empty. */
  #filledAtMs = 0;

  constructor(options: HandshakeQueueOptions) {
    this.#options = options;
  }

  add(connection: Socket): void {
    const { begin, silenceLimitMs, onSilent } = this.#options;
    const chunks: Buffer[] = [];
    const silence = setTimeout(() => {
      // After a long turn, the first bytes may only be unread.
      setImmediate(() => {
        if (chunks.length > 0 || connection.destroyed) return;
        onSilent(connection);
        connection.destroy();
      });
    }, silenceLimitMs);
    const onData = (chunk: Buffer): void => {
      clearTimeout(silence);
      chunks.push(chunk);
      if (connection.bytesRead > maxWaitingBytes) connection.pause();
      if (this.#waiting.size === 0) this.#filledAtMs = performance.now();
      this.#waiting.add(start);
      this.#schedule();
    };
    const onGone = (): void => {
      clearTimeout(silence);
      this.#waiting.delete(start);
      connection.destroy();
    };
    const start = (): void => {
      connection.pause().off('data', onData).off('end', onGone).off('close', onGone);
      connection.unshift(Buffer.concat(chunks));
      begin(connection);
    };
    connection.on('data', onData).on('end', onGone).on('close', onGone).on('error', onGone);
    this.#hasAccepted = true;
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.size === 0) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#takeTurn();
      this.#schedule();
    });
  }

  #takeTurn(): void {
    const isAccepting = this.#hasAccepted && performance.now() - this.#filledAtMs < maxAcceptingMs;
    this.#hasAccepted = false;
    if (isAccepting) return;
    for (const start of [...this.#waiting].slice(-handshakesPerTurn).reverse()) {
      this.#waiting.delete(start);
      start();
    }
  }
}
