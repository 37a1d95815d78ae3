import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';

/** What a connection may deliver before the next connection gets its turn. */
const sliceBytes = 4_096;

/** Queues a task. One that waits already keeps its place. */
type Lane = (task: () => void) => void;

/** Runs tasks in order, for this long in each turn of the event loop. Audio and the partner's heartbeat come in between. */
function newLane(turnMs: number): Lane {
  const tasks = new Set<() => void>();
  let running: Promise<void> | undefined;
  const run = async (): Promise<void> => {
    let endMs = 0;
    for (const task of tasks) {
      if (performance.now() >= endMs) endMs = await nextTurn().then(() => performance.now() + turnMs);
      tasks.delete(task);
      task();
      await new Promise((resolve) => process.nextTick(resolve)); // what the task has left to promises counts too
    }
    running = undefined;
  };
  return (task) => {
    tasks.add(task);
    running ??= run();
  };
}

/** Handshakes begin more slowly than they can be finished. A server's one connection answers all clients, so it must not wait behind them. */
export const lanes = { handshakes: newLane(1), clients: newLane(5), servers: newLane(5) };

/**
 * A connection whose bytes and end arrive as tasks of a lane. That bounds the work of all layers above it: TLS, HTTP, WebSocket and SIP.
 * TCP slows down a peer that sends more.
 */
export function paced(socket: Socket, lane: Lane): Duplex {
  let held: Buffer = Buffer.alloc(0);
  let isWanted = false;
  const wake = (): void => lane(deliver);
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
  // Node would close each reset connection at once, and a firewall may reset thousands.
  const destroy = socket.destroy.bind(socket);
  socket.destroy = (error) => (error ? (lane(() => destroy(error)), socket) : destroy());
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
