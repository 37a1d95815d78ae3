import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { setTimeout } from '@rserpool/runtime';

const lingerMs = 2_000;

export const httpRefusal =
  'HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: text/plain\r\n\r\nThis port speaks RSerPool, not HTTP.\n';

/**
 * Resets the connection to a dead or blocked peer, so that the kernel does not try to deliver its buffer. This is impossible with TLS, and
 * also while the socket is shutting down: libuv refuses to reset it (EINVAL), and Node then never closes it.
 */
export function reset(socket: Socket): void {
  const isShuttingDown = socket.writableEnded && socket.writableLength === 0;
  if (socket instanceof TLSSocket || isShuttingDown) socket.destroy();
  else socket.resetAndDestroy();
}

/** Gives the peer a moment to read why it was denied: destroying a TLS socket drops writes that wait behind another one. */
export function endAfterWriting(socket: Socket): void {
  socket.resume().end();
  setTimeout(() => socket.destroy(), lingerMs).unref();
}

export function hasFailedWith({ errored }: Socket, ...codes: readonly unknown[]): boolean {
  return errored !== null && 'code' in errored && codes.includes(errored.code);
}
