import { createSocket, type RemoteInfo, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isWildcard } from '@rserpool/pool-engine';
import { messageOf } from '@rserpool/runtime';
import { logSendError } from '@rserpool/transport';
import { addressOf, type HostAndPort } from './engines/server.ts';
import { type Listener, listening, type ListenOptions } from './listener.ts';

/** The sender of a datagram. */
export interface UdpClient {
  readonly host: string;
  readonly port: number;
  /** Names its address and port, and the address that it has asked. */
  readonly flow: string;
  /** Sends a datagram from the address that it has asked. */
  answer(datagram: Buffer): void;
}

/** Node has no event for a new address. */
const scanIntervalMs = 1_000;

/**
 * Receives datagrams. Clients drop an answer from another address than they have asked, and Node does not tell where a datagram
 * has arrived. So beside a wildcard socket, each address of the machine has a socket of its own. The wildcard one gets the rest:
 * broadcasts, most of 127.0.0.0/8, and an address in its first second.
 * @throws RSerPoolError listen-failed
 */
export async function listenUdp(
  { listen, log }: ListenOptions<HostAndPort>,
  onDatagram: (datagram: Buffer, client: UdpClient) => void,
): Promise<Listener> {
  // Sockets that share a port would also share it with a second process, so the first one insists on a free port.
  let main = await bind(listen, false);
  const { address: host, port } = main.address();
  if (isWildcard(host)) {
    await once(main.close(), 'close');
    main = await bind({ host, port }, true);
  }
  const sockets = new Map<string, Socket>();
  const onSent = (error: NodeJS.ErrnoException | null): void => {
    if (error?.code === 'EPERM') logSendError(log, 'packets not sent', error);
  };
  const serve = (local: string, socket: Socket): void => {
    sockets.set(local, socket);
    socket.on('error', (error) => log('warn', 'datagram lost', { text: error.message }));
    socket.on('message', (datagram, from: RemoteInfo) => {
      if (from.port === 0) return; // cannot be answered
      onDatagram(datagram, {
        host: from.address,
        port: from.port,
        flow: `${from.address} ${from.port} ${local}`,
        answer: (bytes) =>
          (sockets.get(local) ?? sockets.get(host))?.send(bytes, from.port, from.address, onSent),
      });
    });
  };
  serve(host, main);

  const reported = new Set<string>();
  const report = (thrown: unknown): void => {
    const text = messageOf(thrown);
    // An IPv6 address is listed before it may be used.
    if (!reported.has(text) && !text.includes('EADDRNOTAVAIL'))
      log('warn', 'UDP answers may come from another address', { text });
    reported.add(text);
  };
  const scan = async (): Promise<void> => {
    const wanted = new Set([host, ...addressesBehind(host)]);
    for (const [local, socket] of sockets) if (!wanted.has(local) && sockets.delete(local)) socket.close();
    for (const local of wanted)
      if (!sockets.has(local))
        await bind({ host: local, port }, true).then((socket) => serve(local, socket), report);
  };
  let scanning = Promise.resolve();
  const scanNext = (): Promise<void> => (scanning = scanning.then(scan).catch(report));
  const timer = isWildcard(host) ? setInterval(() => void scanNext(), scanIntervalMs) : undefined;
  if (timer !== undefined) await scanNext();
  return {
    address: addressOf({ host, port }),
    async close() {
      clearInterval(timer);
      await scanning;
      const closed = [...sockets.values()].map((socket) => once(socket.close(), 'close'));
      sockets.clear();
      await Promise.all(closed);
    },
  };
}

/** The addresses of this machine, as a socket of the wildcard's family names them. */
function addressesBehind(wildcard: string): string[] {
  return Object.entries(networkInterfaces()).flatMap(([name, entries = []]) =>
    entries.flatMap(({ address, family, scopeid }) => {
      if (family === 'IPv4') return isIPv6(wildcard) ? `::ffff:${address}` : address;
      if (!isIPv6(wildcard)) return [];
      return scopeid === 0 ? address : `${address}%${process.platform === 'win32' ? scopeid : name}`;
    }),
  );
}

async function bind(at: HostAndPort, reuseAddr: boolean): Promise<Socket> {
  const socket = createSocket({ type: isIPv6(at.host) ? 'udp6' : 'udp4', reuseAddr });
  try {
    await listening(socket.bind(at.port, at.host), at);
    return socket;
  } catch (thrown) {
    socket.close();
    throw thrown;
  }
}
