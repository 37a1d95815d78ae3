import { createHmac } from 'node:crypto';
import { PassThrough } from 'node:stream';
import { connect, createServer } from 'node:tls';
import type { TLSSocket } from 'node:tls';
import { until } from '@rserpool/testkit/until';
import { encodeControlFrame, FrameDecoder } from '@rserpool/wire';
import { expect, onTestFinished, test, vi } from 'vitest';
import { RepeatedHandshake, innerOptions } from '../src/tcp/repeated-handshake.ts';
import type { Handshaker, Side } from '../src/tcp/repeated-handshake.ts';
import { testCertificate, testKey } from './support/test-certificate.ts';

const pem = { ca: testCertificate, cert: testCertificate, key: testKey, ...innerOptions };
const handshakers: Record<Side, Handshaker> = {
  client: (socket, onSecure) => {
    const inner = connect({ ...pem, host: '127.0.0.1', socket }, () => onSecure(inner));
  },
  server: (stream, onSecure) =>
    createServer({ ...pem, requestCert: true }, onSecure).emit('connection', stream),
};

/** Both ends of a connection. @param exported the secret of the server's end; that of the client's is 'one' */
function connection({ exported = 'one', version = 'TLSv1.3', server = handshakers.server } = {}) {
  const seen = { shown: [] as Side[], begun: 0, ended: 0 };
  const endOf = (side: Side, secret: string, shake: Handshaker): RepeatedHandshake => {
    const socket = Object.assign(new PassThrough(), {
      getProtocol: () => version,
      exportKeyingMaterial: (_: number, label: string) => createHmac('sha256', secret).update(label).digest(),
    });
    onTestFinished(() => void socket.destroy());
    const decoder = new FrameDecoder({ maxMessageBytes: 1, acceptBareAsap: false });
    decoder.push(encodeControlFrame({ type: 'hello', maxMessageBytes: 1, heartbeatTimeoutMs: 0 }));
    socket.on('data', (chunk: Buffer) =>
      setImmediate(() => {
        decoder.push(chunk);
        for (let frame; (frame = decoder.next()) !== undefined;)
          if (frame.type === 'handshake') ends[side === 'client' ? 'server' : 'client'].receive(frame);
      }),
    );
    const handshaker: Handshaker = (stream, onSecure) => {
      seen.begun++;
      shake(
        stream.once('close', () => seen.ended++),
        onSecure,
      );
    };
    const end = new RepeatedHandshake(
      socket as unknown as TLSSocket,
      side,
      handshaker,
      () => () => seen.shown.push(side),
    );
    end.open(true);
    return end;
  };
  const ends = {
    client: endOf('client', 'one', handshakers.client),
    server: endOf('server', exported, server),
  };
  return { ends, seen };
}

test.each([
  ['client', 'one', ['client', 'server']],
  ['server', 'one', ['client', 'server']],
  ['client', 'another', []],
] as const)(
  'begun by the %s, answered on %s connection, convinces %j',
  async (first, exported, convinced) => {
    const { ends, seen } = connection({ exported });
    ends[first].start();
    await until(() => expect(seen.ended).toBe(2));
    expect(seen.shown.sort()).toEqual(convinced);
  },
);

test.each([[innerOptions.ALPNProtocols], [undefined]])(
  'an echo with the protocols %j convinces nobody',
  async (ALPNProtocols) => {
    const echo = createServer({ ...pem, ALPNProtocols }, (inner) => {
      inner.on('data', (data: Buffer) => inner.writable && inner.write(data));
      setTimeout(() => inner.end(), 100);
    });
    const { ends, seen } = connection({ server: (stream) => echo.emit('connection', stream) });
    ends.client.start();
    await until(() => expect(seen.ended).toBe(2));
    expect(seen.shown).toEqual([]);
  },
);

test.each([
  ['TLSv1.3', 5],
  ['TLSv1.2', 0],
])('over %s, a hundred rounds at once cost %i handshakes', (version, handshakes) => {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now());
  onTestFinished(() => clock.mockRestore());
  const { ends, seen } = connection({ version, server: () => undefined });
  for (let round = 1; round <= 100; round++)
    ends.server.receive({ type: 'handshake', round, data: Uint8Array.of(22) });
  expect(seen.begun).toBe(handshakes);
});
