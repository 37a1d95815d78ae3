import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Lifeline, LifelineListener } from '../../src/link/lifeline.ts';

const host = '127.0.0.1';

async function peer() {
  const sockets: Socket[] = [];
  const server = createServer((socket) => sockets.push(socket.on('error', () => undefined)));
  await once(server.listen(0, host), 'listening');
  const { port } = server.address() as AddressInfo;
  const [onEnd, onRefused] = [vi.fn(), vi.fn()];
  onTestFinished(() => {
    Lifeline.drop('peer');
    server.close();
  });
  return {
    server,
    sockets,
    onEnd,
    onRefused,
    hold: () => Lifeline.hold('peer', { localAddress: host, host, port }, { onEnd, onRefused }),
  };
}

test('a lifeline that is cut is opened again, and only a refusal after that counts', async () => {
  const { server, sockets, onEnd, onRefused, hold } = await peer();
  hold();
  await until(() => expect(sockets).toHaveLength(1));
  sockets[0]?.destroy();
  await until(() => expect(sockets).toHaveLength(2));
  expect(onEnd).toHaveBeenCalledOnce();
  expect(onRefused).not.toHaveBeenCalled();
  server.close();
  sockets[1]?.destroy();
  await until(() => expect(onRefused).toHaveBeenCalledOnce());
});

test('a reset and a refusal, which a new firewall rule causes, say nothing of the process', async () => {
  const { server, sockets, onRefused, hold } = await peer();
  hold();
  await until(() => expect(sockets).toHaveLength(1));
  server.close();
  sockets[0]?.resetAndDestroy();
  await until(() => expect(Lifeline.isWanted('peer')).toBe(true));
  expect(onRefused).not.toHaveBeenCalled();
});

test('a dying process may reset a connection between its FIN and its refusal', async () => {
  const { server, sockets, onRefused, hold } = await peer();
  hold();
  await until(() => expect(sockets).toHaveLength(1));
  server.once('connection', (socket) => {
    server.close();
    socket.resetAndDestroy();
  });
  sockets[0]?.destroy();
  await until(() => expect(onRefused).toHaveBeenCalledOnce());
});

test.each(['refuses from the start', 'ends every connection'])(
  'a port that %s says nothing of its process',
  async (how) => {
    const { server, onRefused, hold } = await peer();
    if (how === 'refuses from the start') server.close();
    else server.on('connection', (socket) => socket.destroy());
    hold();
    await until(() => expect(Lifeline.isWanted('peer')).toBe(true));
    expect(onRefused).not.toHaveBeenCalled();
  },
);

test('a listener ends a connection that sends data', async () => {
  const listener = new LifelineListener();
  onTestFinished(() => listener.close());
  const socket = connect(await new Promise<number>((resolve) => listener.portAt(host, resolve)), host);
  socket.write('hello');
  expect(await once(socket.resume(), 'close')).toEqual([false]);
});
