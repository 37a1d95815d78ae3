// The same work over WebSocket, with the package ws: the server sends its state with an HMAC. Nothing here could fail over.
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { WebSocket, WebSocketServer } from 'ws';

const data = Buffer.alloc(100, 'x');
const state = Buffer.alloc(32);
const key = Buffer.alloc(32, 'key');
/** An uploading client waits for its socket after this many messages. */
const messagesPerWait = 500;

function serve(socket, { mode, load, count }) {
  const reply = load === 'requests' ? [data] : [];
  let processed = 0;
  socket.on('message', () => {
    state.writeUInt32BE(++processed);
    if (mode === 'state')
      socket.send(Buffer.concat([...reply, state, createHmac('sha256', key).update(state).digest()]));
    if (processed === count) socket.close();
  });
}

/** @returns the server's URL */
export async function listen(settings) {
  const server = new WebSocketServer({ host: settings.host, port: 0 });
  server.on('connection', (socket) => serve(socket, settings));
  await once(server, 'listening');
  return `ws://${settings.host}:${server.address().port}`;
}

/** @returns a function that runs one connection, and returns how many states have arrived */
export function clientOf({ address, load, count }) {
  return async () => {
    const socket = new WebSocket(address);
    await once(socket, 'open');
    const closed = once(socket, 'close');
    let states = 0;
    socket.on('message', () => states++);
    for (let sent = 1; sent <= count; sent++) {
      if (load === 'requests') await new Promise((resolve) => socket.once('message', resolve).send(data));
      else if (sent % messagesPerWait === 0) await new Promise((resolve) => socket.send(data, resolve));
      else socket.send(data);
    }
    await closed;
    return states;
  };
}
