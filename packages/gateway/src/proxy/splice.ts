import type { Socket } from 'node:net';
import { reset } from '../pools/sockets.ts';

/** Joins two connections, with backpressure. Each direction ends by itself, and a failure resets both. */
export function splice(one: Socket, other: Socket): void {
  forward(one, other);
  forward(other, one);
}

function forward(from: Socket, to: Socket): void {
  if (from.destroyed) {
    reset(to);
    return;
  }
  from.allowHalfOpen = true;
  from.on('close', (hadError) => {
    if (hadError || !from.readableEnded || !from.writableFinished) reset(to);
  });
  from.pipe(to, { end: false });
  if (from.readableEnded) passEnd(from, to);
  else from.on('end', () => passEnd(from, to));
}

/** libuv reports a reset that arrives together with data as a normal end. An empty write tells them apart. */
function passEnd(from: Socket, to: Socket): void {
  const canAsk = from.writable && from.writableLength === 0 && from.localPort !== undefined;
  if (canAsk) from.write('', (error) => error ?? to.end());
  else to.end();
}
