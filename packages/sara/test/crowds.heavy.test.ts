import { once } from 'node:events';
import { connect } from 'node:net';
import type { Server, Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { connect as connectTls, createSecureContext } from 'node:tls';
import { freePorts } from '@rserpool/testkit';
import { until } from '@rserpool/testkit/until';
import { NodeHost, silent } from 'rserpool';
import { expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { Refusals } from '../src/admission/refusals.ts';
import { SipConnections } from '../src/forwarding/relay/sip-connections.ts';
import { TcpListener } from '../src/forwarding/relay/tcp-listener.ts';
import type { Transport } from '../src/sessions/address.ts';

const host = '127.0.0.1';
const options = `OPTIONS sip:a SIP/2.0\r\nSubject: ${'x'.repeat(1_000)}\r\n\r\n`;

/** Connections that send each message back. Each handshake, message and end takes them at least a millisecond. */
async function start(transport: Transport) {
  const [port = 0] = await freePorts(1);
  const seen = { work: 0, mostInATurn: 0, errors: [] as string[], sockets: [] as Socket[] };
  let inThisTurn = 0;
  const work = (): void => {
    if (inThisTurn++ === 0) setImmediate(() => (inThisTurn = 0));
    seen.work++;
    seen.mostInATurn = Math.max(seen.mostInATurn, inThisTurn);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
  };
  const connections: SipConnections = new SipConnections(
    host,
    (data, from) => {
      work();
      connections.sendSip(data, from);
    },
    {
      onEnd: work,
      onError: (_peer, { message }) => seen.errors.push(message),
      secureContext: () => {
        work();
        return createSecureContext();
      },
    },
  );
  const refusals = new Refusals(new NodeHost(silent));
  const listener = new TcpListener(
    new NodeHost(silent),
    { host, port },
    (socket) => {
      seen.sockets.push(socket);
      connections.accept(socket, transport);
    },
    refusals,
  );
  await listener.listen();
  onTestFinished(() => listener.close());
  const dial = (): Socket => connect(port, host).on('error', () => undefined);
  const upgrade = async (protocols = ['chat', 'sip']): Promise<WebSocket> => {
    const socket = new WebSocket(`ws://${host}:${port}/any`, protocols);
    await once(socket, 'open');
    return socket;
  };
  return { seen, connections, listener, refusals, dial, upgrade };
}

test.each([
  ['begin handshakes', 'tls', (socket: Socket) => connectTls({ socket }).on('error', () => undefined)],
  ['send requests', 'tcp', (socket: Socket) => socket.write(options)],
  ['close', 'tcp', (socket: Socket) => socket.end()],
  ['reset', 'tcp', (socket: Socket) => socket.resetAndDestroy()],
] as const)('clients that %s together are served over many turns', async (_what, transport, act) => {
  const { seen, dial } = await start(transport);
  const clients = Array.from({ length: 60 }, dial);
  await until(() => expect(seen.sockets).toHaveLength(60));
  for (const client of clients) act(client);
  await until(() => expect(seen.work).toBeGreaterThanOrEqual(60));
  expect(seen.mostInATurn).toBeLessThan(20);
});

test.each(['tcp', 'ws'] as const)(
  'a flood over %s takes many turns, and arrives whole before its end',
  async (transport) => {
    const { seen, dial, upgrade } = await start(transport);
    if (transport === 'tcp') expect(await text(dial().end(options.repeat(200)))).toBe(options.repeat(200));
    else {
      const socket = await upgrade();
      for (let count = 0; count < 200; count++) socket.send(options);
      socket.close();
    }
    await until(() => expect([seen.work, seen.sockets[0]?.destroyed]).toEqual([201, true]));
    expect(seen.mostInATurn).toBeLessThan(20);
  },
);

test('a connection that fails is closed in its turn, not at once', async () => {
  const { seen, dial } = await start('tcp');
  dial();
  await until(() => expect(seen.sockets).toHaveLength(1));
  expect(seen.sockets[0]?.destroy(new Error('reset')).destroyed).toBe(false);
  await until(() => expect([seen.errors, seen.sockets[0]?.destroyed]).toEqual([['reset'], true]));
});

test('a connection over the limit is counted', async () => {
  const { seen, refusals, dial } = await start('tcp');
  dial();
  await until(() => expect(seen.sockets).toHaveLength(1));
  (seen.sockets[0] as Socket & { server: Server }).server.maxConnections = 1;
  await once(dial(), 'close');
  expect(refusals.dropped).toEqual({ 'connection-limit': 1 });
});

test('a WebSocket carries text, other bytes and keep-alives, but no message over 64 KiB', async () => {
  const { seen, upgrade } = await start('ws');
  const socket = await upgrade();
  const echo = (data: Buffer | string): Promise<unknown[]> => {
    socket.send(data);
    return once(socket, 'message');
  };
  expect(socket.protocol).toBe('sip');
  expect(await echo('Jürgen')).toEqual([Buffer.from('Jürgen'), false]);
  expect(await echo(Buffer.of(0xfc))).toEqual([Buffer.of(0xfc), true]);
  expect(await echo('\r\n\r\n')).toEqual([Buffer.from('\r\n'), false]);
  socket.send('x'.repeat(65_537));
  expect((await once(socket, 'close'))[0]).toBe(1009);
  await until(() => expect(seen.errors).toEqual(['Max payload size exceeded']));
});

test('a WebSocket is pinged every 20 s, and closed when it stops answering', async () => {
  const { seen, upgrade } = await start('ws');
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const socket = await upgrade();
  for (let round = 0; round < 4; round++) {
    vi.advanceTimersByTime(20_000);
    await once(socket, 'ping');
    socket.ping(); // its answer shows that the pong before it has been read
    await once(socket, 'pong');
  }
  expect(seen.errors).toEqual([]);
  vi.advanceTimersByTime(40_000);
  await once(socket, 'close');
  expect([seen.errors, vi.getTimerCount()]).toEqual([['no answer to a WebSocket ping'], 0]);
});

test('a WebSocket that is closed on purpose gets a Close frame', async () => {
  const { connections, listener, upgrade } = await start('ws');
  const socket = await upgrade();
  connections.close();
  listener.close();
  expect((await once(socket, 'close'))[0]).toBe(1001);
});

test('a client with another version of WebSocket learns which ones work (RFC 6455 section 4.4)', async () => {
  const { seen, dial } = await start('ws');
  const client = dial();
  client.write('GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\n');
  client.write(`Sec-WebSocket-Key: ${Buffer.alloc(16).toString('base64')}\r\n`);
  client.write('Sec-WebSocket-Protocol: sip\r\nSec-WebSocket-Version: 25\r\n\r\n');
  expect(await text(client)).toContain('\r\nSec-WebSocket-Version: 13');
  await until(() => expect(seen.errors).toEqual(['Missing or invalid Sec-WebSocket-Version header']));
});

test('what is no SIP over WebSocket is refused, and logged', async () => {
  const { seen, dial, upgrade } = await start('ws');
  await expect(upgrade(['sips'])).rejects.toThrow('400');
  const get = 'GET / HTTP/1.1\r\nHost: a\r\n';
  const withoutKey = `${get}Connection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Protocol: sip\r\n\r\n`;
  for (const request of [`${get}\r\n${get}\r\n`, withoutKey, options]) {
    const client = dial();
    client.write(request);
    expect(await text(client)).toMatch(/^HTTP\/1.1 400/);
  }
  await until(() => expect(seen.errors).toHaveLength(4));
});

test.each([
  ['tls', '', 'no handshake'],
  ['tls', '\x16\x03', 'unfinished handshake'],
  ['wss', '\x16\x03', 'unfinished handshake'],
  ['ws', 'GET /', 'unfinished handshake'],
] as const)('a client of %s that says only %j is closed', async (transport, said, error) => {
  const { seen, dial } = await start(transport);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  dial().write(said);
  while (seen.sockets[0]?.bytesRead !== said.length) await nextTurn();
  while (seen.errors.length === 0) {
    vi.advanceTimersByTime(10);
    await nextTurn();
  }
  expect(seen.errors).toEqual([error]);
  while (!seen.sockets[0].destroyed) await nextTurn();
});
