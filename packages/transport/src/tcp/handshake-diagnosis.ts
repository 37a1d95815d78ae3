// Further connections that find out why a TLS server has hung up.
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { encodeControlFrame } from '@rserpool/wire';

/** A server that takes longer to hang up has not judged a certificate, but is busy or has not got the handshake. */
export const refusalMs = 2_000;

/** A record with a ClientHello of length 0, which a server answers with an alert (RFC 8446 section 6.2). */
const emptyClientHello = Uint8Array.of(22, 3, 1, 0, 4, 1, 0, 0, 0);

/**
 * In TLS 1.3 the server judges the client after the client has finished, and Node's server then just hangs up, as one that crashes does.
 * Only a server that refuses the client does the same to a second connection.
 */
export async function refuses(second: TLSSocket): Promise<boolean> {
  const hello = encodeControlFrame({ type: 'hello', maxMessageBytes: 0xffff, heartbeatTimeoutMs: 0 });
  second.once('secureConnect', () => second.write(hello));
  return (await outcomeOf(second, 'data')) === 'ended' && second.authorized;
}

/** Whether the server answers a few bytes, but then no handshake, whose messages fill whole packets. */
export async function losesLargePackets(
  to: { readonly host: string; readonly port: number },
  handshake: () => TLSSocket,
): Promise<boolean> {
  const small = connect(to);
  small.write(emptyClientHello);
  if ((await outcomeOf(small, 'data')) !== 'answered') return false;
  return (await outcomeOf(handshake(), 'secureConnect')) === 'silent';
}

/** Waits for the event `answer`, and closes the socket. */
function outcomeOf(socket: Socket, answer: string): Promise<'answered' | 'silent' | 'ended'> {
  return new Promise<'answered' | 'silent' | 'ended'>((resolve) => {
    socket.on(answer, () => resolve('answered')).setTimeout(refusalMs, () => resolve('silent'));
    for (const event of ['error', 'close']) socket.on(event, () => resolve('ended'));
  }).finally(() => socket.destroy());
}
