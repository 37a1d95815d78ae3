import { Socket } from 'node:dgram';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test, vi } from 'vitest';
import { NodeHost } from '../../src/link/node-host.ts';
import { UdpSocket } from '../../src/link/udp-socket.ts';

test('a socket gets the largest buffer that the system does not refuse', () => {
  const granted: number[] = [];
  const requests = vi.spyOn(Socket.prototype, 'setRecvBufferSize').mockImplementation((sizeBytes) => {
    if (sizeBytes > 1_800_000) throw new Error('ENOBUFS');
    granted.push(sizeBytes);
  });
  onTestFinished(() => requests.mockRestore());
  new UdpSocket('127.0.0.1', 0, { onPacket: () => undefined, onError: () => undefined }).close();
  expect(granted).toEqual([1_048_576]);
});

test('on Deno, which would allocate it for each datagram, a socket asks for no large buffer', () => {
  const requests = vi.spyOn(Socket.prototype, 'setRecvBufferSize');
  process.versions['deno'] = '2.9.6';
  onTestFinished(() => {
    delete process.versions['deno'];
    requests.mockRestore();
  });
  new UdpSocket('127.0.0.1', 0, { onPacket: () => undefined, onError: () => undefined }).close();
  expect(requests).not.toHaveBeenCalled();
});

test.each([
  { answers: 3, left: 0 },
  { answers: 200, left: 200 },
])('of $answers answers, $left leave before the next packet of the turn', async ({ answers, left }) => {
  const sends = vi.spyOn(Socket.prototype, 'send');
  const sink = new UdpSocket('127.0.0.1', 0, { onPacket: () => undefined, onError: () => undefined });
  const leftBefore: number[] = [];
  const socket = new UdpSocket('127.0.0.1', 0, {
    onPacket: () => {
      leftBefore.push(sends.mock.calls.filter(([, udpPort]) => udpPort === sink.udpPort).length);
      for (let count = 0; count < answers; count++) socket.send(Uint8Array.of(0), sink);
    },
    onError: () => undefined,
  });
  onTestFinished(() => {
    socket.close();
    sink.close();
    sends.mockRestore();
  });
  sink.send(Uint8Array.of(1), socket);
  sink.send(Uint8Array.of(2), socket);
  await until(() => expect(leftBefore).toEqual([0, left]));
});

test('what timers without delay send leaves in their own round of the event loop', async () => {
  const sends = vi.spyOn(Socket.prototype, 'send');
  const socket = new UdpSocket('127.0.0.1', 0, { onPacket: () => undefined, onError: () => undefined });
  onTestFinished(() => {
    socket.close();
    sends.mockRestore();
  });
  const host = new NodeHost();
  for (const byte of [1, 2]) host.setTimer(0, () => socket.send(Uint8Array.of(byte), socket));
  const left = (): number => sends.mock.calls.filter(([, udpPort]) => udpPort === socket.udpPort).length;
  expect(await new Promise((resolve) => setImmediate(() => resolve(left())))).toBe(2);
});

test.each(['forbid', 'allow'] as const)(
  "a packet with the fragmentation '%s' leaves a socket without getSendQueueCount, as in Deno",
  async (fragmentation) => {
    const { getSendQueueCount } = Object.getOwnPropertyDescriptors(Socket.prototype);
    Reflect.deleteProperty(Socket.prototype, 'getSendQueueCount');
    const received: number[] = [];
    const socket = new UdpSocket('127.0.0.1', 0, {
      onPacket: (packet) => received.push(...packet),
      onError: () => undefined,
    });
    onTestFinished(() => {
      Object.defineProperty(Socket.prototype, 'getSendQueueCount', getSendQueueCount);
      socket.close();
    });
    socket.send(Uint8Array.of(7), socket, fragmentation);
    await until(() => expect(received).toEqual([7]));
  },
);
