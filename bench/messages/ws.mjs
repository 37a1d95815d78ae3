// The same work over WebSocket, with the package ws. Nothing here could fail over.
// The server sends its state with an HMAC, or as `ws-aes` encrypts it. `wss` has mutual TLS, with the certificates that our side uses.
import { createCipheriv, createHmac } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { WebSocket, WebSocketServer } from 'ws';

const key = Buffer.alloc(32, 'key');
const nonce = Buffer.alloc(12);
/** An uploading client waits for its socket after this many bytes. */
const bytesPerWait = 50_000;

function signed(state) {
  return [state, createHmac('sha256', key).update(state).digest()];
}

function encrypted(state) {
  nonce.writeUInt32BE(nonce.readUInt32BE() + 1);
  const cipher = createCipheriv('aes-256-gcm', key, nonce);
  return [nonce, cipher.update(state), cipher.final(), cipher.getAuthTag()];
}

function certificatesOf({ keys }, identity) {
  const read = (name) => readFileSync(join(keys, identity, name));
  return { cert: read('tls.crt'), key: read('tls.key'), ca: read('ca.crt') };
}

function serverOf({ system, work: { load, messages, stateBytes, batchSize } }) {
  const state = stateBytes === 0 ? undefined : Buffer.alloc(stateBytes);
  const seal = system === 'ws-aes' ? encrypted : signed;
  return (socket) => {
    let processed = 0;
    socket.on('message', (data) => {
      processed++;
      state?.writeUInt32BE(processed);
      if (state === undefined) socket.send(data);
      else if (load === 'requests') socket.send(Buffer.concat([data, ...seal(state)]));
      else if (processed % batchSize === 0) socket.send(Buffer.concat(seal(state)));
      if (load === 'upload' && processed === messages) socket.close();
    });
  };
}

/** @returns the server's URL */
export async function listen(settings) {
  const { system, host } = settings;
  const server =
    system === 'wss'
      ? createHttpsServer({ ...certificatesOf(settings, 'server'), requestCert: true })
      : createHttpServer();
  new WebSocketServer({ server }).on('connection', serverOf(settings));
  await once(server.listen(0, host), 'listening');
  return `${system === 'wss' ? 'wss' : 'ws'}://${host}:${server.address().port}`;
}

/** @returns a function that runs one connection, and returns how many states have arrived */
export function clientOf(settings) {
  const { load, messages, messageBytes, stateBytes } = settings.work;
  const data = Buffer.alloc(messageBytes, 'x');
  const messagesPerWait = Math.ceil(bytesPerWait / messageBytes);
  const options = settings.system === 'wss' && {
    secureContext: createSecureContext(certificatesOf(settings, 'client')),
    checkServerIdentity: () => undefined, // a credential has no address
  };
  return async () => {
    const socket = new WebSocket(settings.address, { ...options });
    await once(socket, 'open');
    const closed = once(socket, 'close');
    let received = 0;
    let onReply;
    socket.on('message', () => {
      received++;
      onReply?.();
    });
    const request = (resolve) => {
      onReply = resolve;
      socket.send(data);
    };
    for (let sent = 1; sent <= messages; sent++) {
      if (load === 'requests') await new Promise(request);
      else if (sent % messagesPerWait === 0) await new Promise((resolve) => socket.send(data, resolve));
      else socket.send(data);
    }
    if (load === 'requests') socket.close();
    await closed;
    return stateBytes === 0 ? 0 : received;
  };
}
