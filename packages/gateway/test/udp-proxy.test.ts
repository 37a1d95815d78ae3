import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { lacks, missingIcmpErrors } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';
import { startUdpProxy } from '../src/index.ts';
import { host, poolOf, portOf } from './pools.ts';

async function bound(): Promise<Socket> {
  const socket = createSocket('udp4').bind(0, host);
  await once(socket, 'listening');
  onTestFinished(() => void socket.close());
  return socket;
}

async function named(name: string): Promise<number> {
  const socket = await bound();
  socket.on('message', (message, { port }) => socket.send(name + String(message), port, host));
  return socket.address().port;
}

async function ask(client: Socket, port: number, message: string): Promise<string> {
  client.send(message, port, host);
  return String((await once(client, 'message'))[0]);
}

test.skipIf(lacks(await missingIcmpErrors()))(
  'each client stays with one server, and a refused first datagram goes to the next',
  async () => {
    const [dead, one, other] = [await bound(), await bound(), await bound()];
    dead.connect(dead.address().port, host); // the system now refuses datagrams from anyone else
    const { pool, options } = await poolOf(
      [dead.address().port, await named('a'), await named('b')],
      {},
      'udp',
    );
    const port = await portOf(startUdpProxy(pool, options));
    const answers = [];
    for (const [index, client] of [one, other, other, one].entries())
      answers.push(await ask(client, port, `${index}`));
    expect(answers).toEqual(['a0', 'b1', 'b2', 'a3']);
  },
);

test.skipIf(lacks(await missingIcmpErrors()))(
  'a flow whose server dies loses the refused datagram, and continues at another server',
  async () => {
    const [dying, client] = [await bound(), await bound()];
    dying.on('message', (message, { port }) => dying.send(message, port, host));
    const { pool, options } = await poolOf([dying.address().port, await named('b')], {}, 'udp');
    const port = await portOf(startUdpProxy(pool, options));
    expect(await ask(client, port, '1')).toBe('1');
    dying.connect(dying.address().port, host);
    await once(dying, 'connect');
    const answer = ask(client, port, '2');
    await until(() => expect(options.metrics.registry.metrics()).toContain('open_connections 0'));
    client.send('3', port, host);
    expect(await answer).toBe('b3');
  },
);

test('flows are limited, and an idle one makes room', async () => {
  const { pool, options } = await poolOf([await named('a')], {}, 'udp');
  const port = await portOf(startUdpProxy(pool, { ...options, maxConnections: 1, timeoutMs: 100 }));
  for (const client of [await bound(), await bound()]) client.send('', port, host);
  await until(() =>
    expect(options.metrics.registry.metrics()).toMatch(/open_connections 0.*reason="limit"} 1/s),
  );
});

test("a timeout above the limit of Node's timers keeps the flow", async () => {
  const { pool, options } = await poolOf([await named('a')], {}, 'udp');
  const port = await portOf(startUdpProxy(pool, { ...options, timeoutMs: 2 ** 31 }));
  await ask(await bound(), port, 'x');
  await sleep(20); // an overflowed timer fires after 1 ms
  expect(options.metrics.registry.metrics()).toContain('open_connections 1');
});

test('a pool of another protocol is named as the cause', async () => {
  const { pool } = await poolOf([await named('a')], {}, 'udp');
  await expect(pool.connect()).rejects.toThrow('they expect udp, not plain tcp');
});

test('the ports of one address stick to one server, and each flow is logged', async () => {
  const { pool, options } = await poolOf([await named('a'), await named('b')], {}, 'udp');
  const lines: unknown[] = [];
  const accessLog = (line: string): number => lines.push(JSON.parse(line));
  const proxy = await startUdpProxy(pool, { ...options, sticky: { by: 'address' }, accessLog });
  const port = Number(proxy.address.split(':').at(-1));
  expect(await ask(await bound(), port, 'xy')).toBe(await ask(await bound(), port, 'xy'));
  await proxy.close(0);
  expect(lines).toMatchObject(
    Array(2).fill({ mode: 'udp', outcome: 'ok', requestBytes: 2, responseBytes: 3 }),
  );
});
