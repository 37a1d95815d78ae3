// Reasons for `lacks` that are found by trying the host's network. Await them at the top of a test file.
import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import { once } from 'node:events';
import { isIPv6 } from 'node:net';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';

/** On loopback, the kernel answers at once or never. */
const answerMs = 250;

/** A reason if a socket cannot use this address of the host, such as `127.0.0.2` on macOS or `::1` in many containers. */
export function missingAddress(address: string): Promise<string | undefined> {
  return reasonIfFails(`this host does not have the address ${address}`, address, connectToItself);
}

/** A reason if a datagram to a multicast group does not come back over loopback. */
export function missingLoopbackMulticast(): Promise<string | undefined> {
  const group = '239.0.0.50';
  return reasonIfFails('loopback has no multicast', '0.0.0.0', async (socket) => {
    socket.addMembership(group, '127.0.0.1');
    socket.setMulticastInterface('127.0.0.1');
    socket.send('probe', socket.address().port, group);
    await soon(once(socket, 'message'));
  });
}

/** A reason if a datagram to a closed port causes no error, as on Windows. */
export function missingIcmpErrors(): Promise<string | undefined> {
  return reasonIfFails('UDP sockets get no ICMP errors', '127.0.0.1', async (target) => {
    await connectToItself(target); // its port now refuses all others
    const sender = createSocket('udp4');
    sender.connect(target.address().port, '127.0.0.1', () => sender.send('probe'));
    await soon(once(sender, 'error')).finally(() => sender.close());
  });
}

async function reasonIfFails(
  reason: string,
  address: string,
  use: (socket: Socket) => Promise<void>,
): Promise<string | undefined> {
  const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
  try {
    await once(socket.bind(0, address), 'listening');
    await use(socket);
    return undefined;
  } catch {
    return reason;
  } finally {
    socket.close();
  }
}

async function connectToItself(socket: Socket): Promise<void> {
  const { address, port } = socket.address();
  socket.connect(port, address);
  await once(socket, 'connect');
}

async function soon(event: Promise<unknown>): Promise<void> {
  // If the process was stalled, the event is read first.
  const timeout = sleep(answerMs).then(() => nextTurn('timeout'));
  if ((await Promise.race([event, timeout])) === 'timeout') throw new Error('no answer');
}
