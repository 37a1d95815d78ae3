import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';

/** What a connection may deliver before the next connection gets its turn. */
const sliceBytes = 4_096;

/** Runs tasks in order, for a limited time in each turn of the event loop. Audio and the partner's heartbeat come in between. */
class Lane {
  readonly #turnMs: number;
  readonly #tasks = new Set<() => void>();
  #isRunning = false;

  constructor(turnMs: number) {
    this.#turnMs = turnMs;
  }

  /** A task that waits already keeps its place. */
  add(task: () => void): void {
    this.#tasks.add(task);
    if (!this.#isRunning) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    let endMs = 0;
    for (const task of this.#tasks) {
      if (performance.now() >= endMs) endMs = await nextTurn().then(() => performance.now() + this.#turnMs);
      this.#tasks.delete(task);
      task();
      await new Promise((resolve) => process.nextTick(resolve)); // what the task has left to promises counts too
    }
    this.#isRunning = false;
  }
}

/** Handshakes begin more slowly than they can be finished. A server's one connection answers all clients, so it must not wait behind them. */
export const lanes = { handshakes: new Lane(1), clients: new Lane(5), servers: new Lane(5) };

/**
 * A connection whose bytes and end arrive as tasks of a lane. That bounds the work of all layers above it: TLS, HTTP, WebSocket and SIP.
 * TCP slows down a peer that sends more.
 */
export function paced(socket: Socket, lane: Lane): Duplex {
  let isWanted = false;
  const wake = (): void => lane.add(deliver);
  const stream = new Duplex({
    read: () => {
      isWanted = true;
      if (held.length > 0 || socket.readableEnded) wake();
    },
    // A failed write closes the socket, which the stream learns in its turn.
    writev: (all, done) => socket.write(Buffer.concat(all.map(({ chunk }) => chunk as Buffer)), () => done()),
    final: (done) => socket.end(() => done()),
    destroy: (error, done) => {
      socket.destroy();
      done(error);
    },
  });
  let held: Buffer = Buffer.alloc(0);
  const deliver = (): void => {
    if (isWanted && (held.length > 0 || socket.readableEnded)) {
      const slice = held.subarray(0, sliceBytes);
      held = held.subarray(sliceBytes);
      isWanted = false;
      stream.push(slice.length > 0 ? slice : null);
      if (socket.destroyed) wake();
      else if (held.length === 0) socket.resume();
    } else if (socket.destroyed) stream.destroy(socket.errored ?? undefined);
  };
  socket.allowHalfOpen = true;
  socket.on('data', (data: Buffer) => {
    held = held.length === 0 ? data : Buffer.concat([held, data]);
    if (held.length > sliceBytes) socket.pause();
  });
  for (const event of ['data', 'end', 'error', 'close']) socket.on(event, wake);
  return stream;
}

const { port1: nowhere } = new MessageChannel();
nowhere.close();

/**
 * Call this before each TLS handshake. About 1,200 connections exceed V8's limit for external memory, and then each RTP packet pays
 * for a step of a full collection. Memory that is held for a moment starts that collection early, so it runs in the background.
 */
export function collectEarly(): void {
  nowhere.postMessage(undefined, [Buffer.allocUnsafeSlow(16 * 2 ** 20).buffer]);
}
