import { isUtf8 } from 'node:buffer';
import { createServer } from 'node:http';
import type { Duplex } from 'node:stream';
import { WebSocketServer } from 'ws';
import { MessageReader, maxMessageBytes } from '../../sessions/message-reader.ts';

/** Sends or takes one SIP message. */
export type Carrier = (data: Uint8Array) => void;

/** What waits for a peer that reads slowly, or not at all. With more, its connection is closed. */
const maxUnsentBytes = 1_048_576;
/** Keep-alives (RFC 5626 section 4.4.1). */
const [ping, pong] = [Buffer.from('\r\n\r\n'), Buffer.from('\r\n')];
const notSip = 'expected a WebSocket with the subprotocol sip';
const settings = { noServer: true, maxPayload: maxMessageBytes, handleProtocols: () => 'sip' };

/** SIP over TCP and TLS, where Content-Length ends a message (RFC 3261 section 18.3). */
export function frameByLength(stream: Duplex, onSip: Carrier): Carrier {
  const reader = new MessageReader();
  const send = limited(stream, (data) => stream.write(data));
  stream.on('data', (data: Buffer) => {
    reader.push(data);
    try {
      for (let part = reader.next(); part !== undefined; part = reader.next())
        if (part.kind === 'message') onSip(part.data);
        else if (part.kind === 'ping') send(pong);
    } catch (error) {
      stream.destroy(error instanceof Error ? error : undefined); // nobody can tell where the next message begins
    }
  });
  return send;
}

/** SIP over WebSocket, with one message in each of its own (RFC 7118 section 4). @param onOpen called after the client's upgrade */
export function frameByWebSocket(stream: Duplex, onSip: Carrier, onOpen?: () => void): Carrier {
  let send: Carrier | undefined;
  const refuse = (): void => {
    if (stream.writable)
      stream.end(`HTTP/1.1 400 Bad Request\r\n\r\n${notSip}\n`, () => stream.destroy(new Error(notSip)));
  };
  const upgrader = new WebSocketServer(settings).on('wsClientError', refuse);
  const http = createServer(refuse).on('upgrade', (request, _stream, head) => {
    if (!/(?:^|,)\s*sip\s*(?:,|$)/.test(request.headers['sec-websocket-protocol'] ?? '')) refuse();
    else
      upgrader.handleUpgrade(request, stream, head, (socket) => {
        // A browser closes the connection at a text message that is no UTF-8.
        send = limited(stream, (data) => socket.send(data, { binary: !isUtf8(data) }));
        socket.on('error', (error) => stream.end(() => stream.destroy(error)));
        socket.on('message', (data: Buffer) => (ping.equals(data) ? send?.(pong) : onSip(data)));
        onOpen?.();
      });
  });
  http.emit('connection', stream);
  return (data) => send?.(data);
}

function limited(stream: Duplex, write: Carrier): Carrier {
  return (data) => {
    if (stream.writable) write(data);
    if (stream.writableLength > maxUnsentBytes) stream.destroy(new Error('the peer does not read'));
  };
}
