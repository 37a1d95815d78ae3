import { createSocket } from 'node:dgram';
import { connect } from 'node:net';
import { setImmediate, setTimeout } from '@rserpool/runtime';
import type { IpAddress } from '@rserpool/wire';
import { addressText } from '../network/address.ts';

/** Where the clients of a server connect to. @internal */
export interface ServerAddress {
  readonly host: IpAddress;
  readonly port: number;
}

/** What ends the wait for a TCP connection. */
type ConnectLimit = { readonly timeoutMs: number } | { readonly signal: AbortSignal };

/** An answer to a datagram that nobody takes comes at once on one machine. */
const refusalMs = 100;

/** Why a port of this machine is not open, with its address; undefined if it is open. @internal */
export async function portProblem(
  protocol: 'tcp' | 'udp',
  server: ServerAddress,
  limit: ConnectLimit,
): Promise<string | undefined> {
  const cause = await (protocol === 'tcp' ? tcpProblem(server, limit) : udpProblem(server));
  const address = addressText({ addresses: [server.host], port: server.port });
  return cause === undefined ? undefined : `${protocol}://${address} is not open (${cause})`;
}

function tcpProblem({ host, port }: ServerAddress, limit: ConnectLimit): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, ...('signal' in limit ? limit : { timeout: limit.timeoutMs }) });
    const end = (cause?: string): void => {
      socket.destroy();
      resolve(cause);
    };
    socket.once('connect', () => end());
    socket.once('timeout', () => end(`no answer within ${socket.timeout ?? 0} ms`));
    socket.on('error', (error) => end(codeOf(error)));
  });
}

/** Sends an empty datagram: the system refuses it if nobody has the port. */
function udpProblem({ host, port }: ServerAddress): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
    let isOver = false;
    const end = (cause?: string): void => {
      if (isOver) return;
      isOver = true;
      socket.close();
      resolve(cause);
    };
    socket.on('error', (error) => end(codeOf(error)));
    socket.once('connect', () => {
      socket.send('', (error) => error !== null && end(codeOf(error)));
      // If the event loop was blocked, the refusal is read first.
      setTimeout(() => setImmediate(end), refusalMs);
    });
    socket.connect(port, host);
  });
}

/** The address from which this machine reaches another one; undefined without a route. Sends nothing. */
export function sourceAddressTo(host: IpAddress): Promise<IpAddress | undefined> {
  const discardPort = 9;
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
  return new Promise<IpAddress | undefined>((resolve) => {
    socket.on('error', () => resolve(undefined));
    socket.once('connect', () => resolve(socket.address().address));
    socket.connect(discardPort, host);
  }).finally(() => socket.close());
}

function codeOf({ code, message }: NodeJS.ErrnoException): string {
  return code ?? message;
}
