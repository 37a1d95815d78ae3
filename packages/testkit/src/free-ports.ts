import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';
import type { Server } from 'node:net';

/** Ports and their claims lie below the ports that the kernel hands out, and below SARA's ports for media. */
const firstPort = 12_000;
const portCount = 4_000;

/**
 * Ports of 127.0.0.1 that neither TCP nor UDP uses, for programs that cannot take port 0.
 *
 * Each stays claimed until this process ends, by a listener `portCount` ports above it. So no other test gets the port before its
 * user binds it, or while its user is dead.
 * @throws Error if there are not enough
 */
export async function freePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  const offset = Math.floor(Math.random() * portCount); // the last run's ports may still have connections that wait
  for (let tried = 0; tried < portCount && ports.length < count; tried++) {
    const port = firstPort + ((offset + tried) % portCount);
    const claim = await listenAt(port + portCount);
    if (claim === undefined) continue;
    claim.unref();
    if ((await isFreeForTcp(port)) && (await isFreeForUdp(port))) ports.push(port);
  }
  if (ports.length < count) throw new Error(`expected ${count} free ports, got ${ports.length}`);
  return ports;
}

/** @returns undefined if the port is taken */
function listenAt(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', () => resolve(undefined));
    server.listen({ host: '127.0.0.1', port }, () => resolve(server));
  });
}

async function isFreeForTcp(port: number): Promise<boolean> {
  const server = await listenAt(port);
  return server !== undefined && new Promise((resolve) => server.close(() => resolve(true)));
}

function isFreeForUdp(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4');
    socket.once('error', () => socket.close(() => resolve(false)));
    socket.bind({ address: '127.0.0.1', port, exclusive: true }, () => socket.close(() => resolve(true)));
  });
}
