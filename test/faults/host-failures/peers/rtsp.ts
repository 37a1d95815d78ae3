// As much of RTSP (RFC 2326) as one stream over UDP needs.
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { addAbortSignal } from 'node:stream';
import { nextDatagram, openUdp } from './sockets.ts';
import { headerValues, messageText, onTextMessages } from './text-messages.ts';

const packetIntervalMs = 100;
const rtpHeader = Buffer.from([0x80, ...Array<number>(11).fill(0)]);

/** Each packet of its stream has the camera's name as its payload. It stops listening when the signal fires. */
export async function startCamera(
  name: string,
  host: string,
  port: number,
  signal?: AbortSignal,
): Promise<number> {
  const server: Server = createServer((connection) => {
    if (signal !== undefined) addAbortSignal(signal, connection);
    serveViewer(connection, name);
  });
  await once(server.listen({ host, port, signal }), 'listening');
  return (server.address() as AddressInfo).port;
}

function serveViewer(connection: Socket, name: string): void {
  const media = createSocket('udp4').on('error', () => undefined);
  media.bind(0);
  let viewerPort = 0;
  let stream: NodeJS.Timeout | undefined;
  connection.on('error', () => undefined); // a viewer may leave in any way
  connection.on('close', () => {
    clearInterval(stream);
    media.close();
  });
  onTextMessages(connection, (request) => {
    const headers = [`CSeq: ${headerValues(request, 'CSeq')[0] ?? ''}`, 'Session: 1'];
    if (request.startsWith('SETUP')) {
      const [transport = ''] = headerValues(request, 'Transport');
      const { port } = media.address();
      viewerPort = Number(/client_port=(\d+)/.exec(transport)?.[1]);
      headers.push(`Transport: ${transport};server_port=${port}-${port + 1}`);
    } else if (request.startsWith('PLAY')) {
      const { remoteAddress } = connection;
      const send = (): void => media.send([rtpHeader, name], viewerPort, remoteAddress);
      stream ??= setInterval(send, packetIntervalMs);
    }
    connection.write(messageText('RTSP/1.0 200 OK', headers));
  });
}

/** Plays the stream, and returns the name in its first packet. */
export async function watchCamera(host: string, port: number, signal: AbortSignal): Promise<string> {
  const media = await openUdp(signal);
  const connection = addAbortSignal(signal, connect(port, host));
  connection.on('error', () => undefined); // `ask` rejects
  onTextMessages(connection, (response) => connection.emit('response', response));
  let requests = 0;
  const ask = async (method: string, header: string): Promise<void> => {
    connection.write(
      messageText(`${method} rtsp://${host}:${port}/camera RTSP/1.0`, [`CSeq: ${++requests}`, header]),
    );
    const [response] = (await once(connection, 'response', { signal })) as [string];
    assert(response.startsWith('RTSP/1.0 200'), `${method} got ${response}`);
  };
  const mediaPort = media.address().port;
  await ask('SETUP', `Transport: RTP/AVP;unicast;client_port=${mediaPort}-${mediaPort + 1}`);
  await ask('PLAY', 'Session: 1');
  const packet = await nextDatagram(media, signal);
  await ask('TEARDOWN', 'Session: 1');
  return packet.subarray(rtpHeader.length).toString();
}
