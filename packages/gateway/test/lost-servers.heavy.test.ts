import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';
import type { Server, TestResult } from '../src/engines/server.ts';
import { connectionTest } from '../src/pools/connection-test.ts';
import { mySqlGreeting } from './mysql.ts';
import { closedPort, host, listen } from './pools.ts';
import { server } from './servers.ts';

function tester(hasConnection = (): boolean => false) {
  const run = connectionTest(60_000, hasConnection);
  return (port: number, protocol: Server['protocol'] = 'tcp') =>
    new Promise<TestResult>((resolve) => run({ ...server(port, undefined, host), protocol }, resolve));
}

test('a test tells open ports from closed ones, and spares the servers of the library', async () => {
  const resultAt = tester();
  const port = await listen(createServer((socket) => socket.resume().write('220 ready\r\n')));
  expect([await resultAt(port), await resultAt(port), await resultAt(port, 'session')]).toEqual([
    'open',
    'open',
    'untested',
  ]);
  expect(await resultAt(await closedPort())).toBe('refused');
  const udp = createSocket('udp4').bind(0, host);
  onTestFinished(() => void udp.close());
  await once(udp, 'listening');
  expect(await resultAt(udp.address().port, 'udp')).toBe('open');
});

test('once MySQL has greeted, it gets no test, and an open connection counts as a passed one', async () => {
  let connections = 0;
  let hasConnection = false;
  const resultAt = tester(() => hasConnection);
  const port = await listen(
    createServer((socket) => {
      connections++;
      socket.end(mySqlGreeting);
    }),
  );
  let made = 0;
  await until(async () => {
    const result = await resultAt(port);
    if (result === 'open') made++;
    expect(result).toBe('spared');
  });
  hasConnection = true;
  expect(await resultAt(port)).toBe('open');
  await until(() => expect(connections).toBe(made));
});
