import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';
import { ErrorCode, PoolElement, silent } from '../src/index.ts';
import type { PoolElementOptions } from '../src/index.ts';
import { newUser, startElement, startRegistrar } from './world.ts';

/** A server that knows nothing of RSerPool. @returns its port */
async function startEcho(): Promise<number> {
  const server = createSocket('udp4');
  server.on('message', (data, { port, address }) => server.send(data, port, address));
  server.bind(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  return server.address().port;
}

test('users find a server that is already there, and talk to it directly', async () => {
  const port = await startEcho();
  const registrar = await startRegistrar();
  const element = await startElement([registrar], {
    service: `udp:${port}`,
    policy: { name: 'least-used', load: 0 },
  });
  expect(element.address).toBe(`udp://127.0.0.1:${port}`);

  const user = newUser([registrar]);
  const [found] = await user.resolve('TestPool');
  expect(found?.userTransport).toEqual({ protocol: 'udp', port, addresses: ['127.0.0.1'] });
  const socket = createSocket('udp4');
  onTestFinished(() => void socket.close());
  socket.send('hello', port, '127.0.0.1');
  expect(String((await once(socket, 'message'))[0])).toBe('hello');

  element.updatePolicy({ name: 'least-used', load: 0.5 });
  await until(() =>
    expect(user.openSession('TestPool', { timeoutMs: 500 })).rejects.toMatchObject({
      code: ErrorCode.noElement,
      message: expect.stringContaining('udp') as string,
    }),
  );
  await element.drain();
  await expect(newUser([registrar]).resolve('TestPool')).rejects.toMatchObject({
    code: ErrorCode.unknownPool,
  });
});

test.each<[Partial<PoolElementOptions>, string]>([
  [
    { service: 'http:80' },
    "service: expected a protocol and a port, like 'udp:5060' or 'tcp:10.0.0.7:8080', got 'http:80'",
  ],
  [{ service: 'udp:10.0.0.7' }, "got 'udp:10.0.0.7'"],
  [{ service: 'tcp:80', serve: () => undefined }, "serve: expected nothing, since 'service' names a server"],
  [{ service: 'tcp:80', advertise: { users: '10.0.0.7:80' } }, 'advertise.users: expected nothing'],
  [{}, 'serve: expected a function, got nothing'],
])('%j is refused at once', async (options, text) => {
  await expect(PoolElement.register({ pool: 'P', log: silent, ...options })).rejects.toThrow(text);
});
