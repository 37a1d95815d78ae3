import { connect, type Socket } from 'node:net';
import { addressOf, type HostAndPort } from '../engines/server.ts';

/** A proxy adds no delay of its own, and finds out when a quiet peer's machine is gone. */
export const socketOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 15_000 };

/** Opens a TCP connection. Later errors only close it, unless the caller listens for them. */
export function dial({ host, port }: HostAndPort, timeoutMs: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, ...socketOptions });
    const timer = setTimeout(() => {
      socket.destroy(new Error(`no connection to ${addressOf({ host, port })} within ${timeoutMs} ms`));
    }, timeoutMs);
    socket.on('error', (error) => {
      clearTimeout(timer);
      reject(error);
    });
    socket.once('connect', () => {
      clearTimeout(timer);
      resolve(socket);
    });
  });
}

/** Closes with a TCP reset, so that the peer does not take a part of the data for all of it. */
export function reset(socket: Socket): void {
  if (socket.destroyed) return;
  // Unix sockets have no reset, and libuv refuses one during a shutdown, when all data is out anyway.
  const isShutDown = socket.writableEnded && socket.writableLength === 0;
  if (socket.localPort === undefined || isShutDown) socket.destroy();
  else socket.resetAndDestroy();
}
