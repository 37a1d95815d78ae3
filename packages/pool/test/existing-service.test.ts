import { createSocket } from 'node:dgram';
import dns from 'node:dns/promises';
import { once } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { setImmediate } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ErrorCode, PoolElement, silent } from '../src/index.ts';
import type { PoolElementOptions } from '../src/index.ts';
import type { Network } from '../src/network/network.ts';
import { ExistingServer } from '../src/pool-element/existing-server.ts';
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
    expect(user.openSession('TestPool', { commits: false, timeoutMs: 500 })).rejects.toMatchObject({
      code: ErrorCode.noElement,
      message: expect.stringContaining('udp') as string,
    }),
  );
  await element.drain();
  await expect(newUser([registrar]).resolve('TestPool')).rejects.toMatchObject({
    code: ErrorCode.unknownPool,
  });
});

test('the name of a server on another machine is resolved every 5 s', async () => {
  const lookup = vi.spyOn(dns, 'lookup').mockResolvedValue([{ address: '192.0.2.1', family: 4 }] as never);
  syncBuiltinESMExports();
  onTestFinished(() => {
    lookup.mockRestore();
    syncBuiltinESMExports();
  });
  let nowMs = 0;
  const network = { host: { nowMs: () => nowMs, ownAddresses: () => [] } } as unknown as Network;
  const server = await ExistingServer.find('tcp:db.test:5432', {}, [], network);
  const lookupsAtMs = [];
  for (; nowMs <= 12_000; nowMs += 100) {
    lookup.mockClear();
    await server.works(() => Promise.resolve(true), undefined, AbortSignal.abort());
    await setImmediate();
    if (lookup.mock.calls.some(([name]) => name === 'db.test')) lookupsAtMs.push(nowMs);
  }
  expect(lookupsAtMs).toEqual([0, 5_000, 10_000]);
});

test.each<[Partial<PoolElementOptions>, string]>([
  [
    { service: 'http:80' },
    "service: expected a protocol and a port, like 'udp:5060' or 'tcp:10.0.0.7:8080', got 'http:80'",
  ],
  [{ service: 'udp:10.0.0.7' }, "got 'udp:10.0.0.7'"],
  [
    { service: 'tcp:80', serve: () => undefined },
    "serve: this option is for sessions, but 'service' names a server",
  ],
  [
    { service: 'tcp:80', advertise: { users: '10.0.0.7:80' } },
    "advertise.users: the option 'service' already sets",
  ],
  [{}, 'serve: expected a function, got nothing'],
])('%j is refused at once', async (options, text) => {
  await expect(PoolElement.register({ pool: 'P', log: silent, ...options })).rejects.toThrow(text);
});
