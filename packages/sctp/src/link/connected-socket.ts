import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import type { PathAddress } from '../port/packet-link.ts';

/**
 * Opens a UDP socket that sends to one peer, and keeps no process alive. Only such a socket is told when the peer's machine refuses a packet.
 * @returns undefined if the process has no file descriptor left, or the machine does not have the address
 */
export function connectedSocket(
  localAddress: string,
  remote: PathAddress,
  onError: (error: Error) => void,
): Socket | undefined {
  const isIpv6 = remote.address.includes(':');
  const socket = createSocket({
    type: isIpv6 ? 'udp6' : 'udp4',
    // Without the detour through DNS, Node binds and connects before it returns.
    lookup: (host, _options, found) => found(null, host, isIpv6 ? 6 : 4),
  });
  socket.on('error', onError);
  socket.bind({ address: localAddress, port: 0, exclusive: true });
  socket.connect(remote.udpPort, remote.address);
  try {
    socket.remoteAddress();
    return socket.unref();
  } catch {
    socket.close();
    return undefined;
  }
}

/** Whether an error of such a socket means ICMP port unreachable. */
export function isRefusal(error: Error | null): boolean {
  return error !== null && 'code' in error && error.code === 'ECONNREFUSED';
}
