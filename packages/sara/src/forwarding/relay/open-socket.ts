import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import type { Address } from '../../sessions/address.ts';

/** Bound when it returns. @throws Error if the port is in use */
export function openSocket({ host, port }: Address, reuseAddress: boolean): Socket {
  const family = host.includes(':') ? 6 : 4;
  const socket = createSocket({
    type: `udp${family}`,
    reuseAddr: reuseAddress,
    // Without the detour through DNS, Node binds and sends at once.
    lookup: (name, _family, found) => found(null, name, family),
  });
  let problem: Error | undefined;
  socket.on('error', (error) => (problem = error)); // later, it says that a peer refused a packet
  socket.bind({ address: host, port, exclusive: true });
  if (problem === undefined) return socket;
  socket.close();
  throw problem;
}
