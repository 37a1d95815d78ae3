import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';
import { HandshakeQueue } from '../src/tcp/handshake-queue.ts';
import { TcpTransport } from '../src/tcp/tcp-transport.ts';
import { EchoEndpoint } from './support/echo-endpoint.ts';
import { testCertificate, testKey } from './support/test-certificate.ts';

const tls = { server: { cert: testCertificate, key: testKey } };

test('handshakes begin four in a turn, the newest first, and not for peers that are silent or have left', async () => {
  const turns: string[][] = [[]];
  const queue = new HandshakeQueue({
    begin: (connection) => turns.at(-1)?.push(String(connection.read())),
    silenceLimitMs: 60_000,
    onSilent: () => undefined,
  });
  for (const name of ['a', 'b', 'c', 'left', 'd', 'silent', 'e', 'f']) {
    const connection = new PassThrough();
    onTestFinished(() => void connection.destroy());
    queue.add(connection as unknown as Socket);
    if (name !== 'silent') connection.write(name);
    if (name === 'left') connection.end();
  }
  while (turns.length < 8) {
    await nextTurn();
    turns.push([]);
  }
  expect(turns.map((names) => names.join('')).filter(Boolean)).toEqual(['fedc', 'ba']);
});

test('peers that are silent, or stop in their first record, keep nobody out', async () => {
  const echo = await EchoEndpoint.open({
    tls,
    queueHandshakes: true,
    timing: { handshakeTimeoutMs: 600_000 },
  });
  for (let count = 0; count < 40; count++) {
    const socket = connect(echo.local.port, '127.0.0.1').on('error', () => undefined);
    onTestFinished(() => void socket.destroy());
    await once(socket, 'connect');
    if (count % 2 === 0) socket.write(Uint8Array.of(22, 3, 1));
  }
  const { notes } = echo.connect(new TcpTransport({ tls: { client: { ca: testCertificate } } }));
  await notes.until(() => notes.up || notes.down !== undefined);
  expect(notes.up).toBe(true);
});

test('a silent peer is hung up on', async () => {
  const echo = await EchoEndpoint.open({ tls, queueHandshakes: true, timing: { handshakeTimeoutMs: 1 } });
  await once(connect(echo.local.port, '127.0.0.1').resume(), 'close');
  await until(() => echo.log.length > 0);
  expect(echo.log).toMatchObject([{ text: 'TLS: the peer has sent nothing within 1 ms' }]);
});
