import { PassThrough } from 'node:stream';
import { connect, createServer } from 'node:tls';
import type { TLSSocket } from 'node:tls';
import { until } from '@rserpool/testkit/until';
import { encodeControlFrame, FrameDecoder } from '@rserpool/wire';
import { expect, onTestFinished, test } from 'vitest';
import { RepeatedHandshake } from '../src/tcp/repeated-handshake.ts';
import type { Handshaker, Side } from '../src/tcp/repeated-handshake.ts';
import { testCertificate, testKey } from './support/test-certificate.ts';

const pem = { ca: testCertificate, cert: testCertificate, key: testKey };
const handshakers: Record<Side, Handshaker> = {
  client: (socket, onSecure) => {
    const inner = connect({ ...pem, host: '127.0.0.1', socket }, () => onSecure(inner));
  },
  server: (stream, onSecure) =>
    createServer({ ...pem, requestCert: true }, onSecure).emit('connection', stream),
};

test.each([
  ['client', 'one', ['client', 'server']],
  ['server', 'one', ['client', 'server']],
  ['client', 'another', []],
] as const)(
  'begun by the %s, answered on %s connection, convinces %j',
  async (first, connection, convinced) => {
    const shown: Side[] = [];
    let ended = 0;
    const endOf = (side: Side, exported: string): RepeatedHandshake => {
      const socket = Object.assign(new PassThrough(), {
        exportKeyingMaterial: () => Buffer.alloc(32, exported),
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
      const handshaker: Handshaker = (stream, onSecure) =>
        handshakers[side](
          stream.once('close', () => ended++),
          onSecure,
        );
      const end = new RepeatedHandshake(socket as unknown as TLSSocket, side, handshaker, () =>
        shown.push(side),
      );
      end.open(true);
      return end;
    };
    const ends = { client: endOf('client', 'one'), server: endOf('server', connection) };
    ends[first].start();
    await until(() => expect(ended).toBe(2));
    expect(shown.sort()).toEqual(convinced);
  },
);
